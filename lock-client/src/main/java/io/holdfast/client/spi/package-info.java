/**
 * What a client needs from its process: clocks, a thread for its leases, and connections. Test kits replace them with
 * {@link io.holdfast.client.ClientBuilder#ports}; applications do not need this package.
 *
 * <p>These types stay compatible. Later versions can add methods with a default implementation.
 */
@NullMarked
package io.holdfast.client.spi;

import org.jspecify.annotations.NullMarked;
