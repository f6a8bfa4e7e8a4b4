/** Keeps the records of members and access in the replicated state current, and adds the invited members. */
@NullMarked
package io.holdfast.server.membership;

import org.jspecify.annotations.NullMarked;
