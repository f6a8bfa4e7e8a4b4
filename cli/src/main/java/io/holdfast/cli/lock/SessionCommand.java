package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.SessionDetails;
import io.holdfast.client.SessionInfo;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast session}. */
@Command(
        name = "session",
        description = "Opens, shows and closes sessions: one lease for many locks.",
        subcommands = {
            SessionCommand.Open.class,
            SessionCommand.Show.class,
            SessionCommand.ListAll.class,
            SessionCommand.Close.class
        },
        footer = {
            "",
            "'holdfast renew --session ID' renews a session. When it ends, its locks are released.",
            "",
            "Examples:",
            "  ID=$(holdfast session open --ttl 30s)",
            "  holdfast acquire orders/42 --session $ID",
            "  holdfast session close $ID"
        })
public final class SessionCommand {
    /** {@code holdfast session open}. */
    @Command(
            name = "open",
            description = "Opens a session and prints its ID.",
            footer = {
                "",
                "Keep the ID secret: it is enough to release the locks of the session.",
                "",
                "Examples:",
                "  holdfast session open --ttl 30s -o json"
            })
    static final class Open extends ClientCommand {
        @Mixin
        private LeaseOptions lease = new LeaseOptions();

        @Option(
                names = "--metadata",
                paramLabel = "TEXT",
                defaultValue = "",
                description = "A description, up to 1024 bytes; 'session show' shows it.")
        private String metadata = "";

        @Option(
                names = "--namespace",
                paramLabel = "NAME",
                defaultValue = "",
                description = "The namespace whose session limit applies to it.")
        private String namespace = "";

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            SessionInfo session = client.sessions().open(lease.ttl(), lease.label(), metadata, namespace);
            return print(LockJson.session(session), session.id());
        }
    }

    /** {@code holdfast session show}. */
    @Command(
            name = "show",
            description = "Shows a session, its locks and what it waits for.",
            footer = {
                "",
                "Exit code: 0 shown, 1 it does not exist or has expired.",
                "",
                "Examples:",
                "  holdfast session show 0123456789abcdef0123456789abcdef"
            })
    static final class Show extends ClientCommand {
        @Parameters(index = "0", paramLabel = "ID", description = "The session: 32 hexadecimal digits.")
        private String id = "";

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            SessionDetails details = client.sessions().get(id).orElseThrow(() -> CommandFailure.noSuchSession(id));
            List<JsonObject> held = details.holds().stream()
                    .map(it -> new JsonObject().put("name", it.name()).putAll(LockJson.holder(it)))
                    .toList();
            return print(
                    LockJson.session(details.session()).put("held", held).put("waitedFor", details.waits()),
                    text(details));
        }

        private static String text(SessionDetails details) {
            SessionInfo session = details.session();
            StringBuilder text = new StringBuilder("session " + session.id() + "\n  handle     " + session.handle()
                    + "\n  label      " + session.ownerDescription()
                    + "\n  remaining  " + Durations.text(session.remaining()) + " of " + Durations.text(session.ttl())
                    + "\n  holds      " + session.holds()
                    + "\n  waits for  " + session.waits()
                    + (session.namespace().isEmpty() ? "" : "\n  namespace  " + session.namespace())
                    + (session.metadata().isEmpty() ? "" : "\n  metadata   " + session.metadata()));
            for (Holder hold : details.holds()) {
                text.append("\n  holds ")
                        .append(InvisibleCharacters.showName(hold.name()))
                        .append(", ");
                text.append(LockText.mode(hold.terms().mode())).append(" (token ");
                text.append(hold.token()).append(')');
            }
            details.waits().forEach(name -> text.append("\n  waits for ").append(name));
            return text.toString();
        }
    }

    /** {@code holdfast session list}. */
    @Command(
            name = "list",
            description = "Lists all sessions, except those of ZooKeeper and etcd clients.",
            footer = {"", "Examples:", "  holdfast session list"})
    static final class ListAll extends ClientCommand {
        private static final List<String> HEADS =
                List.of("SESSION", "HANDLE", "TTL", "REMAINING", "HOLDS", "WAITS", "LABEL");

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            List<SessionInfo> sessions = client.sessions().list();
            if (isJson()) {
                sessions.forEach(it -> Printer.result(LockJson.session(it).toString()));
            } else if (sessions.isEmpty()) {
                Printer.note("there are no sessions; ZooKeeper sessions and etcd leases are in 'holdfast clients'");
            } else {
                Printer.result(
                        TextTable.of(HEADS, sessions.stream().map(ListAll::row).toList()));
            }
            return ExitCode.YES;
        }

        private static List<String> row(SessionInfo session) {
            return List.of(
                    session.id(),
                    session.handle(),
                    Durations.text(session.ttl()),
                    Durations.text(session.remaining()),
                    Integer.toString(session.holds()),
                    Integer.toString(session.waits()),
                    session.ownerDescription());
        }
    }

    /** {@code holdfast session close}. */
    @Command(
            name = "close",
            description = "Closes a session: releases its locks, ends its waits.",
            footer = {"", "Examples:", "  holdfast session close 0123456789abcdef0123456789abcdef"})
    static final class Close extends ClientCommand {
        @Parameters(index = "0", paramLabel = "ID", description = "The session: 32 hexadecimal digits.")
        private String id = "";

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            client.sessions().close(id);
            return print(new JsonObject().put("session", id).put("closed", true), "session " + id + " closed");
        }
    }
}
