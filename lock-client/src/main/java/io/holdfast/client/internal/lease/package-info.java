/** Internal. Renews leases, and decides how long this process may rely on its holds. */
@NullMarked
package io.holdfast.client.internal.lease;

import org.jspecify.annotations.NullMarked;
