package io.holdfast.redis.keyspace;

import io.holdfast.redis.keyspace.store.Databases;
import java.util.ArrayList;
import java.util.List;

/**
 * The state of a connection that a command depends on. It is sent as a prefix of the command, which a store below
 * feature level 6 refuses as an unknown command.
 *
 * @param database the selected database
 * @param client the random name of a connection that uses {@code CLIENT TRACKING}; empty for all others
 * @param tracksReads whether the keys that the command reads are reported for that connection
 */
public record RequestOptions(int database, String client, boolean tracksReads) {
    /** The options of a command without the prefix. */
    public static final RequestOptions NONE = new RequestOptions(0, "", false);

    /** Clients cannot send it. */
    private static final String PREFIX_COMMAND = "holdfast.with";

    private static final int PREFIX_WORDS = 4;

    /** {@return the command with a prefix that contains the options} */
    public List<String> addTo(List<String> command) {
        List<String> all =
                new ArrayList<>(List.of(PREFIX_COMMAND, Integer.toString(database), client, tracksReads ? "1" : "0"));
        all.addAll(command);
        return all;
    }

    static RequestOptions of(List<String> command) {
        return command.getFirst().equals(PREFIX_COMMAND)
                ? new RequestOptions(
                        Databases.parse(command.get(1)),
                        command.get(2),
                        command.get(3).equals("1"))
                : NONE;
    }

    /** {@return the command without the prefix} */
    public static List<String> removeFrom(List<String> command) {
        return command.getFirst().equals(PREFIX_COMMAND) ? command.subList(PREFIX_WORDS, command.size()) : command;
    }
}
