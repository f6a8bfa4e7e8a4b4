package io.holdfast.cli.lock;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockInfo;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** The error message for a user who wants to end a hold of a lock and did not say which hold. */
final class MissingHold {
    private static final int MAX_SHOWN = 5;

    private MissingHold() {}

    /**
     * Creates the error: who holds the lock, and for each holder the complete command to copy.
     *
     * @param verb what the command does, such as {@code release}
     * @param missing the arguments that are missing, for a holder
     */
    static CommandFailure failure(
            HoldfastClient client,
            String name,
            CommandSpec command,
            String verb,
            Function<Holder, List<String>> missing)
            throws InterruptedException {
        List<Holder> holders;
        try {
            holders = client.get(name, false).map(LockInfo::holders).orElse(List.of());
        } catch (HoldfastException e) {
            return CommandFailure.usage(
                    "owner", "say which hold to " + verb + ", with the token that 'holdfast get' shows");
        }
        String lock = InvisibleCharacters.showName(name);
        if (holders.isEmpty()) {
            return CommandFailure.usage("owner", "nobody holds " + lock + ": there is nothing to " + verb);
        }
        return CommandFailure.usage(
                "owner",
                holders.stream()
                        .limit(MAX_SHOWN)
                        .map(holder -> lock + " is locked by " + LockText.holding(holder) + ". To " + verb + " it:\n  "
                                + ShellWords.typed(command, missing.apply(holder)))
                        .collect(Collectors.joining("\n")));
    }
}
