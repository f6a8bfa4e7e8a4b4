/** Runs Lua 5.1 deterministically and within a budget, with the error texts of Redis 7.0. */
@NullMarked
package io.holdfast.redis.script;

import org.jspecify.annotations.NullMarked;
