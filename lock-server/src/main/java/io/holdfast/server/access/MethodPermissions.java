package io.holdfast.server.access;

import static io.holdfast.v1.AccessRule.Permission.ACQUIRE;
import static io.holdfast.v1.AccessRule.Permission.ADMIN;
import static io.holdfast.v1.AccessRule.Permission.BACKUP;
import static io.holdfast.v1.AccessRule.Permission.READ;
import static io.holdfast.v1.AccessRule.Permission.REVOKE;
import static io.holdfast.v1.AccessRule.Permission.WATCH;

import io.grpc.MethodDescriptor;
import io.holdfast.port.RequestClass;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.SessionServiceGrpc;
import io.holdfast.v1.Want;
import io.holdfast.v1.WatchServiceGrpc;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The permission that each method of the API needs. {@code docs/operators/security.md} contains the same table, and a
 * test checks that both agree.
 */
public final class MethodPermissions {
    static final Map<String, Rule> RULES = new HashMap<>();

    private static final Set<String> RENEWALS = methods(
            LockServiceGrpc.getRenewMethod(),
            SessionServiceGrpc.getRenewSessionsMethod(),
            SessionServiceGrpc.getRenewLeasesMethod(),
            SessionServiceGrpc.getKeepAliveMethod());

    private static final Set<String> RELEASES = methods(
            LockServiceGrpc.getReleaseMethod(),
            LockServiceGrpc.getReleaseAllMethod(),
            LockServiceGrpc.getGiveUpMethod(),
            LockServiceGrpc.getGiveUpAllMethod(),
            SessionServiceGrpc.getCloseSessionMethod(),
            JobServiceGrpc.getReportJobMethod(), // the release of a job waits for it
            CallServiceGrpc.getCarryCallsMethod()); // its calls are classified one by one

    /** A method between nodes, which is not in the table. */
    private static final Rule UNKNOWN = new Rule(ADMIN, request -> List.of(""));

