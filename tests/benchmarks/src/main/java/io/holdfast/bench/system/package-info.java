/** The lock services that are compared: for each, its servers on this machine and its own client library. */
@NullMarked
package io.holdfast.bench.system;

import org.jspecify.annotations.NullMarked;
