/**
 * Metrics and traces of a client: {@link io.holdfast.client.observe.MicrometerObserver} and
 * {@link io.holdfast.client.observe.OpenTelemetryObserver}. The application must include the library that it uses.
 */
@NullMarked
package io.holdfast.client.observe;

import org.jspecify.annotations.NullMarked;
