/** Runs the procedures of the manual on machines with systemd and the Debian package. */
@NullMarked
package io.holdfast.distribution.hosts;

import org.jspecify.annotations.NullMarked;
