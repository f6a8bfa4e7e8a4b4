package io.holdfast.server.api.convert;

import com.google.protobuf.ByteString;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.Names;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.Owner;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Terms;
import io.holdfast.v1.Want;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks the fields of one request and collects everything that is wrong with it. */
public final class RequestValidator {
    /** Longest wait with an end: 365 days, in ms. */
    public static final long MAX_WAIT_MILLIS = 365L * 24 * 3_600 * 1_000;

    private static final long MAX_BLOCK_MILLIS = 24 * 3_600_000;

    /** More would not fit into the trailers of a response. */
    private static final int MAX_VIOLATIONS = 8;

    private static final int MAX_SHOWN_CHARS = 64;
    private static final int ID_BYTES = 16;
    private static final String ID_LIMIT = ID_BYTES + " random bytes";

    private final List<Violation> violations = new ArrayList<>();

    /** Throws an {@link ApiException} if anything was wrong. */
    public void done() {
        if (!violations.isEmpty()) {
            throw ApiException.invalid(violations);
        }
    }

    /** Adds a violation that {@link Bounds} found, with the name that the field has in this request. */
    public void bound(String field, Optional<Violation> found) {
        bound("", field, found);
    }

    private void bound(String prefix, String field, Optional<Violation> found) {
        if (found.isPresent()) {
            require(false, prefix + field, found.get().value(), found.get().limit());
        }
    }

    public void require(boolean isValid, String field, String value, String limit) {
        if (!isValid && violations.size() < MAX_VIOLATIONS) {
            violations.add(new Violation(field, value, limit));
        }
    }

    public void inRange(String field, long value, long min, long max, String unit) {
        if (value < min || value > max) {
            require(false, field, value + unit, min + " to " + max + unit);
        }
    }

    /** Checks a number. Most requests are valid, so the text is only created for a violation. */
    private void require(boolean isValid, String field, long value, String unit, String limit) {
        if (!isValid) {
            require(false, field, value + unit, limit);
        }
    }

    public void id(String field, ByteString id) {
        boolean isZero = true;
        for (int i = 0; i < id.size() && isZero; i++) {
            isZero = id.byteAt(i) == 0;
        }
        if (id.size() != ID_BYTES || isZero) {
            require(false, field, id.isEmpty() ? "missing" : id.size() + (isZero ? " zero bytes" : " bytes"), ID_LIMIT);
        }
    }

    public void nodeId(String field, String id) {
        require(Names.isName(id), field, shown(id), Names.LIMIT);
    }

    public void hostPort(String field, String address) {
        require(HostPort.parse(address).isPresent(), field, shown(address), HostPort.LIMIT);
    }

    private static String shown(String text) {
        String cut = text.length() <= MAX_SHOWN_CHARS ? text : text.substring(0, MAX_SHOWN_CHARS) + "…";
        return text.isEmpty() ? "empty" : "\"" + cut.replaceAll("\\p{C}", "?") + "\"";
    }

    public void owner(String field, Owner owner) {
        switch (owner.getKindCase()) {
            case ID -> bound(field, ".id", Bounds.owner(owner.getId()));
            case SESSION_ID -> id(field + ".session_id", owner.getSessionId());
            case KIND_NOT_SET -> require(false, field, "missing", "an id or a session_id");
        }
    }

    void tag(RequestTag tag, Owner owner) {
        switch (tag.getKindCase()) {
            case ID -> {
                id("tag.id", tag.getId());
                issuedAt("tag.issued_at", tag.getIssuedAt());
                require(tag.getSeenUpTo() == 0, "tag.seen_up_to", tag.getSeenUpTo(), "", "0 with an id");
            }
            case NUMBER -> number(tag, owner);
            case KIND_NOT_SET ->
                require(false, "tag", "missing", "an id of " + ID_LIMIT + ", or the number of a session's request");
        }
    }

    /** Checks the tag of a request that no session makes. */
    void idTag(RequestTag tag) {
        if (tag.hasNumber()) {
            require(false, "tag.number", tag.getNumber() + "", "an id instead: no session makes this request");
        } else {
            tag(tag, Owner.getDefaultInstance());
        }
    }