    static {
        on(READ, LockServiceGrpc.getGetLockMethod(), it -> it.getName());
        on(READ, LockServiceGrpc.getListLocksMethod(), it -> it.getPrefix());
        on(READ, LockServiceGrpc.getCheckTokenMethod(), it -> it.getName());
        on(READ, InspectServiceGrpc.getGetWaitMethod(), it -> it.getName());
        on(READ, InspectServiceGrpc.getGetHistoryMethod(), it -> it.getName());
        on(READ, InspectServiceGrpc.getGetPastHoldersMethod(), it -> it.getName());
        on(READ, InspectServiceGrpc.getListClientsMethod(), it -> it.getLock());
        onAll(READ, InspectServiceGrpc.getListWaitsMethod());
        onAll(READ, InspectServiceGrpc.getListTopLocksMethod());
        onAll(READ, InspectServiceGrpc.getListSessionKeysMethod());
        onAll(READ, InspectServiceGrpc.getListUnknownRecipesMethod());
        onAll(READ, ClusterServiceGrpc.getListLimitsMethod());

        on(READ, JobServiceGrpc.getGetJobMethod(), it -> it.getName());
        // Without a prefix, the list has the jobs that the caller may read.
        onEach(
                READ,
                JobServiceGrpc.getListJobsMethod(),
                it -> it.getPrefix().isEmpty() ? List.of() : List.of(it.getPrefix()));
        on(ACQUIRE, JobServiceGrpc.getReportJobMethod(), it -> it.getName());
        on(ACQUIRE, JobServiceGrpc.getExpectJobMethod(), it -> it.getName());
        on(ACQUIRE, JobServiceGrpc.getPauseJobMethod(), it -> it.getName());
        on(ACQUIRE, JobServiceGrpc.getAcknowledgeJobMethod(), it -> it.getName());
        on(ACQUIRE, JobServiceGrpc.getForgetJobMethod(), it -> it.getName());

        on(WATCH, WatchServiceGrpc.getWatchMethod(), it -> it.hasName() ? it.getName() : it.getPrefix());

        onEach(
                ACQUIRE,
                LockServiceGrpc.getAcquireMethod(),
                (AcquireRequest it) -> it.getJob().getName().isEmpty()
                        ? List.of(it.getName())
                        : List.of(it.getName(), it.getJob().getName()));
        on(ACQUIRE, LockServiceGrpc.getGiveUpMethod(), GiveUpRequest::getName);
        on(ACQUIRE, LockServiceGrpc.getReleaseMethod(), it -> it.getName());
        on(ACQUIRE, LockServiceGrpc.getRenewMethod(), it -> it.getName());
        on(ACQUIRE, LockServiceGrpc.getConvertMethod(), it -> it.getName());
        on(ACQUIRE, LockServiceGrpc.getProclaimMethod(), it -> it.getName());
        on(ACQUIRE, LockServiceGrpc.getHandOffMethod(), it -> it.getName());
        onEach(
                ACQUIRE,
                LockServiceGrpc.getAcquireAllMethod(),
                it -> it.getWantsList().stream().map(Want::getName).toList());
        onEach(ACQUIRE, LockServiceGrpc.getGiveUpAllMethod(), it -> it.getNamesList());
        onEach(ACQUIRE, LockServiceGrpc.getReleaseAllMethod(), it -> it.getNamesList());
        onEach(ACQUIRE, SessionServiceGrpc.getRenewLeasesMethod(), MethodPermissions::names);
        onEach(ACQUIRE, SessionServiceGrpc.getKeepAliveMethod(), (KeepAliveRequest it) -> names(it.getLeases()));

        on(REVOKE, LockServiceGrpc.getRevokeMethod(), it -> it.getName());
        onAll(REVOKE, LockServiceGrpc.getRevokeWithSessionMethod()); // the session can hold any lock

        onAll(BACKUP, ClusterServiceGrpc.getBackupMethod());

        onAll(ADMIN, SessionServiceGrpc.getListSessionsMethod());
        onAll(ADMIN, ClusterServiceGrpc.getAddMemberMethod());
        onAll(ADMIN, ClusterServiceGrpc.getRemoveMemberMethod());
        onAll(ADMIN, ClusterServiceGrpc.getTransferLeadershipMethod());
        onAll(ADMIN, ClusterServiceGrpc.getTakeSnapshotMethod());
        onAll(ADMIN, ClusterServiceGrpc.getSetLimitMethod());
        onAll(ADMIN, AccessServiceGrpc.getListPrincipalsMethod());
        onAll(ADMIN, AccessServiceGrpc.getChangeAccessMethod());

        // Opening a session needs the permission for its namespace, or for any lock.
        RULES.put(SessionServiceGrpc.getOpenSessionMethod().getFullMethodName(), new Rule(ACQUIRE, request -> {
            String namespace = ((OpenSessionRequest) request).getNamespace();
            return namespace.isEmpty() ? List.of() : List.of(namespace + "/");
        }));

        // The lock table checks the permission for each lock of the sessions.
        onEach(ACQUIRE, SessionServiceGrpc.getRenewSessionsMethod(), request -> List.of());
        onEach(ACQUIRE, SessionServiceGrpc.getCloseSessionMethod(), request -> List.of());

        // A client that knows the id of a session may read it, and everybody may ask for the state of the nodes.
        List.of(
                        SessionServiceGrpc.getGetSessionMethod(),
                        ClusterServiceGrpc.getGetNodeStatusMethod(),
                        ClusterServiceGrpc.getListNodeStatusesMethod(),
                        ClusterServiceGrpc.getListMembersMethod(),
                        AccessServiceGrpc.getGetCallerMethod(),
                        CallServiceGrpc.getCarryCallsMethod()) // its calls are checked one by one
                .forEach(method -> RULES.put(method.getFullMethodName(), Rule.NONE));
    }

    private MethodPermissions() {}

    private static Collection<String> names(RenewLeasesRequest request) {
        return request.getHoldsList().stream().map(RenewRequest::getName).toList();
    }

