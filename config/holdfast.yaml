# Every key of a node's configuration, with its default.
#
#   holdfast server --config holdfast.yaml
#
# Only the first four keys (cluster, node, data, members) are required. The node does not start if a key is unknown,
# missing, of the wrong type or out of its range, and lists all such errors with their lines.
#
# Durations: 250ms, 10s, 15m, 2h. Sizes: 512B, 256KiB, 1MiB, 2GiB. "node", "data", "bind", "snapshot", "disk", "upgrade",
# "grpc", "requests", "reads", "tls", "http" and the groups of the other protocols can differ from node to node. All
# other values should be the same everywhere.

# Name of the cluster. Nodes of clusters with different names do not talk to each other. Allowed: 1 to 64 letters,
# digits, dots, hyphens or underscores, beginning with a letter or digit.
cluster: example

# The member that this node is: the id of a member.
node: n1

# Path of a folder for the data of this node, relative to the folder of this file. The node creates it at the first
# start, and closes it to other users. It belongs to this node of this cluster for ever: no other node starts with it.
data: data/n1

# The members of the cluster, 1 to 9. Three survive the loss of one, five the loss of two. A new cluster begins when all
# of them run, so the list must be the same on every node. Unless all addresses are on loopback, that needs 'holdfast
# setup' or 'holdfast new-cluster' on each host. Later the cluster stores its members itself (see 'holdfast cluster
# members'), but a node that has lost its data asks the nodes in this list. So update it before you start a node without
# data.
#   id       Unique in the cluster. Allowed: 1 to 64 letters, digits, dots, hyphens or underscores, beginning with a letter or digit.
#   client   The address for clients and the other members (gRPC). Allowed: host:port, with a port of 1 to 65535.
#   raft     The address for replication between members. Allowed: host:port, with a port of 1 to 65535.
#   priority The highest one leads (docs/operators/network.md). Default: 0. Allowed: 0 to 100.
members:
  - id: n1
    client: 127.0.0.1:7401
    raft: 127.0.0.1:7411
  - id: n2
    client: 127.0.0.1:7402
    raft: 127.0.0.1:7412
  - id: n3
    client: 127.0.0.1:7403
    raft: 127.0.0.1:7413

# The addresses on which this node listens, if they differ from those above: behind a NAT, in a container, or to listen
# on all addresses of the machine (0.0.0.0:7401).
bind:
  # For clients and requests of other members.
  # Default: this member's client. Allowed: host:port, with a port of 1 to 65535.
  client: 127.0.0.1:7401
  # For replication.
  # Default: this member's raft. Allowed: host:port, with a port of 1 to 65535.
  raft: 127.0.0.1:7411
  # /metrics for Prometheus and /health for load balancers, over HTTP without authentication. Other hosts can use it
  # only if access.open-to-everybody names it. See docs/operators/metrics.md.
  # Default: nowhere. Allowed: host:port, with a port of 1 to 65535, or nowhere.
  metrics: nowhere
  # For programs that use Redis for locks. Has the same encryption as the client port. See docs/developers/redis.md.
  # Default: nowhere. Allowed: host:port, with a port of 1 to 65535, or nowhere.
  redis: nowhere
  # For programs that use etcd for locks. Has the same encryption as the client port. See docs/developers/etcd.md.
  # Default: nowhere. Allowed: host:port, with a port of 1 to 65535, or nowhere.
  etcd: nowhere
  # For programs that use ZooKeeper for locks. Has the same encryption as the client port. See
  # docs/developers/zookeeper.md.
  # Default: nowhere. Allowed: host:port, with a port of 1 to 65535, or nowhere.
  zookeeper: nowhere
  # The console for browsers, the HTTP API, and metrics and health over HTTP. Has the same encryption and permissions as
  # the client port. See docs/developers/http.md.
  # Default: nowhere. Allowed: host:port, with a port of 1 to 65535, or nowhere.
  http: nowhere

raft:
  # If a member has not heard from the leader for a random time between these two values, it starts an election. A
  # leader that has not heard from a majority for the longer one steps down, and answers pending requests with "outcome
  # unknown". Choose values above the longest pause (garbage collection, virtual machine) that should not change the
  # leader. Half a second to a second is right on shared machines.
  # Default: 500ms. Allowed: 50ms to 30s.
  election-timeout-min: 500ms
  # Must be more than election-timeout-min. If that is 750ms or more, the default is twice as much.
  # Default: 750ms. Allowed: 100ms to 60s.
  election-timeout-max: 750ms
  # How long a member with a higher priority than the leader must have been healthy before it asks for the leadership.
  # After each transfer it waits four times as long, until it has led for an hour or is stopped on purpose.
  # Default: 1m. Allowed: 1s to 1h.
  priority-delay: 1m

