/** Runs the subset of Lua 5.1 that lock scripts use, with a limit on steps and the error texts of Redis 7.0. */
@NullMarked
package io.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
