/** Starts the real servers that Holdfast is compared with, or that its storage guards protect. */
@NullMarked
package io.holdfast.support.server;

import org.jspecify.annotations.NullMarked;