network:
  # The node closes a connection, at any of its ports, if the host at the other end has answered nothing for this time.
  # It also closes that of a client that has read none of its waiting output for so long. An idle client on a running
  # host stays connected.
  # Default: 1m. Allowed: 10s to 1h.
  dead-peer-timeout: 1m

tick:
  # While leases exist, the leader commits the lease time at least this often. A change of the leader can extend leases
  # by at most this time. Leases still expire exactly when they are due.
  # Default: 1s. Allowed: 100ms to 10s.
  max-interval: 1s
  # The largest step of the lease time in one log entry, at least tick.max-interval. Without it, a leader that was
  # frozen would expire all leases when it continues.
  # Default: 2 × tick.max-interval. Allowed: 100ms to 60s.
  max-step: 2s

failover:
  # How long the lease time stands still after a change of the leader, so that clients can find the new one and renew.
  # Default: 1s. Allowed: 0s to 60s.
  grace: 1s

proposer:
  # Maximum number of commands in one log entry.
  # Default: 2048. Allowed: 1 to 16384.
  max-entry-commands: 2048
  # Maximum size of the commands in one log entry.
  # Default: 256KiB. Allowed: 4KiB to 1MiB.
  max-entry-bytes: 256KiB
  # Maximum number of commands that wait for a log entry; more are refused with OVERLOADED. Renewals have a queue of the
  # same size for themselves, so that holders keep their leases under overload.
  # Default: 65536. Allowed: 64 to 4194304.
  max-queued-commands: 65536

snapshot:
  # The node takes a snapshot after this much log, and then deletes the log before it. A smaller value saves disk space
  # and makes a restart faster; a larger one writes less. ('holdfast snapshot' takes one at once.) The node also takes a
  # snapshot after 250,000 log entries. Each node varies snapshot.log-bytes, snapshot.changes and snapshot.interval by
  # up to a quarter, so that the nodes take their snapshots at different times.
  # Default: 128MiB. Allowed: 1MiB to 1GiB.
  log-bytes: 128MiB
  # The node also takes a snapshot after this many changed sessions, locks and waiting requests. All requests wait while
  # the changes are collected, so a large value means a longer pause.
  # Default: 65536. Allowed: 1000 to 1000000.
  changes: 65536
  # Minimum time between two snapshots that are taken because of changes, unless there are four times as many. A lease
  # that is renewed several times is then written once.
  # Default: 10s. Allowed: 0s to 1h.
  interval: 10s
  # Number of snapshots to keep. They share unchanged files. One that a follower is receiving is kept in addition.
  # Default: 3. Allowed: 2 to 16.
  keep: 3

disk:
  # With less free space than this, a leader transfers leadership to another node, and the node reports the problem in
  # its log, health and metrics. A node with a full disk stops. 0B: no warning before that.
  # Default: 64MiB. Allowed: 0B to 1024GiB.
  reserve: 64MiB

backup:
  # The node makes and verifies its own backups in this folder, which must be outside of the data folder. The value
  # beside-data-folder means the path in "data" with the ending ".backups". A backup leaves disk.reserve and twice
  # snapshot.log-bytes free. Give each node its own folder.
  # Default: none. Allowed: a folder, beside-data-folder, or none.
  folder: none
  # Time between two backups.
  # Default: 6h. Allowed: 1m to 24h.
  interval: 6h
  # Number of backups to keep. Those from before a restore are deleted after 30 days, if there are this many newer ones.
  # Default: 8. Allowed: 1 to 1000.
  keep: 8
  # If no client has fetched a backup for this time, the node reports that the backups exist only on the hosts. Write 0s
  # if you copy backup.folder to another machine yourself.
  # Default: 2d. Allowed: 0s to 400d.
  fetch-within: 2d

# max-feature-level has no value here, because a number in a copy of this file would hold back the next upgrade.
upgrade:
  # The highest feature level that this node permits. When all members know and permit a higher level, the leader raises
  # it, and older versions can no longer read the log. To be able to go back after an upgrade, set this to the present
  # level ('holdfast cluster status -o json' shows it) on at least one node before the upgrade. Remove it later.
  # Default: 14. Allowed: 13 to 14.
  max-feature-level:

grpc:
  # Maximum size of a request over gRPC or HTTP; a larger one is refused with REQUEST_TOO_LARGE.
  # Default: 1MiB. Allowed: 16KiB to 2MiB.
  max-request-bytes: 1MiB
  # Maximum number of connections; more are closed at once.
  # Default: 10000. Allowed: 1 to 1000000.
  max-connections: 10000
  # Maximum number of simultaneous calls on one connection; more wait at the client. Each waiting acquire is one call.
  # Default: 10000. Allowed: 1 to 1000000.
  max-calls-per-connection: 10000

