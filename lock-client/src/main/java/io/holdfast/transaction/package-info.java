/** Takes a lock, and runs a database transaction under it, with one call. */
@NullMarked
package io.holdfast.transaction;

import org.jspecify.annotations.NullMarked;
