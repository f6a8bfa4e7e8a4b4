/** What lock libraries publish when they release a lock, so that Holdfast can publish it for other protocols. */
@NullMarked
package io.holdfast.redis.keyspace.library;

import org.jspecify.annotations.NullMarked;
