/** Real programs that were written for etcd or ZooKeeper, unchanged on real nodes. */
@NullMarked
package io.holdfast.jepsen.programs;

import org.jspecify.annotations.NullMarked;
