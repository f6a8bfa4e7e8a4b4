package io.holdfast.server.ports.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.view.HoldView;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.tree.PathAccess;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.holdfast.zookeeper.tree.TreeReply;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;

/** ZooKeeper clients with Curator's read-write lock, and with plain ephemeral nodes. Each requests a lock once. */
final class ZooKeeperClients implements ProtocolClients {
    private static final PathAccess ANYBODY = new PathAccess("", "", true, List.of(), List.of());
    private static final int EPHEMERAL = 1;
    private static final int EPHEMERAL_SEQUENTIAL = 3;
    private static final int CONTAINER = 4;
    private static final long GATE_OWNER = 1;

    private final SharedTable table;
    private final List<Client> clients = Stream.generate(Client::new).limit(4).toList();

    /** Reads for the checks, so that they renew no other session. */
    private final Client observer = new Client();

    private long lastSession = 100;

    private record Seen(String path, long mzxid, int version, long session) {
        String number() {
            return path.substring(path.length() - 10);
        }

        boolean isWriter() {
            return path.contains("__WRIT__");
        }
    }

    ZooKeeperClients(SharedTable table) {
        this.table = table;
    }

    @Override
    public void act(String lock, Random random) {
        Client client = clients.get(random.nextInt(clients.size()));
        String path = "/" + lock;
        client.run(OpCode.PING, new JuteWriter());
        List<Seen> own =
                queue(path).stream().filter(it -> it.session == client.session).toList();
        int choice = random.nextInt(16);
        if (choice == 0) {
            client.run(OpCode.CLOSE_SESSION, new JuteWriter());
        } else if (choice <= 2) {
            client.delete(path); // a plain holder, or an empty parent
        } else if (choice <= 4) {
            client.create(path, EPHEMERAL);
        } else if (own.isEmpty()) {
            client.create(path, CONTAINER);
            client.create(path + (random.nextBoolean() ? "/x-__WRIT__" : "/x-__READ__"), EPHEMERAL_SEQUENTIAL);
        } else if (choice <= 10
                && own.size() == 1
                && own.getFirst().isWriter()
                && holders(path).containsAll(own)) {
            client.create(path + "/x-__READ__" + own.getFirst().number(), EPHEMERAL);
        } else {
            client.delete(own.get(random.nextInt(own.size())).path);
        }
    }

    /** Lets a new session create a sequential node whose name begins with this word. */
    void enqueue(String lock, String word) {
        Client client = new Client();
        client.create("/" + lock, CONTAINER);
        client.create("/" + lock + "/_c_" + new UUID(0, lastSession) + "-" + word + "-", EPHEMERAL_SEQUENTIAL);
    }

    /**
     * Lets the first client create an ephemeral node and its parent. It is sequential if the path ends with a hyphen.
     */
    void create(String path) {
        clients.getFirst().create(path.substring(0, path.lastIndexOf('/')), CONTAINER);
        clients.getFirst().create(path, path.endsWith("-") ? EPHEMERAL_SEQUENTIAL : EPHEMERAL);
    }

    /** {@return the result of a ping of the first client, or if that fails, of a new connection} */
    SessionStep.Result renew() {
        long session = clients.getFirst().session;
        SessionStep.Result ping = run(new SessionStep.Renewal(session, 1, 0));
        return ping.isLive() ? ping : run(new SessionStep.Handshake(session, "secret", 0, 0, true, false));
    }

    /** Opens sessions that expire after a second. */
    void openShortSessions(int count) {
        observer.run(new TreeCommand.Steps(Stream.<SessionStep>generate(
                        () -> new SessionStep.Handshake(++lastSession, "secret", 1_000, 0, true, false))
                .limit(count)
                .toList()));
    }

    private SessionStep.Result run(SessionStep step) {
        return observer.run(new TreeCommand.Steps(List.of(step))).results().getFirst();
    }

