/** Lets the JUnit tests of a module share real clusters. */
@NullMarked
package io.holdfast.jepsen.junit;

import org.jspecify.annotations.NullMarked;
