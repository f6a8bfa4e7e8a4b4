/** The stdout, stderr and library logs of the process of a node. */
@NullMarked
package io.holdfast.server.output;

import org.jspecify.annotations.NullMarked;
