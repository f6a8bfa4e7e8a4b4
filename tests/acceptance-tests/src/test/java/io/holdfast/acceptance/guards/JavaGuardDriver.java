package io.holdfast.acceptance.guards;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.acceptance.guards.JavaLibrary.Session;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.RowMissingException;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.guard.WritesPerGrant;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/** Runs one program of {@link Steps} in Java. Its {@code main} is the process of {@link GuardDriver}. */
final class JavaGuardDriver {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final FencedUpdate DEBIT = FencedUpdate.of("accounts")
            .set("balance = balance - 30, state = 'PAID'")
            .where("id = ? AND balance >= 30");

    private final HoldfastClient client;
    private final JavaLibrary library;
    private final int id;
    private final Semaphore proceed = new Semaphore(0);
    private int balance;

    private static final class Failed extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private JavaGuardDriver(HoldfastClient client, JavaLibrary library, int id) {
        this.client = client;
        this.library = library;
        this.id = id;
    }

    public static void main(String[] arguments) throws Exception {
        HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of(Objects.requireNonNull(System.getenv("HOLDFAST_ENDPOINTS"))))
                .timeout(Duration.ofMinutes(1))
                .build();
        Map<String, JavaLibrary> libraries = new HashMap<>();
        Map<Integer, JavaGuardDriver> programs = new HashMap<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            JsonNode order = JSON.readTree(line);
            int id = order.path("id").asInt();
            if (!order.has("steps")) {
                Objects.requireNonNull(programs.get(id)).proceed.release();
                continue;
            }
            String name = order.path("library").asText();
            String url = order.path("url").asText();
            JavaLibrary library = libraries.get(name + url);
            if (library == null) {
                library = JavaLibrary.open(client, name, url);
                libraries.put(name + url, library);
            }
            JavaGuardDriver program = new JavaGuardDriver(client, library, id);
            programs.put(id, program);
            Thread.ofPlatform().daemon().start(() -> program.run(order.path("steps")));
        }
        Runtime.getRuntime().halt(0);
    }

    private void run(JsonNode steps) {
        try {
            library.request(session -> all(steps, session, FencingHold.unchecked(1)));
            say("ended", "", "");
        } catch (RuntimeException | LinkageError e) {
            StringWriter trace = new StringWriter();
            e.printStackTrace(new PrintWriter(trace));
            say("ended", kindOf(e), trace.toString());
        }
    }

    private static String kindOf(Throwable error) {
        return switch (error) {
            case Failed _ -> "Failed";
            case HoldfastException.LeaseLost _ -> "LockLost";
            case StaleTokenException _ -> "StaleToken";
            case RowMissingException _ -> "RowMissing";
            case IllegalStateException _, IllegalArgumentException _ -> "Refused";
            default -> "Other";
        };
    }

    private void say(String state, String error, String message) {
        System.out.println(JSON.valueToTree(Map.of("id", id, "state", state, "error", error, "message", message)));
    }

    private void all(JsonNode steps, Session session, FencingHold hold) {
        try {
            for (JsonNode step : steps) {
                one(step, session, hold);
            }
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new RuntimeException(e);
        }
    }

    private void one(JsonNode step, Session session, FencingHold hold) throws Exception {
        JsonNode first = step.path(1);
        JsonNode second = step.path(2);
        JsonNode body = step.path(3);
        int account = first.asInt();
        Consumer<Session> inside = inner -> all(body, inner, hold);
        switch (step.path(0).asText()) {
            case "transaction" ->
                library.locked(first.valueStream().map(JsonNode::asText).toList(), second.asInt(), inside);
            case "under" -> library.under(hold, first.asText(), inside);
            case "own" -> library.own(inside);
            case "lock" -> {
                LockRequest request = LockRequest.of(first.asText())
                        .withTtl(Duration.ofMinutes(10))
                        .withMaxWait(LockRequest.FOREVER);
                try (HeldLock lock = client.locks().hold(second.asBoolean() ? request.shared() : request)) {
                    all(body, session, lock);
                }
            }
            case "token" -> all(body, session, FencingHold.unchecked(first.asLong()));
            case "ignore" -> {
                try {
                    inside.accept(session);
                } catch (RuntimeException _) {
                    // as a careless program does
                }
            }
            case "release" -> ((HeldLock) hold).close();
            case "read" -> balance = session.read(account);
            case "write" -> session.write(account, balance - 30);
            case "pay" -> session.pay(account);
            case "claim" -> balance = session.claim(hold, account);
            case "update" -> session.update(hold, account, balance - 30);
            case "overwrite" -> {
                FencedUpdate debit = DEBIT.allowing(second.asBoolean() ? WritesPerGrant.ONE : WritesPerGrant.MANY);
                session.withConnection(connection -> debit.overwrite(connection, hold, account));
            }
            case "sql" -> session.execute(first.asText());
            case "pause" -> {
                say("paused", "", "");
                proceed.acquire();
            }
            case "fail" -> throw new Failed();
            default -> throw new AssertionError(step);
        }
    }
}
