package io.holdfast.server.node;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.Limit;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.ProtocolPort;
import io.holdfast.server.access.AuditLog;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.backup.BackupSchedule;
import io.holdfast.server.metrics.JobMeters;
import io.holdfast.server.metrics.NodeMetrics;
import io.holdfast.server.metrics.OldestHolds;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.output.ProcessOutput;
import io.holdfast.server.overload.RequestMemory;
import io.holdfast.server.proposer.Proposer;
import io.holdfast.server.watch.WatchHub;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.wire.RaftPortCounts;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Registers the metrics that read the parts of a node. */
final class NodeMeters {
    private final NodeMetrics metrics;

    NodeMeters(NodeMetrics metrics) {
        this.metrics = metrics;
    }

    void watchLocks(Proposer proposer, List<ProtocolPort> protocolPorts) {
        metrics.watchWaits(
                "holdfast",
                () -> proposer.readStale(table -> table.longestWaitNanos("")).value());
        OldestHolds holds = new OldestHolds(
                (after, most, visitor) -> proposer.readStale(table -> table.visitHoldAges(after, most, visitor))
                        .value());
        metrics.watchHolds("holdfast", "", holds);
        for (ProtocolPort protocol : protocolPorts) {
            String keyspace = protocol.keyspace().id();
            metrics.watchHolds(protocol.name(), keyspace, holds);
            metrics.watchWaits(
                    protocol.name(),
                    () -> proposer.readStale(table -> table.longestWaitNanos(keyspace))
                            .value());
        }
        metrics.watchJobs(() -> proposer.readStale(table -> JobMeters.of(table.jobs(), System.currentTimeMillis()))
                .value());
        metrics.gauge(
                "holdfast.feature.level",
                "The cluster's feature level",
                proposer,
                it -> it.readStale(LockTable::featureLevel).value());
        metrics.counter(
                "holdfast.renewals",
                "Renewals that this node has executed as the leader",
                proposer,
                Proposer::executedRenewals);
        metrics.counter(
                "holdfast.renewals.full.entries",
                "Log entries that left a renewal waiting, because other renewals had filled their part",
                proposer,
                Proposer::entriesFullOfRenewals);
    }

    void watchStore(RaftConnector cluster) {
        metrics.watchCluster(cluster);
        metrics.gauge(
                "holdfast.store.bytes",
                "Memory that sessions, locks, waiters and keys need",
                cluster,
                it -> it.read(StoreMemory::of).bytes());
        metrics.gauge(
                "holdfast.store.limit.bytes",
                "The limit store-mib, in bytes",
                cluster,
                it -> it.read(StoreMemory::of).limitBytes());
        metrics.gauge(
                "holdfast.store.data.ratio",
                "The used part of the limit store-percent-for-data",
                cluster,
                it -> it.read(StoreMemory::of).usedPartOf(Limit.STORE_PERCENT_FOR_DATA));
        metrics.gauge(
                "holdfast.store.principal.ratio",
                "The part of the limit store-percent-per-principal that the fullest principal uses",
                cluster,
                it -> it.read(StoreMemory::of).usedPartOf(Limit.STORE_PERCENT_PER_PRINCIPAL));
    }

    void watchOperation(Path dataFolder, RaftNode raft, NodeOperations operations, Optional<BackupSchedule> backups) {
        metrics.gauge(
                "holdfast.backup.last.success.timestamp.seconds",
                "When this node last stored or sent a complete backup, in seconds since 1970; 0 if it knows of none",
                operations,
                it -> Math.max(
                        it.lastBackup().getEpochSecond(),
                        backups.flatMap(BackupSchedule::newest)
                                .orElse(Instant.EPOCH)
                                .getEpochSecond()));
        metrics.counter(
                "holdfast.log.lines.lost",
                "Lines of the log that were dropped, because they could not be written",
                operations,
                it -> ProcessOutput.installed().map(ProcessOutput::lostLines).orElse(0L));
        metrics.watchDisk(dataFolder);
        metrics.gauge(
                "holdfast.disk.bad",
                "1 while the data folder's disk is nearly full or takes no log entries",
                raft,
                it -> it.disk().isBad() ? 1 : 0);
    }

    void watchSecurity(PortSecurity security) {
        metrics.gauge(
                "holdfast.backup.last.fetch.timestamp.seconds",
                "When a client last fetched a backup from any node, in seconds since 1970; 0 if none is recorded",
                security.access(),
                it -> it.stored().cluster().backupFetched().orElse(0L) / 1_000.0);
        metrics.counter(
                "holdfast.audit.lines.lost",
                "Lines that could not be written to the audit log",
                security.access().audit(),
                AuditLog::lostLines);
        security.certificates()
                .ifPresent(certificates -> metrics.gauge(
                        "holdfast.certificate.expiry.timestamp.seconds",
                        "When the certificate of this node expires, in seconds since 1970",
                        certificates,
                        it -> it.expires().getEpochSecond()));
        metrics.gauge(
                "holdfast.access.tokens.expiring",
                "Access tokens that expire soon",
                security.access(),
                it -> it.nearTokenEnds().size());
    }

    void watchLimits(
            ClientLimits limits, WatchHub watchers, List<ProtocolPort> protocolPorts, RaftPortCounts raftPort) {
        metrics.gauge(
                "holdfast.calls.bytes",
                "Memory of the requests and responses under way",
                limits.requestMemory(),
                RequestMemory::usedBytes);
        metrics.gauge(
                "holdfast.waiting.memory.ratio",
                "The used part of the limit waiting-memory, for waiting requests and watches",
                limits.memory(),
                NodeMemory::lastingRatio);
        metrics.gauge("holdfast.watchers", "Watchers of this node", watchers, WatchHub::watcherCount);
        metrics.counter(
                "holdfast.connections.refused",
                "Connections that were closed because of clients.max-connections-per-address",
                limits,
                ClientLimits::refusedConnections);
        metrics.counter(
                "holdfast.requests.refused",
                "Requests that were refused because of clients.max-requests-per-second",
                limits,
                ClientLimits::refusedRequests);
        List<ClientLimits.Port> ports = Stream.concat(
                        Stream.of(ClientLimits.Port.CLIENT, ClientLimits.Port.HTTP),
                        protocolPorts.stream().map(ClientLimits.Port::of))
                .toList();
        for (ClientLimits.Port port : ports) {
            metrics.watchTraffic(port.name(), limits.registry().of(port));
            metrics.watchPort(
                    port.name(),
                    limits.counts(port),
                    it -> it.tooMany().sum(),
                    it -> it.tooLarge().sum(),
                    it -> it.tooSlow().sum());
        }
        metrics.watchPort("raft", raftPort, RaftPortCounts::tooMany, RaftPortCounts::tooLarge, RaftPortCounts::tooSlow);
    }
}
