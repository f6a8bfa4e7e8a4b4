/**
 * Clusters for the tests of applications: {@link io.holdfast.testing.InMemoryHoldfast} runs in memory with virtual
 * time, and {@link io.holdfast.testing.RealHoldfast} is a real node on this machine. Each has an extension for JUnit 5.
 */
@NullMarked
package io.holdfast.testing;

import org.jspecify.annotations.NullMarked;
