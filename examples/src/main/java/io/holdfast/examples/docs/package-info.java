/** The programs that the manual shows. */
@NullMarked
package io.holdfast.examples.docs;

import org.jspecify.annotations.NullMarked;
