/** The long run: checks that the memory, files, threads and disk use of nodes level off under a steady load. */
@NullMarked
package io.holdfast.jepsen.longrun;

import org.jspecify.annotations.NullMarked;
