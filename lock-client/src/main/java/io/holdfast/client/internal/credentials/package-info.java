/** Internal. Reads the access token and the TLS files of a client, which can change while it runs. */
@NullMarked
package io.holdfast.client.internal.credentials;

import org.jspecify.annotations.NullMarked;