    private static <Q> void on(Permission permission, MethodDescriptor<Q, ?> method, Function<Q, String> name) {
        onEach(permission, method, request -> List.of(name.apply(request)));
    }

    private static void onAll(Permission permission, MethodDescriptor<?, ?> method) {
        onEach(permission, method, request -> List.of(""));
    }

    @SuppressWarnings("unchecked") // a method receives requests of its own type
    private static <Q> void onEach(
            Permission permission, MethodDescriptor<Q, ?> method, Function<Q, Collection<String>> names) {
        RULES.put(method.getFullMethodName(), new Rule(permission, (Function<Object, Collection<String>>) names));
    }

    private static Set<String> methods(MethodDescriptor<?, ?>... methods) {
        return Stream.of(methods).map(MethodDescriptor::getFullMethodName).collect(Collectors.toUnmodifiableSet());
    }

    /** {@return the class of the requests of a method} */
    public static RequestClass classOf(MethodDescriptor<?, ?> method) {
        if (RENEWALS.contains(method.getFullMethodName())) {
            return RequestClass.RENEWAL;
        }
        return RELEASES.contains(method.getFullMethodName()) ? RequestClass.RELEASE : RequestClass.OTHER;
    }

    /**
     * {@return whether a node answers a method while it does not know the permissions, so that tools can explain why}
     */
    public static boolean explainsOutage(MethodDescriptor<?, ?> method) {
        return Stream.of(ClusterServiceGrpc.getGetNodeStatusMethod(), ClusterServiceGrpc.getListNodeStatusesMethod())
                .anyMatch(it -> it.getFullMethodName().equals(method.getFullMethodName()));
    }

    /** {@return the rule of a method; a method that is not in the table needs all permissions} */
    static Rule of(MethodDescriptor<?, ?> method) {
        boolean isReflection = "grpc.reflection.v1.ServerReflection".equals(method.getServiceName());
        return isReflection ? Rule.NONE : RULES.getOrDefault(method.getFullMethodName(), UNKNOWN);
    }

    /**
     * What a method needs.
     *
     * @param permission the permission; PERMISSION_UNSPECIFIED for none
     * @param prefixes the locks for which a request needs it: names or name prefixes. If it returns none, the caller
     *     needs the permission for any lock
     */
    record Rule(Permission permission, Function<Object, Collection<String>> prefixes) {
        static final Rule NONE = new Rule(Permission.PERMISSION_UNSPECIFIED, request -> List.of());

        /** The message must fit into the trailers of a response. */
        private static final int SHOWN_PREFIXES = 2;

        /** {@return whether each use is recorded in the audit log} */
        boolean isAudited() {
            return permission == REVOKE || permission == BACKUP || (permission == ADMIN && !equals(UNKNOWN));
        }

        /**
         * Checks a request.
         *
         * @throws ApiException if the caller does not have the permission
         */
        void require(Caller caller, Object request) {
            if (permission == Permission.PERMISSION_UNSPECIFIED || caller.isAdministrator()) {
                return;
            }
            Collection<String> needed = prefixes.apply(request);
            if (needed.isEmpty() && !caller.canSomewhere(permission)) {
                throw denied(caller, "any lock");
            }
            for (String prefix : needed) {
                if (!caller.can(permission, prefix)) {
                    throw denied(caller, prefix.isEmpty() ? "all locks" : "'" + prefix + "'");
                }
            }
        }

        private ApiException denied(Caller caller, String locks) {
            String name = permission.name().toLowerCase(Locale.ROOT);
            List<String> permitted = caller.prefixes(permission);
            String hint = permitted.isEmpty()
                    ? ""
                    : ", only for names that begin with '"
                            + String.join("', '", permitted.subList(0, Math.min(SHOWN_PREFIXES, permitted.size())))
                            + (permitted.size() > SHOWN_PREFIXES ? "' and others" : "'");
            return ApiException.because(
                    ErrorReason.ACCESS_DENIED,
                    "principal '" + caller.name() + "' does not have the permission " + name + " for " + locks + hint,
                    Map.of("permission", name, "principal", caller.name()));
        }
    }
}
