/** The guards for applications with Jakarta Persistence 3.2, which must include that library. */
@NullMarked
package io.holdfast.jpa;

import org.jspecify.annotations.NullMarked;
