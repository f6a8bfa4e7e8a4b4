/** Keeps withdrawn access withdrawn at all nodes, also after an outage or a restore, and records the use of tokens. */
@NullMarked
package io.holdfast.server.withdrawal;

import org.jspecify.annotations.NullMarked;