# Time limits for the requests of all ports.
requests:
  # How long a request waits for the election of a leader before it is refused with NO_LEADER. Its own deadline can be
  # shorter.
  # Default: 2s. Allowed: 0s to 30s.
  leader-wait: 2s
  # How long a request that was forwarded to the leader can get no byte of its answer, in addition to its wait time,
  # before it is answered with OUTCOME_UNKNOWN. Its own deadline can be shorter.
  # Default: 10s. Allowed: 100ms to 30s.
  forward-timeout: 10s

reads:
  # Maximum number of locks in one answer of ListLocks, and of sessions in one of ListSessions.
  # Default: 1000. Allowed: 1 to 10000.
  max-page-size: 1000
  # Maximum number of waiting requests in one answer of GetLock or ListLocks.
  # Default: 10000. Allowed: 1 to 100000.
  max-waiters: 10000

watch:
  # Maximum number of watches on one connection; more are refused with LIMIT_REACHED.
  # Default: 1000. Allowed: 1 to 1000000.
  max-per-connection: 1000
  # Maximum number of watches of this node. Each needs about 2 KiB, and up to 8 KiB more while its client reads slowly.
  # All slow ones together need up to 64 MiB in addition.
  # Default: 20000. Allowed: 1 to 1000000.
  max-watchers: 20000
  # Number of events that are kept for watches whose clients read slowly. A watch that is further behind ends with
  # WATCH_TOO_SLOW. The buffer has 512 bytes for each event, so it keeps fewer events with large values.
  # Default: 65536. Allowed: 64 to 4194304.
  buffer-events: 65536

# Encryption of all ports except bind.metrics. 'holdfast certs' makes the files. Their names are relative to the folder
# of this file. When they change, the node uses them for new connections within seconds.
tls:
  # The certificate of this node for the hosts in its "client" and "raft", followed by intermediate certificates. If it
  # is set, clients must use TLS.
  # Default: none. Allowed: a PEM file, or none.
  certificate: none
  # Its private key (PKCS #8, PKCS #1 or SEC 1, without a password), readable by the node only.
  # Default: none. Allowed: a PEM file, or none.
  key: none
  # The authority that signed the certificates of the other members. Without it, those of the JDK are used.
  # Default: none. Allowed: a PEM file, or none.
  ca: none
  # If it is set, clients must show a certificate that this authority signed. Members are accepted by tls.ca too.
  # Default: none. Allowed: a PEM file, or none.
  client-ca: none
  # The ports at which a client without an access token is the principal that the common name (CN) of its certificate
  # names. all-ports adds those for Redis, etcd and ZooKeeper clients, and needs tls.client-ca.
  # Default: grpc-and-http. Allowed: grpc-and-http or all-ports.
  principals: grpc-and-http
  # TLS on the raft port. required: each connection must show the certificate of a member, which tls.ca has signed.
  # insecure: no TLS; only if a firewall or a private network lets nobody but the members reach the port. optional:
  # accepts connections with and without TLS; use it only on a loopback address, or with access.open-to-everybody while
  # a running cluster changes to TLS (docs/operators/security.md).
  # Default: optional. Allowed: required, optional or insecure.
  raft: optional

access:
  # The first administrators, which the cluster imports once. Afterwards, only 'holdfast auth' changes access. With this
  # key, each request except health checks needs credentials. A line has a token of 16 to 256 visible ASCII characters;
  # "#" begins a comment. With tls.raft: required, write "sha256 HASH" instead, so that this host cannot use the token,
  # or "principal NAME admin HASH" to choose its name too.
  # Default: none. Allowed: a file, or none.
  tokens: none
  # What a gRPC client can do if it shows the certificate of a present member and sends no access token. status lets it
  # see the state of the nodes. admin gives it all permissions, so that commands on the hosts need no token, and needs
  # tls.raft: required.
  # Default: status. Allowed: status or admin.
  member-certificates: status
  # The ports that may serve other hosts without credentials, by their names under "bind". The node does not start if
  # another port that is not on a loopback address would do so. This key switches no protection off.
  # Default: none. Allowed: none, all, or a list of ports such as [client, http].
  open-to-everybody: none

# Limits for each client.
clients:
  # Maximum number of connections from one address to the ports for clients; more are closed at once. Other members are
  # clients too.
  # Default: none. Allowed: 1 to 1000000, or none.
  max-connections-per-address: none
  # Maximum number of requests that one principal, or one address without credentials, can send to this node within a
  # second; more are refused with OVERLOADED. Renewals and releases do not count.
  # Default: none. Allowed: 1 to 1000000, or none.
  max-requests-per-second: none

