/** The commands that make the files of a secure cluster, and install them on its hosts. */
@NullMarked
package io.holdfast.cli.setup;

import org.jspecify.annotations.NullMarked;
