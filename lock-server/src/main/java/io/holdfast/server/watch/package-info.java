/**
 * Sends the events of locks and sessions to watchers: each event once, in the order of the log, from the state of this
 * node.
 */
@NullMarked
package io.holdfast.server.watch;

import org.jspecify.annotations.NullMarked;
