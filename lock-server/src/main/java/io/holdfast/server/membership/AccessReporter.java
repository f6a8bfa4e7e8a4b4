package io.holdfast.server.membership;

import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.internal.v1.RememberedMembers;
import io.holdfast.internal.v1.TimedName;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.tls.KnownHosts;
import io.holdfast.server.tls.NodeCertificates;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.nio.file.Files;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the cluster what only this node knows: its key, the tokens in its {@code access.tokens} file, when tokens
 * were used, when it has sent a backup, and an operator's {@link RecoveryRequest}. A dedicated thread sends the
 * reports, and also keeps the {@link MemberMemory} up to date.
 */
public final class AccessReporter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AccessReporter.class);

    private static final long PAUSE_MILLIS = 100;
    private static final int MAX_USES = 1_000;

    private final ServerConfig config;
    private final AccessControl access;
    private final Optional<NodeCertificates> certificates;
    private final Cluster cluster;
    private final AccessReports reports;
    private final Supplier<Instant> lastSentBackup;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread thread =
            Thread.ofPlatform().name("holdfast-access").daemon().unstarted(this::run);

    /** The content of the {@link MemberMemory} file. Only the reporting thread writes this field. */
    private volatile RememberedMembers memory;

    // Only for the thread.
    private boolean isMemoryWritten;
    private Instant reportedBackup = Instant.EPOCH;
    private @Nullable X509Certificate reportedCertificate;

    /**
     * Prepares the thread.
     *
     * @param lastSentBackup tells when this node has last sent a backup
     */
    public AccessReporter(
            ServerConfig config,
            RememberedMembers memory,
            PortSecurity security,
            Cluster cluster,
            AccessReports reports,
            Supplier<Instant> lastSentBackup) {
        this.config = config;
        this.memory = memory;
        this.access = security.access();
        this.certificates = security.certificates().filter(NodeCertificates::identifiesMembers);
        this.cluster = cluster;
        this.reports = reports;
        this.lastSentBackup = lastSentBackup;
    }

    /** Starts the thread. */
    public void start() {
        thread.start();
    }

    /** {@return whether the cluster is about to import the file {@code access.tokens}} Thread safe. */
    public boolean isImportPending() {
        return reports.hasAccessOnlyInState()
                && !access.stored().cluster().isImported()
                && access.tokenFile().isPresent();
    }

    /** {@return the present and the former members} Thread safe. */
    public KnownHosts knownHosts() {
        Cluster.View view = cluster.view();
        // Without a log, the members are those of the configuration, which can be old.
        boolean hasLog = view.term() > 0;
        Set<String> hosts = MemberRecords.hostsOf(view.members().stream());
        ClusterRecords records = access.stored().cluster();
        Set<String> removed = Stream.concat(records.removedHosts().stream(), memory.getRemovedHostsList().stream())
                .filter(it -> !hasLog || !hosts.contains(it))
                .collect(Collectors.toSet());
        Set<String> keys = new TreeSet<>(records.withdrawn());
        if (!access.knowsPermissions()) {
            keys.addAll(memory.getRemovedKeysList());
        }
        return new KnownHosts(hosts, new FormerMembers(removed, keys));
    }

    private void run() {
        try {
            do {
                try {
                    Cluster.View view = cluster.view();
                    if (access.knowsPermissions() && view.leaderId().isPresent() && reports.arePossible()) {
                        report(view.members());
                    }
                } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
                    // Log at debug level only: the node's health already reports a missing leader and a full disk.
                    LOG.debug("Access was not reported; the next attempt follows", e);
                }
            } while (!closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            LOG.debug("The node has stopped during a report");
        }
    }

    private void report(List<Cluster.Member> members)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        if (isImportPending()) {
            send(access.tokenFile().orElseThrow().toImport(id -> MemberRecords.has(members, id)));
        }
        if (reports.hasAccessOnlyInState()) {
            reportRecovery();
            reportCertificate(members);
            reportBackups();
        }
        long now = System.currentTimeMillis();
        List<TimedName> uses = access.uses().due(now, MAX_USES);
        if (!uses.isEmpty()) {
            send(AccessReport.newBuilder().addAllUses(uses).build());
            access.uses().reported(uses, now);
        }
        remember(members);
    }

    private void reportRecovery() throws IOException, InterruptedException, ExecutionException, TimeoutException {
        Optional<AccessReport.Recovery> request = RecoveryRequest.read(config.data());
        if (request.isPresent()) {
            send(AccessReport.newBuilder().setRecovery(request.get()).build());
            Files.deleteIfExists(RecoveryRequest.fileIn(config.data()));
            LOG.warn(
                    "An operator on this host has made '{}' an administrator, with a new access token",
                    request.get().getName());
        }
    }

    private void reportCertificate(List<Cluster.Member> members)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        ClusterRecords records = access.stored().cluster();
        Optional<Cluster.Member> self =
                members.stream().filter(it -> it.id().equals(config.node())).findFirst();
        if (certificates.isEmpty() || self.isEmpty() || records.removedMembers().containsKey(config.node())) {
            return;
        }
        X509Certificate own = certificates.get().own();
        if (own.equals(reportedCertificate)) {
            return;
        }
        String key = FormerMembers.keyOf(own);
        List<String> names = List.copyOf(PeerTls.hosts(own));
        MemberRecord stored = records.members().getOrDefault(config.node(), MemberRecord.getDefaultInstance());
        if (!stored.getKeysList().contains(key)
                || !stored.getCertifiedHostsList().equals(names)) {
            send(ClusterNote.newBuilder()
                    .setShown(MemberRecords.of(self.get()).toBuilder()
                            .addKeys(key)
                            .addAllCertifiedHosts(names)));
        }
        reportedCertificate = own;
    }

    /**
     * Reports once that the nodes make automatic backups, and from then on whenever this node has sent a backup to a
     * client. A cluster without automatic backups does not record whether backups are fetched.
     */
    private void reportBackups() throws InterruptedException, ExecutionException, TimeoutException {
        boolean isBegun = access.stored().cluster().backupsBegun().isPresent();
        Instant sent = lastSentBackup.get();
        if (!isBegun && config.get(ConfigKeys.BACKUP_FOLDER).isPresent()) {
            send(ClusterNote.newBuilder().setHasBackups(true));
        } else if (isBegun && !sent.equals(reportedBackup)) {
            send(ClusterNote.newBuilder().setIsBackupFetched(true));
            reportedBackup = sent;
        }
    }

    private void remember(List<Cluster.Member> members) throws IOException {
        ClusterRecords records = access.stored().cluster();
        RememberedMembers now = RememberedMembers.newBuilder()
                .addAllMembers(Stream.concat(members.stream(), MemberRecords.invited(records, members).stream())
                        .map(MemberRecords::of)
                        .toList())
                .addAllRemovedHosts(records.removedHosts())
                .addAllRemovedKeys(records.withdrawn())
                .build();
        if (!isMemoryWritten || !now.equals(memory)) {
            MemberMemory.write(config.data(), now);
            memory = now;
            isMemoryWritten = true;
        }
    }

    private void send(ClusterNote.Builder note) throws InterruptedException, ExecutionException, TimeoutException {
        send(AccessReport.newBuilder().setNote(note).build());
    }

    private void send(AccessReport report) throws InterruptedException, ExecutionException, TimeoutException {
        var _ = reports.send(report).toCompletableFuture().get(AccessReports.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Stops the thread, so that it no longer writes to the data folder. */
    @Override
    public void close() {
        closed.countDown();
        thread.interrupt();
        try {
            thread.join(PAUSE_MILLIS * 5);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
