package io.holdfast.server.api;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.holdfast.server.api.convert.CommandMapper;
import io.holdfast.server.api.convert.JobMapper;
import io.holdfast.server.api.convert.ResponseMapper;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.server.routing.LeaderRouter;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.server.routing.PeerForwarder;
import io.holdfast.server.watch.WatchHub;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Creates the gRPC services for clients: requests are parsed strictly, converted to commands and routed to the leader.
 */
public final class ApiServices {
    /** A client with a slow disk reads slowly. One that reads nothing for this time is gone. */
    private static final Duration BACKUP_TIMEOUT = Duration.ofSeconds(60);

    private final List<ServerServiceDefinition> definitions;
    private final SessionEndpoint sessions;
    private final BackupSender backups;

    public ApiServices(
            GrpcConfig config,
            Identity identity,
            ReplicatedStore store,
            Cluster cluster,
            LeaderRouter router,
            LocalReads reads,
            PeerForwarder peers,
            Operations operations,
            WatchHub watchers,
            ClientLimits limits) {
        Runnable onTooLarge = limits.counts(ClientLimits.Port.CLIENT).tooLarge()::increment;
        CommandMapper commands = new CommandMapper(
                () -> store.featureLevel().leaseTimeNanos(),
                () -> store.featureLevel().value());
        ResponseMapper responses = new ResponseMapper(identity.nodeId(), cluster::clusterId);
        sessions = new SessionEndpoint(store, router, reads, commands, responses, config);
        backups = new BackupSender(identity.nodeId(), operations, BACKUP_TIMEOUT);
        definitions = Stream.of(
                        new LockEndpoint(store, router, reads, commands, responses, config),
                        sessions,
                        new InspectEndpoint(
                                store,
                                router,
                                reads,
                                responses,
                                config,
                                new ClientList(identity.nodeId(), cluster, store, router, reads, limits.registry())),
                        new ClusterEndpoint(
                                identity,
                                cluster,
                                store,
                                router,
                                reads,
                                peers,
                                operations,
                                backups,
                                commands,
                                responses),
                        new WatchEndpoint(watchers, cluster::restoredIndex),
                        new JobEndpoint(
                                router,
                                new JobMapper(
                                        () -> store.featureLevel().leaseTimeNanos(),
                                        () -> store.featureLevel().value()),
                                responses),
                        new AccessEndpoint(store, router, reads, responses))
                .map(service -> StrictRequests.parse(service.bindService(), config.maxRequestBytes(), onTooLarge))
                .map(service -> ServerInterceptors.intercept(service, new ClusterIdCheck(identity, cluster)))
                .toList();
    }

    public List<ServerServiceDefinition> definitions() {
        return definitions;
    }

    /** Ends the calls that would not end by themselves. */
    public void close() {
        backups.close();
        sessions.close();
    }
}
