/** Minimal clients for the ports of a node, with which the JVM records profiles for its AOT cache. */
@NullMarked
package io.holdfast.cli.training;

import org.jspecify.annotations.NullMarked;
