/** The keys, revisions and leases of etcd clients, as a part of the replicated state whose lock keys are locks. */
@NullMarked
package io.holdfast.etcd.keyspace;

import org.jspecify.annotations.NullMarked;