audit:
  # The node writes a line of JSON for each administrative request, forced release and refused request that it receives.
  # The present file has this name and ".0"; older ones have higher numbers. Only the user of the node can read them.
  # The value in-data-folder means audit.log in the folder that "data" names.
  # Default: none. Allowed: a file, in-data-folder, or none.
  file: none
  # Size at which a new file begins.
  # Default: 16MiB. Allowed: 64KiB to 1GiB.
  max-bytes: 16MiB
  # Number of files to keep.
  # Default: 10. Allowed: 1 to 1000.
  keep: 10

# Settings of the port for HTTP clients (bind.http).
http:
  # Maximum number of connections of HTTP clients; more are closed at once. Each waiting acquire and each event stream
  # needs one.
  # Default: 10000. Allowed: 1 to 1000000.
  max-connections: 10000

# Settings of the port for Redis clients (bind.redis).
redis:
  # The address of this node that Redis clients get when they ask for the nodes of the cluster. auto is bind.redis, with
  # the host of this member's client address in place of 0.0.0.0.
  # Default: auto. Allowed: host:port, with a port of 1 to 65535, or auto.
  advertise: auto
  # Maximum number of connections of Redis clients; more are closed at once.
  # Default: 10000. Allowed: 1 to 1000000.
  max-connections: 10000
  # Maximum memory for the requests and replies of all Redis clients; above it, the connection that holds most is
  # closed. Their waiting requests and watches can use as much again; more are refused. If you raise it, raise the heap
  # by as much.
  # Default: 32MiB. Allowed: 32MiB to 4GiB.
  max-buffer-bytes: 32MiB
  # Maximum size of a command or transaction of a Redis client, and at most proposer.max-entry-bytes. Each one is
  # written to the disks of all members, so large ones delay the locks of all clients.
  # Default: 64KiB. Allowed: 1KiB to 1MiB.
  max-command-bytes: 64KiB
  # A file whose first line is a password for Redis clients, which send it with AUTH and can then use all keys. Clients
  # can send an access token instead, if there are any.
  # Default: none. Allowed: a file, or none.
  password-file: none
  # The name for which Sentinel clients ask; the same on all nodes. With none, the node answers neither as a Sentinel
  # nor as a Redis Cluster, so that clients stay at the address that they were given.
  # Default: mymaster. Allowed: 1 to 64 letters, digits, dots, hyphens or underscores.
  master-name: mymaster

# Settings of the port for etcd clients (bind.etcd).
etcd:
  # The address of this node that etcd clients get when they ask for the nodes of the cluster. auto is bind.etcd, with
  # the host of this member's client address in place of 0.0.0.0.
  # Default: auto. Allowed: host:port, with a port of 1 to 65535, or auto.
  advertise: auto
  # Maximum number of connections of etcd clients; more are closed at once.
  # Default: 10000. Allowed: 1 to 1000000.
  max-connections: 10000
  # Maximum memory for the requests and replies of all etcd clients; above it, the connection that holds most is closed.
  # Their waiting requests and watches can use as much again; more are refused. If you raise it, raise the heap by as
  # much.
  # Default: 32MiB. Allowed: 32MiB to 4GiB.
  max-buffer-bytes: 32MiB

# Settings of the port for ZooKeeper clients (bind.zookeeper).
zookeeper:
  # Maximum number of connections of ZooKeeper clients; more are closed at once.
  # Default: 10000. Allowed: 1 to 1000000.
  max-connections: 10000
  # Maximum memory for the requests and replies of all ZooKeeper clients; above it, the connection that holds most is
  # closed. Their waiting requests and watches can use as much again; more are refused. If you raise it, raise the heap
  # by as much.
  # Default: 32MiB. Allowed: 32MiB to 4GiB.
  max-buffer-bytes: 32MiB
  # Maximum size of a request or multi of a ZooKeeper client, and at most proposer.max-entry-bytes. Each one is written
  # to the disks of all members, so large ones delay the locks of all clients.
  # Default: 64KiB. Allowed: 1KiB to 1MiB.
  max-request-bytes: 64KiB
  # A ZooKeeper client that asks for a shorter session timeout gets this one, or the maximum if that is less.
  # Default: 4s. Allowed: 2s to 1h.
  min-session-timeout: 4s
  # A ZooKeeper client that asks for a longer session timeout gets this one. The locks of a client that has crashed stay
  # held for its timeout.
  # Default: 40s. Allowed: 2s to 1h.
  max-session-timeout: 40s
  # How this node answers the reads of ZooKeeper clients. linearizable: with all changes that any client has seen.
  # local: from its own copy, as ZooKeeper does. That is faster, and a client sees its own changes and never an older
  # state than before, but it needs sync to see the latest changes of others.
  # Default: linearizable. Allowed: linearizable or local.
  reads: linearizable
