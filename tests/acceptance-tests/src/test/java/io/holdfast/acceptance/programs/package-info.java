/** Real programs that were written for Redis, etcd or ZooKeeper, unchanged on real nodes. */
@NullMarked
package io.holdfast.acceptance.programs;

import org.jspecify.annotations.NullMarked;
