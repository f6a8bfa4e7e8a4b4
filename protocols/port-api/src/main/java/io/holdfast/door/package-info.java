/** What a node offers to a front door for another protocol, and what such a door implements. */
@NullMarked
package io.holdfast.door;

import org.jspecify.annotations.NullMarked;
