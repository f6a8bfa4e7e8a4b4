@NullMarked
package io.holdfast.cli.setup;

import org.jspecify.annotations.NullMarked;
