/**
 * Test doubles that the tests of all doors share. A node never uses them. They are not in a test jar, because the
 * launchers build without tests, and Maven would not find that jar then.
 */
@NullMarked
package io.holdfast.door.testing;

import org.jspecify.annotations.NullMarked;
