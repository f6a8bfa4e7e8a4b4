package io.holdfast.cli.lock;

import io.holdfast.cli.options.HoldOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TokenCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.Conversion;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Mode;
import io.holdfast.protocol.InvisibleCharacters;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast convert}. */
@Command(
        name = "convert",
        description = "Changes a held lock from exclusive to shared or back.",
        footer = {
            "",
            "No other client can get the lock in between. The lock gets a new fencing token; the old token is invalid. A conversion to exclusive works only if no other client shares the lock.",
            "Exit code: 0 converted, 1 not held, or other clients share the lock.",
            "",
            "Examples:",
            "  holdfast convert catalogue --to shared --owner worker-7"
        })
public final class ConvertCommand extends TokenCommand {
    /** The two modes. */
    enum To {
        shared,
        exclusive
    }

    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Mixin
    private HoldOptions hold = new HoldOptions();

    @Option(names = "--to", required = true, paramLabel = "shared|exclusive", description = "The new mode.")
    private To to = To.shared;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        Mode mode = to == To.shared ? Mode.SHARED : Mode.EXCLUSIVE;
        return switch (client.holds().convert(name, hold.owner(), hold.token(), mode)) {
            case Conversion.Converted it -> print(it.grant());
            case Conversion.NotHeld no -> throw LockText.notHeld(name, no.holder());
            case Conversion.NotAlone no ->
                throw CommandFailure.no(
                        "NOT_ALONE",
                        InvisibleCharacters.showName(name) + " cannot become exclusive: " + no.holders()
                                + " clients share it");
            case Conversion.PartOfSet no ->
                throw CommandFailure.no(
                        "PART_OF_SET",
                        InvisibleCharacters.showName(name)
                                + " cannot be converted: it was acquired together with other locks");
            case Conversion.IsSemaphore no ->
                throw CommandFailure.no(
                        "OTHER_KIND",
                        InvisibleCharacters.showName(name) + " is a semaphore of " + no.capacity() + " permits");
        };
    }
}
