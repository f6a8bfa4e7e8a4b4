/** Checks the tokens of OpenID providers, and fetches their public keys. */
@NullMarked
package io.holdfast.server.login;

import org.jspecify.annotations.NullMarked;
