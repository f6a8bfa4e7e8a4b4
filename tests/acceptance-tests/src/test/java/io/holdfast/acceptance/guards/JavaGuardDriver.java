package io.holdfast.acceptance.guards;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.RenewalTerms;
import io.holdfast.guard.Commit;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.PostgresFence;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.guard.WritesPerGrant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The Java application of the guard tests. It reads programs as lines of JSON, and runs each in a thread. */
final class JavaGuardDriver {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final FencedUpdate SET_BALANCE =
            FencedUpdate.of("accounts").set("balance = ?").where("id = ?");

    private final PrintStream answers;
    private final HoldfastClient client = HoldfastClient.builder()
            .endpoints(List.of(System.getenv("HOLDFAST_ENDPOINTS").split(",", -1)))
            .timeout(Duration.ofSeconds(60))
            .build();
    private final Map<List<String>, SqlLibrary> libraries = new ConcurrentHashMap<>();
    private final Map<Integer, Program> programs = new ConcurrentHashMap<>();

    /** The application's own error. */
    private static final class Failed extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private JavaGuardDriver(PrintStream answers) {
        this.answers = answers;
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream answers = System.out;
        System.setOut(System.err); // for the log
        JavaGuardDriver driver = new JavaGuardDriver(answers);
        driver.reportWarnings();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            driver.receive(JSON.readTree(line));
        }
    }

    private void reportWarnings() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                answers.println(JSON.createObjectNode().put("warning", event.getFormattedMessage()));
            }
        };
        appender.start();
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
        Logger logger = (Logger) LoggerFactory.getLogger("io.holdfast");
        logger.setLevel(Level.WARN);
        logger.addAppender(appender);
    }

    private void receive(JsonNode message) {
        if (message.has("continue")) {
            Objects.requireNonNull(programs.get(message.get("continue").asInt()))
                    .proceed
                    .release();
            return;
        }
        Program program = new Program(message.get("id").asInt());
        programs.put(program.id, program);
        Thread.ofPlatform().daemon().start(() -> program.runAndReport(message));
    }

    /** One program, with the balances that it has read. For one thread. */
    private final class Program {
        final int id;
        final Semaphore proceed = new Semaphore(0);
        private final Map<Integer, Long> balances = new HashMap<>();
        private final ArrayNode tokens = JSON.createArrayNode();

        Program(int id) {
            this.id = id;
        }

        private ObjectNode state(String name) {
            return JSON.createObjectNode().put("id", id).put("state", name);
        }

        void runAndReport(JsonNode message) {
            ObjectNode end = state("ended")
                    .put("error", "")
                    .put("message", "")
                    .put("token", "")
                    .put("newest", "");
            try {
                SqlLibrary library = libraries.computeIfAbsent(
                        List.of(
                                message.get("library").asText(),
                                message.get("url").asText()),
                        key -> SqlLibrary.open(key.get(0), key.get(1)));
                runAll(message.get("steps"), library, null);
            } catch (RuntimeException | LinkageError e) {
                describe(e, end);
            }
            programs.remove(id);
            answers.println(end.set("tokens", tokens).toString());
        }

        private void runAll(JsonNode steps, SqlLibrary library, @Nullable FencingHold hold) {
            steps.forEach(step -> run(step, library, hold));
        }

        private void run(JsonNode step, SqlLibrary library, @Nullable FencingHold hold) {
            JsonNode body = step.get(step.size() - 1);
            switch (step.get(0).asText()) {
                case "lock" -> {
                    try (HeldLock lock =
                            lock(step.get(1), Duration.ofMillis(step.get(2).asLong()))) {
                        runAll(body, library, lock);
                    }
                }
                case "lock-until" -> {
                    try (HeldLock lock = lockUntilEnd(step)) {
                        runAll(body, library, lock);
                    }
                }
                case "together" -> runAll(body, library, hold);
                case "check" -> Objects.requireNonNull(hold).check();
                case "report-token" ->
                    tokens.add(Long.toString(Objects.requireNonNull(hold).token()));
                case "fenced-commit" ->
                    library.withConnection(connection -> PostgresFence.runInTransaction(
                            connection,
                            step.get(1).asText(),
                            Objects.requireNonNull(hold),
                            step.get(2).asBoolean() ? Commit.BY_GUARD : Commit.BY_CALLER,
                            same -> runAll(body, SqlLibrary.within(same), hold)));
                case "token" ->
                    runAll(
                            body,
                            library,
                            FencingHold.unchecked(Long.parseLong(step.get(1).asText())));
                case "release" -> ((HeldLock) Objects.requireNonNull(hold)).close();
                case "transaction" -> library.inTransaction(inside -> runAll(body, inside, hold));
                case "fenced" ->
                    library.withConnection(connection -> {
                        String resource = step.get(1).asText();
                        PostgresFence.Work<RuntimeException> work = same -> runAll(body, SqlLibrary.within(same), hold);
                        if (connection.getAutoCommit() || library instanceof SqlLibrary.Spring) {
                            PostgresFence.runInTransaction(connection, resource, Objects.requireNonNull(hold), work);
                        } else {
                            PostgresFence.runInTransaction(
                                    connection, resource, Objects.requireNonNull(hold), Commit.BY_CALLER, work);
                        }
                    });
                case "sql" -> execute(library, step.get(1).asText());
                case "read" -> read(library, step.get(1).asInt());
                case "store" ->
                    execute(
                            library,
                            "UPDATE accounts SET balance = " + newBalance(step) + " WHERE id = " + step.get(1));
                case "try" -> {
                    try {
                        runAll(body, library, hold);
                    } catch (RuntimeException expected) {
                        // The program asks for this.
                    }
                }
                case "fail" -> throw new Failed();
                case "pause" -> {
                    answers.println(state("paused"));
                    proceed.acquireUninterruptibly();
                }
                default -> update(step, library, Objects.requireNonNull(hold));
            }
        }

        private void update(JsonNode step, SqlLibrary library, FencingHold hold) {
            library.withConnection(connection -> (switch (step.get(0).asText()) {
                        case "claim" ->
                            SET_BALANCE.claim(connection, hold, step.get(1).asInt());
                        case "write" ->
                            SET_BALANCE.execute(
                                    connection,
                                    hold,
                                    newBalance(step),
                                    step.get(1).asInt());
                        case "add" ->
                            FencedUpdate.of("accounts")
                                    .set("balance = balance + ?")
                                    .where(step.get(1).asText() + " = ?")
                                    .allowing(step.get(4).asBoolean() ? WritesPerGrant.ONE : WritesPerGrant.MANY)
                                    .execute(
                                            connection,
                                            hold,
                                            step.get(3).asLong(),
                                            step.get(2).asInt());
                        default -> throw new UnsupportedOperationException("unknown step " + step);
                    })
                    .orElseThrow());
        }

        private long newBalance(JsonNode step) {
            return Objects.requireNonNull(balances.get(step.get(1).asInt()))
                    + step.get(2).asLong();
        }

        private void read(SqlLibrary library, int account) {
            library.withConnection(connection -> {
                try (Statement statement = connection.createStatement();
                        ResultSet rows = statement.executeQuery("SELECT balance FROM accounts WHERE id = " + account)) {
                    rows.next();
                    balances.put(account, rows.getLong(1));
                }
            });
        }
    }

    private static void execute(SqlLibrary library, String sql) {
        library.withConnection(connection -> {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
            }
        });
    }

    private HeldLock lock(JsonNode names, Duration ttl) {
        String[] all = names.valueStream().map(JsonNode::asText).toArray(String[]::new);
        try {
            return all.length == 1
                    ? client.locks().hold(LockRequest.of(all[0]).withTtl(ttl).withMaxWait(LockRequest.FOREVER))
                    : client.locks()
                            .holdAll(
                                    LockSetRequest.of(all).withTtl(ttl).withMaxWait(LockRequest.FOREVER),
                                    RenewalTerms.PLAIN,
                                    (grant, reason) -> {});
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private HeldLock lockUntilEnd(JsonNode step) {
        String[] all = step.get(1).valueStream().map(JsonNode::asText).toArray(String[]::new);
        Duration ttl = Duration.ofMillis(step.get(2).asLong());
        Duration maxHold = Duration.ofMillis(step.get(3).asLong());
        RenewalTerms terms = maxHold.isZero() ? RenewalTerms.PLAIN : RenewalTerms.PLAIN.withMaxHold(maxHold);
        return all.length == 1
                ? client.locks()
                        .holdForTransaction(LockRequest.of(all[0]).withTtl(ttl).withMaxWait(LockRequest.FOREVER), terms)
                : client.locks()
                        .holdForTransaction(
                                LockSetRequest.of(all).withTtl(ttl).withMaxWait(LockRequest.FOREVER), terms);
    }

    private static void describe(Throwable error, ObjectNode end) {
        end.put(
                "error",
                switch (error) {
                    case HoldfastException.LeaseLost lost -> "LockLost";
                    // The loss has ended the connection, and the end of the block has reported it.
                    case Throwable it
                    when Stream.of(it.getSuppressed()).anyMatch(HoldfastException.LeaseLost.class::isInstance) ->
                        "LockLost";
                    case HoldfastException.NotAcquired refused -> "NotAcquired";
                    case StaleTokenException stale -> "StaleToken";
                    case NoSuchElementException missing -> "RowMissing";
                    case Failed failed -> "Failed";
                    case IllegalArgumentException invalid when isFromHoldfast(invalid) -> "InvalidArgument";
                    case IllegalStateException wrongUse when isFromHoldfast(wrongUse) -> "UsageError";
                    default -> "Other";
                });
        end.put(
                "message",
                Stream.iterate(error, Objects::nonNull, Throwable::getCause)
                        .map(Throwable::toString)
                        .collect(Collectors.joining("; caused by ")));
        if (error instanceof StaleTokenException stale) {
            end.put("token", Long.toString(stale.token()));
            stale.newest().ifPresent(newest -> end.put("newest", Long.toString(newest)));
        }
    }

    private static boolean isFromHoldfast(Throwable error) {
        return error.getStackTrace()[0].getClassName().matches("io.holdfast.(guard|client).*");
    }
}
