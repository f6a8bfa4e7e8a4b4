package io.holdfast.redis;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.redis.keyspace.BlockingCommands;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.support.server.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A real server, with the templates of {@link RandomCommands} for its conditional commands. */
public enum ComparedServer {
    /** The version whose replies and errors Holdfast gives. */
    REDIS_7("", ""),

    /**
     * The templates avoid two faults of Redis 8.8: it accepts {@code NX} after a comparison, although its manual does
     * not, and it sends two replies to a {@code SET} with {@code GET} and a digest of the wrong length.
     */
    CURRENT_REDIS("current-redis/bin/redis-server", """
            set K V IFEQ V
            set K V ifeq V PX T
            set K V GET IFEQ V KEEPTTL
            set K V IFNE V
            set K V IFNE V GET PX T
            set K V IFDEQ H
            set K V IFDNE H PX T
            set K V IFEQ V IFEQ V
            set K V IFEQ V IFNE V
            set K V NX IFEQ V
            set K V IFEQ
            delex K
            delex K IFEQ V
            delex K ifne V
            delex K IFDEQ H
            delex K IFDNE H
            delex K O V
            delex K IFEQ
            digest K"""),

    CURRENT_VALKEY("current-valkey/bin/valkey-server", """
            set K V IFEQ V
            set K V ifeq V PX T
            set K V GET IFEQ V KEEPTTL
            set K V IFEQ V O
            set K V XX IFEQ V
            set K V IFEQ
            delifeq K V""");

    private final String program;
    private final String templates;

    ComparedServer(String program, String templates) {
        this.program = program;
        this.templates = templates;
    }

    List<String> templates() {
        return templates.lines().toList();
    }

    /** {@return whether the errors of a command have the same text as Holdfast's, and not only the same first word} */
    boolean hasSameErrors(List<String> command) {
        return this == REDIS_7 || List.of("set", "delex", "delifeq", "digest").contains(command.getFirst());
    }

    /** {@return whether this server treats a command in another way than Redis 7.0, which Holdfast follows} */
    boolean hasChanged(List<String> command) {
        boolean blocksInScript =
                command.getFirst().equals("eval") && command.stream().anyMatch(BlockingCommands::contains);
        // Current servers write scores with fewer digits. Valkey has no hexadecimal scores, and checks the time of
        // GETEX
        // even if the key is missing.
        return (this != REDIS_7 && (blocksInScript || command.contains("0.1")))
                || (this == CURRENT_VALKEY && (command.contains("0x10") || command.contains("getex")));
    }

    /** {@return a notification as it is compared} Valkey says "expired" if a new expiry is in the past, not "del". */
    KeyspaceMessage comparable(KeyspaceMessage message) {
        return this == CURRENT_VALKEY
                        && message instanceof KeyspaceMessage.Published it
                        && it.text().equals("expired")
                ? new KeyspaceMessage.Published(it.channel(), "del")
                : message;
    }

    /** Starts the server, or skips the test if it is not installed. */
    public RedisServer start(Path folder) throws IOException {
        if (this == REDIS_7) {
            assumeTrue(RedisServer.isInstalled(), "needs " + RedisServer.NEEDS);
            return new RedisServer(folder);
        }
        Path installed = Path.of("../../target/programs", program);
        assumeTrue(Files.isExecutable(installed), "needs " + program + " (.ci/install-tools)");
        return new RedisServer(installed, folder);
    }
}