    private void number(RequestTag tag, Owner owner) {
        long number = tag.getNumber();
        if (!owner.hasSessionId()) {
            require(false, "tag.number", number + "", "an id instead: only a session numbers its requests");
            return;
        }
        require(number >= 1, "tag.number", number, "", "1 to " + Long.MAX_VALUE);
        long seen = tag.getSeenUpTo();
        require(seen >= 0 && seen < Math.max(1, number), "tag.seen_up_to", seen, "", "0 or more, and below number");
        require(tag.getIssuedAt() == 0, "tag.issued_at", tag.getIssuedAt(), " ns", "0 with a number");
    }

    void issuedAt(String field, long leaseTime) {
        require(leaseTime >= 0, field, leaseTime, " ns", "0 or a lease time");
    }

    /** Checks the fields that an acquire of one lock and of several locks have in common. */
    void acquire(Owner owner, RequestTag tag, long ttlMillis, long waitMillis, String label, long blockMillis) {
        tag(tag, owner);
        ttl(owner, ttlMillis);
        require(
                waitMillis >= -1 && waitMillis <= MAX_WAIT_MILLIS,
                "wait_ms",
                waitMillis,
                " ms",
                "0 (do not wait), −1 (wait for ever), or up to " + MAX_WAIT_MILLIS + " ms (365 days)");
        bound("owner_label", Bounds.label(label));
        inRange("block_ms", blockMillis, 0, MAX_BLOCK_MILLIS, " ms");
    }

    /** Checks the TTL of an owner's lease. A session has its own TTL, so the request must not contain one. */
    void ttl(Owner owner, long millis) {
        if (owner.hasSessionId()) {
            require(millis == 0, "ttl_ms", millis, " ms", "0 with a session, which has its own");
        } else {
            bound("ttl_ms", Bounds.ttlMillis(millis));
        }
    }

    void terms(String prefix, Terms terms) {
        switch (terms.getMode()) {
            case SEMAPHORE ->
                Bounds.permits(terms.getPermits(), terms.getCapacity())
                        .ifPresent(it -> require(false, prefix + it.field(), it.value(), it.limit()));
            case MODE_UNSPECIFIED, EXCLUSIVE, SHARED -> {
                if (terms.getPermits() != 0 || terms.getCapacity() != 0) {
                    String limit = "0 unless the mode is SEMAPHORE";
                    require(terms.getPermits() == 0, prefix + "permits", terms.getPermits(), "", limit);
                    require(terms.getCapacity() == 0, prefix + "capacity", terms.getCapacity(), "", limit);
                }
            }
            case UNRECOGNIZED ->
                require(false, prefix + "mode", terms.getModeValue() + "", "EXCLUSIVE, SHARED or SEMAPHORE");
        }
        bound(prefix, "value", Bounds.value(terms.getValue()));
        bound(prefix, "lock_delay_ms", Bounds.lockDelayMillis(terms.getLockDelayMs()));
    }

    void wants(List<Want> wants) {
        inRange("wants", wants.size(), 2, Bounds.MAX_SET, " locks");
        Set<String> seen = new HashSet<>();
        for (int i = 0; i < Math.min(wants.size(), Bounds.MAX_SET); i++) {
            uniqueName("wants[" + i + "].name", wants.get(i).getName(), seen);
            terms("wants[" + i + "].terms.", wants.get(i).getTerms());
        }
    }

    void names(List<String> names) {
        inRange("names", names.size(), 1, Bounds.MAX_SET, " locks");
        Set<String> seen = new HashSet<>();
        for (int i = 0; i < Math.min(names.size(), Bounds.MAX_SET); i++) {
            uniqueName("names[" + i + "]", names.get(i), seen);
        }
    }

    private void uniqueName(String field, String name, Set<String> seen) {
        bound(field, Bounds.name(name));
        if (!seen.add(name)) {
            require(false, field, shown(name) + " again", "a lock that the request does not name before");
        }
    }

    void optionalToken(String field, long token) {
        if (token != 0) {
            bound(field, Bounds.token(token));
        }
    }

    public void optionalName(String field, String name) {
        if (!name.isEmpty()) {
            bound(field, Bounds.name(name));
        }
    }
}
