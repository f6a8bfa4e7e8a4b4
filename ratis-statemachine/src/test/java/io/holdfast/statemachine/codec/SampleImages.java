package io.holdfast.statemachine.codec;

import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The snapshot records whose bytes the test resources contain: all kinds of records, owners, requests and answers, and
 * extreme values.
 */
final class SampleImages {
    private static final long SECOND = 1_000_000_000L;
    private static final SessionId SESSION = new SessionId(0x0123456789abcdefL, 0xfedcba9876543210L);
    private static final RequestId ID = new RequestId(0x1111222233334444L, 0x5555666677778888L);
    private static final OwnerImage BY_SESSION = new OwnerImage.OfSession(SESSION);
    private static final OwnerImage BY_ONE = new OwnerImage.OneShot(
            new LeaseOwner.OneShot("worker-7"), 11, 22 * SECOND, 10 * SECOND, "host-3 pid 411", "");
    private static final LockName NAME = new LockName("orders/42");
    private static final RequestIdentity IDENTIFIED = new RequestIdentity.Identified(ID, 12 * SECOND);
    private static final RequestIdentity NUMBERED = new RequestIdentity.Numbered(300, 297);

    /** The number of answers that the first version knew. */
    private static final int ANSWERS_OF_LEVEL_1 = 8;

    private SampleImages() {}

    static final StoreImage STORE = new StoreImage(
            1L << 34,
            17 * SECOND,
            (1L << 50) + 3,
            99,
            1,
            new StoreImage.Memory(12, -1),
            new StoreImage.Memory(4, 5),
            StoreImage.Events.NONE,
            Map.of());

    static final StoreImage STORE_OF_LEVEL_2 = new StoreImage(
            1L << 34,
            17 * SECOND,
            (1L << 50) + 3,
            99,
            2,
            new StoreImage.Memory(12, -1),
            new StoreImage.Memory(4, 5),
            new StoreImage.Events(300, 200, 16 * SECOND),
            Map.of());

    static final StoreImage STORE_OF_LEVEL_3 = new StoreImage(
            1L << 34,
            17 * SECOND,
            (1L << 50) + 3,
            99,
            3,
            new StoreImage.Memory(12, -1),
            new StoreImage.Memory(4, 5),
            new StoreImage.Events(300, 200, 16 * SECOND, 1_797_638_400_123L, 1_797_552_000_000L),
            Map.of());

    static final StoreImage STORE_WITH_LIMITS = new StoreImage(
            1L << 34,
            17 * SECOND,
            (1L << 50) + 3,
            99,
            2,
            new StoreImage.Memory(12, -1),
            new StoreImage.Memory(4, 5),
            new StoreImage.Events(300, 200, 16 * SECOND),
            Arrays.stream(Limit.values())
                    .filter(limit -> limit.featureLevel() == 2)
                    .collect(Collectors.toMap(Function.identity(), Limit::highest)));

