/** Real programs that were written for etcd or ZooKeeper, unchanged on real nodes. */
@NullMarked
package io.holdfast.acceptance.programs;

import org.jspecify.annotations.NullMarked;
