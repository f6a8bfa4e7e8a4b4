package io.holdfast.cli.cluster;

import io.holdfast.cli.doctor.AccessCheck;
import io.holdfast.cli.doctor.Priorities;
import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.MemberInfo;
import io.holdfast.client.Members;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast cluster members|add|remove|transfer-leader}. */
final class MemberCommands {
    private static final List<String> HEADS = List.of("NODE", "CLIENT", "RAFT", "");

    private MemberCommands() {}

    /** {@code holdfast cluster members}. */
    @Command(
            name = "members",
            description = "Lists the members, running or not.",
            footer = {
                "",
                "Exit code: 0 listed, 3 no leader within --timeout.",
                "",
                "Examples:",
                "  holdfast cluster members"
            })
    static final class ListMembers extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            Members members = client.admin().members();
            JsonObject json = new JsonObject()
                    .put("leader", members.leader().orElse(""))
                    .put("term", members.term())
                    .put("members", json(members.members()));
            List<List<String>> rows = members.members().stream()
                    .map(it -> List.of(
                            it.id(),
                            it.endpoint(),
                            it.raftAddress(),
                            members.leader().filter(it.id()::equals).isPresent()
                                    ? "leader, term " + members.term()
                                    : ""))
                    .toList();
            return print(json, TextTable.of(HEADS, rows));
        }
    }

    /** {@code holdfast cluster add}. */
    @Command(
            name = "add",
            description = "Adds a member and waits until it has caught up.",
            footer = {
                "",
                "First start its node, with an empty data folder and a configuration that lists the members and itself. The other nodes need no new file. With a folder of 'holdfast init', use 'init --add' instead. The node prints this command with its addresses. If the answer is lost, 'cluster members' shows whether it was added.",
                "Exit code: 0 added, 1 it cannot be added, 3 no leader within --timeout.",
                "",
                "Examples:",
                "  holdfast cluster add n4 --client 10.0.0.4:7401 --raft 10.0.0.4:7411"
            })
    static final class Add extends ClientCommand {
        private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

        @Parameters(index = "0", paramLabel = "ID", description = "The id of the node.")
        private String id = "";

        @Option(
                names = "--client",
                paramLabel = "HOST:PORT",
                required = true,
                description = "Its address for clients and other members.")
        private String clientAddress = "";

        @Option(
                names = "--raft",
                paramLabel = "HOST:PORT",
                required = true,
                description = "Its address for replication.")
        private String raftAddress = "";

        @Option(
                names = "--catch-up",
                paramLabel = "DURATION",
                defaultValue = "5m",
                converter = Durations.Converter.class,
                description = "How long it may take to catch up, 1s to 1h (default: 5m).")
        private Duration catchUp = Duration.ofMinutes(5);

        @Option(
                names = "--wait",
                paramLabel = "DURATION",
                defaultValue = "0",
                converter = Durations.Converter.class,
                description = "How long to try again while the node is not ready, as during its start (default: 0).")
        private Duration maxWait = Duration.ZERO;

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            if (catchUp.toMillis() < 1_000 || catchUp.compareTo(Duration.ofHours(1)) > 0) {
                throw CommandFailure.usage(
                        "catch-up", "--catch-up is " + Durations.text(catchUp) + "; it must be 1s to 1h");
            }
            if (Printer.isWatched()) {
                Printer.note("waiting until " + id + " has caught up");
            }
            List<MemberInfo> members = addWhenReady(client);
            remindOfApplications();
            return print(json("added", id, members), text("added", id, members));
        }

        private List<MemberInfo> addWhenReady(HoldfastClient client) throws InterruptedException {
            long start = System.nanoTime();
            while (true) {
                try {
                    return client.admin().addMember(new MemberInfo(id, clientAddress, raftAddress), catchUp);
                } catch (HoldfastException.OperationRefused e) {
                    if (!e.reason().equals("MEMBER_NOT_READY")
                            || Duration.ofNanos(System.nanoTime() - start).compareTo(maxWait) >= 0) {
                        throw e;
                    }
                }
                Thread.sleep(RETRY_PAUSE);
            }
        }
    }

    /** {@code holdfast cluster remove}. */
    @Command(
            name = "remove",
            description = "Removes a member, running or not. Its node stops.",
            footer = {
                "",
                "A majority of the remaining members must run and have caught up.",
                "The cluster refuses the key of that node from then on. Its data folder stays. To use the node again, start it with --rejoin and add it.",
                "Exit code: 0 removed, now or earlier, 1 it cannot be removed, 3 no leader within --timeout.",
                "",
                "Examples:",
                "  holdfast cluster remove n4"
            })
    static final class Remove extends ClientCommand {
        @Parameters(index = "0", paramLabel = "ID", description = "The id of the node.")
        private String id = "";

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            // Asked first, because the cluster can be without a leader for a moment after the removal.
            Optional<String> exposed = AccessCheck.exposedTokens(client.admin().access());
            List<MemberInfo> members = client.admin().removeMember(id);
            exposed.ifPresent(it -> Printer.note("warning: " + it + "; " + AccessCheck.REPLACEMENT));
            remindOfApplications();
            return print(json("removed", id, members), text("removed", id, members));
        }
    }

    /** {@code holdfast cluster transfer-leader}. */
    @Command(
            name = "transfer-leader",
            description = "Makes another member the leader.",
            footer = {
                "",
                "The new leader must be ready, have applied the log, and reach the other members. If it does not within 2"
                        + " seconds, the present one continues, and the error names the cause.",
                "A warning names each member that will take the leadership because of its priority. With -o json:"
                        + " leader, returnsTo[].",
                "Exit code: 0 done, 1 not possible, 3 no leader within --timeout.",
                "",
                "Examples:",
                "  holdfast cluster transfer-leader n2"
            })
    static final class TransferLeader extends ClientCommand {
        @Parameters(
                index = "0",
                arity = "0..1",
                paramLabel = "ID",
                description = "The new leader (default: the member with the highest priority, then the nearest one).")
        private @Nullable String id;

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            String leader = client.admin().transferLeadership(Optional.ofNullable(id));
            List<ClusterStatus.Node> returning = returningFrom(leader, client);
            returning.forEach(node -> Printer.note("warning: " + Priorities.warning(node, leader)));
            return print(
                    new JsonObject()
                            .put("leader", leader)
                            .put(
                                    "returnsTo",
                                    returning.stream()
                                            .map(ClusterStatus.Node::id)
                                            .toList()),
                    leader + " is the leader");
        }

        private static List<ClusterStatus.Node> returningFrom(String leader, HoldfastClient client)
                throws InterruptedException {
            try {
                return Priorities.returningFrom(leader, client.admin().nodes());
            } catch (HoldfastException e) {
                return List.of(); // the transfer has succeeded nevertheless
            }
        }
    }

    private static void remindOfApplications() {
        Printer.note(
                System.getenv(ApplicationEndpoints.VARIABLE) == null
                        ? "next: renew the files of applications with 'holdfast auth endpoints FILE…', because they name the old members"
                        : "next: let the shared name have the addresses of these members");
    }

    private static String text(String change, String id, List<MemberInfo> members) {
        return change + " " + id + "; the members are now "
                + members.stream().map(MemberInfo::id).collect(Collectors.joining(", "));
    }

    private static JsonObject json(String change, String id, List<MemberInfo> members) {
        return new JsonObject().put(change, id).put("members", json(members));
    }

    private static List<JsonObject> json(List<MemberInfo> members) {
        return members.stream()
                .map(it -> new JsonObject()
                        .put("id", it.id())
                        .put("endpoint", it.endpoint())
                        .put("raftAddress", it.raftAddress()))
                .toList();
    }
}
