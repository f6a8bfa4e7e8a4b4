/**
 * Replies, numbers and patterns as Redis reads and writes them. A binary string is a Java string in which each
 * character is one byte (ISO 8859-1), everywhere in this module.
 */
@NullMarked
package io.holdfast.redis.value;

import org.jspecify.annotations.NullMarked;
