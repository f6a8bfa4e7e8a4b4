/** Small clients for other protocols. Unlike the usual libraries, they send exactly what a test tells them to. */
@NullMarked
package io.holdfast.support.client;

import org.jspecify.annotations.NullMarked;
