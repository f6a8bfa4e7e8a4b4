/**
 * Reads what people type, for nodes and all commands. It must use no other part of the node, whose jars can be absent.
 */
@NullMarked
package io.holdfast.server.text;

import org.jspecify.annotations.NullMarked;
