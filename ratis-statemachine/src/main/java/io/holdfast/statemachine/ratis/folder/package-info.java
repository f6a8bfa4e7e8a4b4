/**
 * Checks and repairs the files of Ratis in the data folder before a node starts, and protects those without a checksum.
 */
@NullMarked
package io.holdfast.statemachine.ratis.folder;

import org.jspecify.annotations.NullMarked;
