package io.holdfast.cli.output;

import io.holdfast.client.LockEvent;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/** Shows each event of a lock or session in one line. */
public final class EventText {
    /** As wide as a time, so that the columns stay aligned. */
    private static final String UNKNOWN_TIME = "unknown time                 ";

    private EventText() {}

    /** An event for scripts. Fields without a value are left out. */
    public static JsonObject json(LockEvent event) {
        JsonObject json = new JsonObject()
                .put("logIndex", event.logIndex())
                .put("number", event.number())
                .put("leaseTime", event.leaseTimeNanos())
                .putIfPresent("time", event.time())
                .put("event", event.kind().name())
                .putUnlessEmpty("name", event.name())
                .putUnlessEmpty(event.isSession() ? "session" : "owner", event.owner())
                .putUnlessEmpty("ownerLabel", event.ownerDescription())
                .putIfPresent("origin", event.origin().map(LockJson::origin))
                .putUnlessEmpty("token", event.token())
                .putUnlessEmpty("tokenBefore", event.tokenBefore())
                .putUnlessEmpty("ownerBefore", event.ownerBefore())
                .putUnlessEmpty("mode", event.mode())
                .putUnlessEmpty("value", event.value())
                .putUnlessEmpty("permits", event.permits());
        if (event.kind() == LockEvent.Kind.PERMITS_RELEASED) {
            json.put("permitsLeft", event.permitsLeft());
        }
        return json.putUnlessEmpty("left", event.left())
                .putUnlessEmpty("reason", event.reason())
                .putUnlessEmpty("by", event.by());
    }

    /** An event for people. */
    public static String line(LockEvent event) {
        StringBuilder line =
                new StringBuilder(event.time().map(LocalTimes::text).orElse(UNKNOWN_TIME)).append("  ");
        line.append(event.logIndex()).append("  ").append(words(event.kind().name()));
        add(line, " ", InvisibleCharacters.showName(event.name()));
        line.append("  ").append(LockText.namedParty(event.owner(), event.ownerDescription(), event.isSession()));
        add(line, ", from owner ", InvisibleCharacters.showName(event.ownerBefore()));
        add(line, ", token ", event.token());
        add(line, ", token before ", event.tokenBefore());
        add(line, ", ", event.mode().equals("EXCLUSIVE") ? "" : words(event.mode()));
        add(line, ", permits ", event.permits());
        if (event.kind() == LockEvent.Kind.PERMITS_RELEASED) {
            line.append(", permits left ").append(event.permitsLeft());
        }
        add(line, ", ", words(event.left()));
        add(line, ", value ", event.value().isEmpty() ? "" : LockText.quoted(event.value()));
        add(line, ", by ", InvisibleCharacters.escape(event.by()));
        add(line, ": ", InvisibleCharacters.escape(event.reason()));
        if (event.kind() == LockEvent.Kind.ACQUIRED || event.kind() == LockEvent.Kind.QUEUED) {
            event.origin()
                    .ifPresent(it -> line.append(", from ").append(LockText.origin(it, event.ownerDescription())));
        }
        return line.toString();
    }

    private static void add(StringBuilder line, String before, Object value) {
        if (!value.equals("") && !value.equals(0) && !value.equals(0L)) {
            line.append(before).append(value);
        }
    }

    /** {@return the name of a constant in words} */
    public static String words(String constant) {
        return constant.toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** {@return the time in the local time zone} */
    public static String time(Optional<Instant> time) {
        return time.map(LocalTimes::text).orElse("at an unknown time");
    }
}
