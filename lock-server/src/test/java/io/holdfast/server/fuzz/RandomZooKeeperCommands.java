package io.holdfast.server.fuzz;

import io.holdfast.core.command.Command;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.tree.PathAccess;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import java.util.List;
import java.util.Random;

/** Generates ZooKeeper commands for the lock names of the other ports, with large data and long multis. */
final class RandomZooKeeperCommands {
    private static final PathAccess ANYBODY = new PathAccess("", "", true, List.of(), List.of());
    private static final int PERSISTENT = 0;
    private static final int EPHEMERAL = 1;
    private static final int EPHEMERAL_SEQUENTIAL = 3;
    private static final int CONTAINER = 4;

    private final Random random;
    private final int size;

    /** A session refuses all commands after one that an entry has deferred, so each is used only for a while. */
    private long session = 100;

    private long commands;
    private int remaining;

    RandomZooKeeperCommands(Random random, int size) {
        this.random = random;
        this.size = size;
    }

    Command next() {
        if (remaining-- == 0) {
            remaining = 1 + random.nextInt(12);
            commands = 0;
            int timeoutMillis = random.nextBoolean() ? 4_000 : 40_000;
            return command(new TreeCommand.Steps(
                    List.of(new SessionStep.Handshake(++session, "", timeoutMillis, 0, true, false))));
        }
        JuteWriter out = new JuteWriter();
        switch (random.nextInt(12)) {
            case 0 -> out.addInt(remaining == 0 ? OpCode.CLOSE_SESSION : OpCode.PING);
            case 1 -> out.addInt(OpCode.GET_CHILDREN2).addString(lock()).addBoolean(true);
            case 2 -> out.addInt(OpCode.GET_DATA).addString(lock()).addBoolean(true);
            case 3 -> out.addInt(OpCode.DELETE).addString(lock()).addInt(-1);
            case 4 ->
                out.addInt(OpCode.SET_DATA).addString(lock()).addString(data()).addInt(-1);
            case 5, 6 -> multi(out.addInt(OpCode.MULTI));
            case 7 -> create(out.addInt(OpCode.CREATE), lock(), data(), EPHEMERAL);
            case 8 ->
                create(out.addInt(OpCode.CREATE), lock(), data(), random.nextInt(8) == 0 ? PERSISTENT : CONTAINER);
            default -> create(out.addInt(OpCode.CREATE), queueNode(lock()), data(), EPHEMERAL_SEQUENTIAL);
        }
        return command(new TreeCommand.OfSession(session, 1, commands++, ANYBODY, out.toString()));
    }

    /** Requests several locks, or one lock several times. */
    private void multi(JuteWriter out) {
        boolean isQueued = random.nextBoolean();
        for (int i = random.nextBoolean() ? 2 : Math.clamp(size / 200, 3, 500); i > 0; i--) {
            out.addInt(OpCode.CREATE).addBoolean(false).addInt(-1);
            if (isQueued) {
                create(out, queueNode(lock()), "", EPHEMERAL_SEQUENTIAL);
            } else {
                create(out, "/node" + session + "-" + i, "", EPHEMERAL);
            }
        }
        out.addInt(-1).addBoolean(true).addInt(-1);
    }

    private static void create(JuteWriter out, String path, String data, int flags) {
        out.addString(path).addString(data).addInt(1);
        out.addInt(31).addString("world").addString("anyone").addInt(flags);
    }

    private String queueNode(String lock) {
        return lock + (random.nextBoolean() ? "/x-__WRIT__" : "/x-__READ__");
    }

    private String lock() {
        return "/lock" + random.nextInt(6);
    }

    private String data() {
        return "d".repeat(random.nextInt(4) == 0 ? Math.min(size, 60_000) : 1);
    }

    private static Command command(TreeCommand command) {
        return new Command.OnKeyspace("zookeeper", command.encode());
    }
}