    /** {@return the records by their key in the test resources} */
    static Map<String, Image> all() {
        Map<String, Image> images = new TreeMap<>();
        images.put(
                "session",
                new Image.OfSession(SESSION, 7, 30 * SECOND, 10 * SECOND, "host-3", 0, List.of(), "", "", ""));
        images.put(
                "session-answers",
                new Image.OfSession(SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(), "", "", ""));
        images.put(
                "lock-by-one-shot",
                new Image.OfLock(
                        NAME,
                        BY_ONE,
                        new FencingToken(65_536),
                        1,
                        0,
                        List.of(IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of(),
                        Optional.empty()));
        images.put(
                "lock-by-session-unicode",
                new Image.OfLock(
                        new LockName("注文/42 🔒"),
                        BY_SESSION,
                        new FencingToken(Long.MAX_VALUE),
                        Long.MAX_VALUE,
                        17 * SECOND,
                        List.of(NUMBERED, IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of(),
                        Optional.empty()));
        images.put(
                "waiter-by-one-shot",
                new Image.OfWaiter(
                        NAME,
                        12,
                        BY_ONE,
                        3,
                        16 * SECOND,
                        Bounds.WAIT_FOREVER,
                        List.of(IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of()));
        images.put(
                "waiter-by-session",
                new Image.OfWaiter(
                        NAME,
                        Long.MAX_VALUE,
                        BY_SESSION,
                        3,
                        16 * SECOND,
                        46 * SECOND,
                        List.of(NUMBERED, IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of()));
        images.put(
                "finished",
                new Image.OfFinished(
                        258, ID, new FinishedRequest(FinishedRequest.Answer.RELEASED, 65_536), 16 * SECOND));
        images.put("ended-closed", new Image.OfEnded(1, SESSION, EndReason.RELEASED, 0));
        images.put("ended-expired", new Image.OfEnded(Long.MAX_VALUE, SESSION, EndReason.EXPIRED, 16 * SECOND));
        images.putAll(ofLevel2());
        SampleEvents.all()
                .forEach((name, event) -> images.put(
                        "event-" + name, new Image.OfEvent(new LoggedEvent(258, 1_234, 17 * SECOND, 0, event))));
        images.put(
                "event-with-wall-time",
                new Image.OfEvent(new LoggedEvent(
                        258,
                        1_234,
                        17 * SECOND,
                        1_797_638_400_123L,
                        Objects.requireNonNull(SampleEvents.all().get("acquired")))));
        images.put("keyspace", new Image.OfKeyspace("redis", "key:\0\u00ff", "\u0080 1:a"));
        images.put("keyspace-empty", new Image.OfKeyspace("redis", "", ""));
        images.put(
                "lock-by-key",
                byKey(new OwnerImage.OfKey(
                        "redis",
                        new LeaseOwner.OneShot("redis:uuid"),
                        11,
                        22 * SECOND,
                        10 * SECOND,
                        "Redis client",
                        "")));
        images.put(
                "lock-by-key-for-ever",
                byKey(new OwnerImage.OfKey(
                        "redis", new LeaseOwner.OneShot("redis:uuid"), 11, Long.MAX_VALUE, Long.MAX_VALUE, "", "")));
        images.put(
                "session-of-principal",
                new Image.OfSession(SESSION, 7, 30 * SECOND, 10 * SECOND, "", 0, List.of(), "", "", "shop"));
        images.put(
                "waiter-of-principal",
                new Image.OfWaiter(
                        NAME,
                        12,
                        new OwnerImage.OneShot(new LeaseOwner.OneShot("worker-7"), 11, 0, 10 * SECOND, "", "shop"),
                        3,
                        0,
                        Bounds.WAIT_FOREVER,
                        List.of(IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of()));
        images.put(
                "waiter-of-transaction",
                new Image.OfWaiter(
                        NAME,
                        12,
                        new OwnerImage.OneShot(new LeaseOwner.OneShot("worker-7"), 11, 0, 10 * SECOND, "", "", -7),
                        3,
                        0,
                        Bounds.WAIT_FOREVER,
                        List.of(IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of()));
        images.put(
                "lock-by-key-of-principal",
                byKey(new OwnerImage.OfKey("redis", new LeaseOwner.OneShot("redis:u"), 11, 0, 0, "", "shop")));
        OwnerImage request = new OwnerImage.OfKey(
                "etcd", new LeaseOwner.OneShot("etcd:1"), 11, Long.MAX_VALUE, Long.MAX_VALUE, "", "");
        images.put(
                "waiter-of-keyspace",
                new Image.OfWaiter(
                        NAME, 12, request, 3, 0, Bounds.WAIT_FOREVER, List.of(), HoldTerms.SHARED, List.of()));
        images.put(
                "finished-in-keyspace",
                new Image.OfFinished(258, ID, FinishedRequest.of(FinishedRequest.Answer.EXECUTED), 16 * SECOND));
        return images;
    }

    private static Image byKey(OwnerImage key) {
        return new Image.OfLock(
                NAME, key, new FencingToken(65_536), 1, 0, List.of(), HoldTerms.PLAIN, List.of(), Optional.empty());
    }

    private static Map<String, Image> ofLevel2() {
        Map<String, Image> images = new TreeMap<>();
        images.put(
                "lock-shared",
                new Image.OfLock(
                        NAME,
                        BY_ONE,
                        new FencingToken(65_537),
                        1,
                        0,
                        List.of(IDENTIFIED),
                        HoldTerms.SHARED,
                        List.of(),
                        Optional.empty()));
        images.put(
                "waiter-shared",
                new Image.OfWaiter(
                        NAME, 12, BY_ONE, 3, 0, 46 * SECOND, List.of(IDENTIFIED), HoldTerms.SHARED, List.of()));
        images.put(
                "lock-permits",
                new Image.OfLock(
                        NAME,
                        BY_SESSION,
                        new FencingToken(65_538),
                        1,
                        0,
                        List.of(NUMBERED),
                        new HoldTerms(new HoldMode.Permits(2, 3)),
                        List.of(),
                        Optional.empty()));
        images.put(
                "session-metadata",
                new Image.OfSession(SESSION, 7, 30 * SECOND, 10 * SECOND, "", 0, List.of(), "{\"a\":\n1}", "", ""));
        images.put(
                "session-namespace",
                new Image.OfSession(SESSION, 7, 30 * SECOND, 10 * SECOND, "", 0, List.of(), "", "orders", ""));
        images.put("delay", new Image.OfDelay(NAME, 13, 20 * SECOND, 3));
        images.put(
                "waiter-for-set",
                new Image.OfWaiter(
                        NAME,
                        12,
                        BY_ONE,
                        3,
                        0,
                        46 * SECOND,
                        List.of(IDENTIFIED),
                        HoldTerms.PLAIN,
                        List.of(new RequestedLock(new LockName("orders/43"), HoldTerms.SHARED))));
        images.putAll(holdsOfLevel2());
        images.putAll(answersOfLevel2());
        return images;
    }

    private static Map<String, Image> holdsOfLevel2() {
        Map<String, Image> images = new TreeMap<>();
        images.put(
                "lock-of-set",
                new Image.OfLock(
                        NAME,
                        BY_ONE,
                        new FencingToken(65_539),
                        1,
                        0,
                        List.of(),
                        HoldTerms.PLAIN,
                        List.of(IDENTIFIED),
                        Optional.empty()));
        images.put(
                "lock-value-delay",
                new Image.OfLock(
                        NAME,
                        BY_ONE,
                        new FencingToken(65_540),
                        1,
                        0,
                        List.of(IDENTIFIED),
                        new HoldTerms(HoldMode.EXCLUSIVE, "host-3:80\n", 15 * SECOND),
                        List.of(),
                        Optional.empty()));
        images.put(
                "lock-revoked-unclaimed",
                new Image.OfLock(
                        NAME,
                        BY_ONE,
                        new FencingToken(65_541),
                        1,
                        0,
                        List.of(),
                        HoldTerms.PLAIN,
                        List.of(),
                        Optional.of(new Image.Revocation(14, 47 * SECOND, "host-3 is to be rebooted", "alice"))));
        return images;
    }

    private static Map<String, Image> answersOfLevel2() {
        Map<String, Image> images = new TreeMap<>();
        images.put(
                "session-answers-of-level-2",
                new Image.OfSession(
                        SESSION,
                        7,
                        0,
                        Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS,
                        "",
                        5,
                        answers(ANSWERS_OF_LEVEL_1, 11),
                        "",
                        "",
                        ""));
        images.put(
                "session-answers-of-semaphores",
                new Image.OfSession(
                        SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(11, 14), "", "", ""));
        images.put(
                "session-answers-of-elections",
                new Image.OfSession(
                        SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(15, 16), "", "", ""));
        images.put(
                "session-answers-of-transfers",
                new Image.OfSession(
                        SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(16, 22), "", "", ""));
        images.put(
                "session-answers-of-deadlocks",
                new Image.OfSession(
                        SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(22, 23), "", "", ""));
        images.put(
                "session-answers-of-limits",
                new Image.OfSession(
                        SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(23, 24), "", "", ""));
        images.put(
                "session-answers-of-sets",
                new Image.OfSession(
                        SESSION, 7, 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "", 5, answers(14, 15), "", "", ""));
        return images;
    }

    private static long tokenOf(FinishedRequest.Answer answer) {
        return switch (answer) {
            case WAS_RELEASED,
                    HAS_EXPIRED,
                    RELEASED,
                    WAS_CONVERTED,
                    PERMITS_RELEASED,
                    PROCLAIMED,
                    WAS_HANDED_OFF,
                    WAS_REVOKED,
                    HANDED_OFF,
                    REVOKED -> 65_536;
            case TIMED_OUT,
                    GAVE_UP,
                    HELD,
                    OWNER_BUSY,
                    NOT_HELD,
                    OTHER_MODE,
                    NOT_ALONE,
                    OTHER_KIND,
                    FEWER_PERMITS,
                    PART_OF_SET,
                    NO_SUCH_TARGET,
                    TARGET_BUSY,
                    DEADLOCK,
                    LIMIT_SET,
                    EXECUTED -> 0;
        };
    }

    private static List<Image.Answered> answers() {
        return answers(0, ANSWERS_OF_LEVEL_1);
    }

    private static List<Image.Answered> answers(int from, int to) {
        FinishedRequest.Answer[] kinds = Arrays.copyOfRange(FinishedRequest.Answer.values(), from, to);
        Image.Answered[] answers = new Image.Answered[kinds.length];
        for (int i = 0; i < kinds.length; i++) {
            answers[i] = new Image.Answered(6 + 2L * i, new FinishedRequest(kinds[i], tokenOf(kinds[i])));
        }
        return List.of(answers);
    }
}