    /** {@return the nodes whose clients believe that they hold the lock} */
    private List<Seen> holders(String path) {
        List<Seen> holders = new ArrayList<>();
        stat(path).filter(it -> it.session != 0).ifPresent(holders::add);
        for (Seen node : queue(path)) {
            if (node.isWriter() && !holders.isEmpty()) {
                break;
            }
            holders.add(node);
            if (node.isWriter()) {
                break;
            }
        }
        holders.removeIf(it -> it.session == GATE_OWNER);
        return holders;
    }

    @Override
    public List<Claim> claims(String lock) {
        return holders("/" + lock).stream()
                .map(node -> new Claim(ownerOf(node, lock), node.mzxid))
                .toList();
    }

    private String ownerOf(Seen node, String lock) {
        String start = "zookeeper:0x" + Long.toHexString(node.session) + "-";
        for (HoldView hold : table.holders(lock)) {
            if (hold.owner().toString().startsWith(start)) {
                assertThat(node.version > 0 || node.mzxid == hold.token().value())
                        .as("the mzxid is the token, until a revocation changes the data")
                        .isTrue();
                return hold.owner().toString();
            }
        }
        return node.path;
    }

    @Override
    public boolean owns(HoldView hold) {
        return ClientOrigin.labelOf(hold.label()).equals("ZooKeeper client");
    }

    @Override
    public List<String> remains(String lock) {
        return Stream.concat(stat("/" + lock).filter(it -> it.session != 0).stream(), queue("/" + lock).stream())
                .map(Seen::path)
                .toList();
    }

    /** {@return the children by number; a writer before the node with which it also reads} */
    private List<Seen> queue(String path) {
        return observer.read(OpCode.GET_CHILDREN, path).stream()
                .flatMap(reply -> reply.readList(JuteReader::readString).stream())
                .map(name -> stat(path + "/" + name).orElseThrow())
                .sorted(Comparator.comparing(Seen::number).thenComparing(it -> !it.isWriter()))
                .toList();
    }

    private Optional<Seen> stat(String path) {
        return observer.read(OpCode.EXISTS, path).map(in -> {
            List<Long> zxidsAndTimes = Stream.generate(in::readLong).limit(4).toList();
            List<Integer> versions = Stream.generate(in::readInt).limit(3).toList();
            return new Seen(path, zxidsAndTimes.get(1), versions.getFirst(), in.readLong());
        });
    }

    /** Opens a new session whenever its last one has ended. */
    private final class Client {
        long session;
        private long commands;

        void create(String path, int flags) {
            JuteWriter acl = new JuteWriter().addString(path).addString("").addInt(1);
            run(
                    OpCode.CREATE,
                    acl.addInt(31).addString("world").addString("anyone").addInt(flags));
        }

        void delete(String path) {
            run(OpCode.DELETE, new JuteWriter().addString(path).addInt(-1));
        }

        Optional<JuteReader> read(int opCode, String path) {
            TreeReply reply = run(opCode, new JuteWriter().addString(path).addBoolean(false));
            return reply.error() == KeeperError.OK ? Optional.of(new JuteReader(reply.body())) : Optional.empty();
        }

        TreeReply run(int opCode, JuteWriter record) {
            String request =
                    new JuteWriter().addInt(opCode).addRaw(record.toString()).toString();
            TreeReply reply = run(new TreeCommand.OfSession(session, 1, commands++, ANYBODY, request));
            if (reply.status() == TreeReply.Status.REFUSED) {
                session = ++lastSession;
                commands = 0;
                run(new TreeCommand.Steps(List.of(
                        new SessionStep.Handshake(session, "secret", SharedTable.TTL * 1_000, 0, true, false))));
                reply = run(new TreeCommand.OfSession(session, 1, commands++, ANYBODY, request));
            }
            assertThat(reply.error()).isNotEqualTo(KeeperError.SYSTEM_ERROR);
            return reply;
        }

        private TreeReply run(TreeCommand command) {
            return TreeReply.decode(table.run("zookeeper", command.encode()));
        }
    }
}
