package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TokenConverter;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.TokenCheck;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code holdfast check}. */
@Command(
        name = "check",
        description = "Tells whether a fencing token is still valid.",
        footer = {
            "",
            "CURRENT: the lock is held with this token. STALE: it is held with another token, or the hold is from a backup. FREE: nobody holds it. The answer can be out of date when it arrives: a resource that can compare tokens should do so itself.",
            "Exit code: 0 current, 1 stale or free.",
            "",
            "Examples:",
            "  holdfast check orders/42 $HOLDFAST_TOKEN && ./write.sh"
        })
public final class CheckCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Parameters(index = "1", paramLabel = "TOKEN", converter = TokenConverter.class, description = "The fencing token.")
    private long token;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        JsonObject json = new JsonObject().put("name", name).put("token", token);
        return switch (client.check(name, token)) {
            case TokenCheck.Current it ->
                print(
                        json.put("result", "CURRENT").put("holder", LockJson.holder(it.holder())),
                        "CURRENT  " + LockText.holding(it.holder()));
            case TokenCheck.Stale it -> {
                json.put("result", "STALE").put("newestToken", it.newestToken());
                // The token of a present hold is stale only if that hold is from a backup.
                if (token == it.newestToken()) {
                    print(
                            json.put("fromBackup", true),
                            "STALE  the hold is from a backup, and the lock may have had other holders since;"
                                    + " release it, and acquire it again");
                } else {
                    print(json, "STALE  the newest token is " + it.newestToken());
                }
                yield ExitCode.NO;
            }
            case TokenCheck.Free it -> {
                print(json.put("result", "FREE"), "FREE  nobody holds it");
                yield ExitCode.NO;
            }
        };
    }
}
