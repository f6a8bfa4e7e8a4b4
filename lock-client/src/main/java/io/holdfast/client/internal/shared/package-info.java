/** Internal. The rules for variables, endpoints and host names that the command {@code holdfast} follows too. */
@NullMarked
package io.holdfast.client.internal.shared;

import org.jspecify.annotations.NullMarked;
