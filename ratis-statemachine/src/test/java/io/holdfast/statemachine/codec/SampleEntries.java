package io.holdfast.statemachine.codec;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The entries whose bytes the test resources contain: all kinds of commands, owners and requests, and extreme values.
 */
final class SampleEntries {
    private static final long SECOND = 1_000_000_000L;
    private static final SessionId SESSION = new SessionId(0x0123456789abcdefL, 0xfedcba9876543210L);
    private static final LeaseOwner OWNER = new LeaseOwner.OneShot("worker-7");
    private static final LockName NAME = new LockName("orders/42");
    private static final RequestIdentity IDENTIFIED =
            new RequestIdentity.Identified(new RequestId(0x1111222233334444L, 0x5555666677778888L), 12 * SECOND);
    private static final RequestIdentity NUMBERED = new RequestIdentity.Numbered(300, 297);

    private SampleEntries() {}

    /** {@return the entries by their key in the test resources} */
    static Map<String, Entry> all() {
        Map<String, Entry> entries = new TreeMap<>();
        entries.put("tick", new Entry(0x0a0b0c0d0e0f1011L, 17 * SECOND, List.of()));
        entries.put("first-tick", new Entry(0, 0, List.of()));
        commands().forEach((name, command) -> entries.put(name, new Entry(-2, 17 * SECOND, List.of(command))));
        entries.put(
                "several",
                new Entry(Long.MAX_VALUE, Long.MAX_VALUE, List.copyOf(commands().values())));
        commandsOfFormat2()
                .forEach((name, command) -> entries.put("2-" + name, new Entry(-2, 17 * SECOND, List.of(command))));
        entries.put("2-mixed", new Entry(7, 17 * SECOND, List.of(new Command.CloseSession(SESSION), raise(2))));
        entries.put("3-raise-to-3", new Entry(-2, 17 * SECOND, List.of(raise(3))));
        entries.put("3-tick", new Entry(0x0a0b0c0d0e0f1011L, 17 * SECOND, 1_797_638_400_123L, List.of()));
        entries.put("3-close", new Entry(-2, 0, Long.MAX_VALUE, List.of(new Command.CloseSession(SESSION))));
        Command onKeyspace = new Command.OnKeyspace("redis", new Bytes("3:get1:\0\u00ff"));
        entries.put("4-on-keyspace", new Entry(-2, 17 * SECOND, 1_797_638_400_123L, List.of(onKeyspace)));
        entries.put("4-raise-to-4", new Entry(-2, 17 * SECOND, List.of(raise(4))));
        commandsWithPrincipal()
                .forEach((name, command) -> entries.put("4-" + name, new Entry(-2, 17 * SECOND, List.of(command))));
        entries.put("5-raise-to-5", new Entry(-2, 17 * SECOND, List.of(new Command.RaiseFeatureLevel(5, 928))));
        setLimits(5).forEach((name, command) -> entries.put("5-" + name, new Entry(-2, 17 * SECOND, List.of(command))));
        Command repeatable = new Command.OnKeyspace(
                "redis", new Bytes("4:ping"), Optional.of((RequestIdentity.Identified) IDENTIFIED), true);
        entries.put("6-on-keyspace-with-id", new Entry(-2, 17 * SECOND, List.of(repeatable)));
        Command sent =
                new Command.FromPrincipal("shop", new Command.Release(OWNER, NAME, IDENTIFIED, Optional.empty()));
        entries.put("9-from-principal", new Entry(-2, 17 * SECOND, List.of(sent)));
        List<RequestedLock> locks = List.of(
                new RequestedLock(NAME, HoldTerms.PLAIN),
                new RequestedLock(new LockName("orders/43"), HoldTerms.PLAIN));
        Command one = new Command.Acquire(OWNER, NAME, IDENTIFIED, 10 * SECOND, 0, "", HoldTerms.PLAIN, false, "", -7);
        Command all = new Command.AcquireAll(OWNER, locks, IDENTIFIED, 10 * SECOND, 0, "", false, "", 7);
        entries.put("12-acquire-in-transaction", new Entry(-2, 17 * SECOND, List.of(one)));
        entries.put("12-acquire-all-in-transaction", new Entry(-2, 17 * SECOND, List.of(all)));
        Optional<JobTerms> job = Optional.of(new JobTerms("cron@web", 86_400_000));
        Command run =
                new Command.Acquire(OWNER, NAME, IDENTIFIED, 10 * SECOND, 0, "", HoldTerms.PLAIN, false, "", 0, job);
        entries.put("13-acquire-for-job", new Entry(-2, 17 * SECOND, List.of(run)));
        JobTerms.Period period = new JobTerms.Period("0 2 * * *", "UTC", 1, 3, 2, 4, 5, true, "m");
        Optional<JobTerms> scheduled =
                Optional.of(new JobTerms("cron@web", 0, Optional.of(new LockName("report")), 6, Optional.of(period)));
        Command start = new Command.Acquire(
                OWNER, NAME, IDENTIFIED, 10 * SECOND, 0, "", HoldTerms.PLAIN, false, "", 0, scheduled);
        entries.put("14-acquire-for-scheduled-job", new Entry(-2, 17 * SECOND, List.of(start)));
        return entries;
    }

    private static Map<String, Command> commandsWithPrincipal() {
        Map<String, Command> commands = new TreeMap<>(setLimits(4));
        List<RequestedLock> locks = List.of(
                new RequestedLock(NAME, HoldTerms.PLAIN),
                new RequestedLock(new LockName("orders/43"), HoldTerms.PLAIN));
        commands.put("open-session-by-principal", new Command.OpenSession(SESSION, 0, 10 * SECOND, "", "", "", "shop"));
        commands.put(
                "acquire-by-principal",
                new Command.Acquire(OWNER, NAME, IDENTIFIED, 10 * SECOND, 0, "", HoldTerms.PLAIN, false, "shop"));
        commands.put(
                "acquire-all-by-principal",
                new Command.AcquireAll(OWNER, locks, IDENTIFIED, 10 * SECOND, 0, "", false, "shop"));
        return commands;
    }

    private static Map<String, Command> commandsOfFormat2() {
        Map<String, Command> commands = new TreeMap<>();
        commands.put("raise-to-1", raise(1));
        commands.put("open-session-namespace", new Command.OpenSession(SESSION, 0, 10 * SECOND, "", "", "orders", ""));
        commands.put("raise-to-2", raise(2));
        commands.put(
                "acquire-shared",
                new Command.Acquire(OWNER, NAME, IDENTIFIED, 10 * SECOND, 0, "", HoldTerms.SHARED, false, ""));
        commands.put(
                "acquire-permits",
                new Command.Acquire(
                        new LeaseOwner.OfSession(SESSION),
                        NAME,
                        NUMBERED,
                        0,
                        30 * SECOND,
                        "",
                        new HoldTerms(new HoldMode.Permits(2, Bounds.MAX_CAPACITY)),
                        false,
                        ""));
        List<LockName> names = List.of(NAME, new LockName("orders/43"));
        commands.put(
                "acquire-all",
                new Command.AcquireAll(
                        OWNER,
                        List.of(
                                new RequestedLock(NAME, HoldTerms.SHARED),
                                new RequestedLock(new LockName("orders/43"), HoldTerms.PLAIN)),
                        IDENTIFIED,
                        10 * SECOND,
                        Bounds.WAIT_FOREVER,
                        "host-3",
                        false,
                        ""));
        commands.put(
                "acquire-value-delay",
                new Command.Acquire(
                        OWNER,
                        NAME,
                        IDENTIFIED,
                        10 * SECOND,
                        0,
                        "",
                        new HoldTerms(HoldMode.EXCLUSIVE, "host-3:80\n", 15 * SECOND),
                        false,
                        ""));
        commands.put("proclaim", new Command.Proclaim(OWNER, NAME, IDENTIFIED, Optional.empty(), "host-4:80"));
        commands.put("give-up-all", new Command.GiveUpAll(new LeaseOwner.OfSession(SESSION), names, NUMBERED));
        commands.put(
                "release-all",
                new Command.ReleaseAll(OWNER, names, IDENTIFIED, Optional.of(new FencingToken(1234 * 65_536L))));
        commands.put("release-permits", new Command.Release(OWNER, NAME, IDENTIFIED, Optional.empty(), 3));
        commands.put(
                "convert-to-shared", new Command.Convert(OWNER, NAME, IDENTIFIED, Optional.empty(), HoldMode.SHARED));
        commands.put(
                "convert-to-exclusive",
                new Command.Convert(
                        new LeaseOwner.OfSession(SESSION),
                        NAME,
                        NUMBERED,
                        Optional.of(new FencingToken(1234 * 65_536L)),
                        HoldMode.EXCLUSIVE));
        commands.putAll(transfers());
        commands.putAll(limitsAndSessions());
        commands.putAll(allowingDeadlock());
        return commands;
    }

    private static Map<String, Command> allowingDeadlock() {
        LeaseOwner owner = new LeaseOwner.OfSession(SESSION);
        List<RequestedLock> wants = List.of(
                new RequestedLock(NAME, HoldTerms.PLAIN),
                new RequestedLock(new LockName("orders/43"), HoldTerms.SHARED));
        return Map.of(
                "acquire-allowing-deadlock",
                new Command.Acquire(owner, NAME, NUMBERED, 0, 30 * SECOND, "", HoldTerms.PLAIN, true, ""),
                "acquire-all-allowing-deadlock",
                new Command.AcquireAll(owner, wants, NUMBERED, 0, 30 * SECOND, "", true, ""));
    }

    private static Map<String, Command> limitsAndSessions() {
        Map<String, Command> commands = new TreeMap<>();
        commands.put(
                "open-session-metadata", new Command.OpenSession(SESSION, 0, 10 * SECOND, "", "{\"a\":\n1}", "", ""));
        commands.putAll(setLimits(2));
        return commands;
    }

    private static Map<String, Command> setLimits(int featureLevel) {
        Map<String, Command> commands = new TreeMap<>();
        RequestIdentity.Identified by = new RequestIdentity.Identified(new RequestId(1, 2), 12 * SECOND);
        for (Limit limit : Limit.values()) {
            if (limit.featureLevel() == featureLevel) {
                commands.put("set-limit-" + limit.name(), new Command.SetLimit(limit, limit.highest(), by));
            }
        }
        return commands;
    }

    private static Map<String, Command> transfers() {
        Map<String, Command> commands = new TreeMap<>();
        commands.put(
                "hand-off",
                new Command.HandOff(
                        OWNER,
                        NAME,
                        IDENTIFIED,
                        Optional.of(new FencingToken(1234 * 65_536L)),
                        new LeaseOwner.OneShot("worker-8"),
                        10 * SECOND,
                        "host-4"));
        commands.put(
                "hand-off-to-session",
                new Command.HandOff(
                        new LeaseOwner.OfSession(SESSION),
                        NAME,
                        NUMBERED,
                        Optional.empty(),
                        new LeaseOwner.OfSession(new SessionId(1, 2)),
                        0,
                        ""));
        commands.put(
                "revoke",
                new Command.Revoke(
                        NAME,
                        new FencingToken(1234 * 65_536L),
                        new RequestIdentity.Identified(new RequestId(1, 2), 12 * SECOND),
                        30 * SECOND,
                        "host-3 is to be rebooted",
                        "alice"));
        return commands;
    }

    private static Command raise(int level) {
        return new Command.RaiseFeatureLevel(level);
    }

    private static Map<String, Command> commands() {
        Map<String, Command> commands = new TreeMap<>();
        commands.put("open-session", new Command.OpenSession(SESSION, 12 * SECOND, 10 * SECOND, "host-3 pid 411"));
        commands.put("close-session", new Command.CloseSession(SESSION));
        commands.put("renew-sessions", new Command.RenewSessions(List.of(SESSION, new SessionId(0, 0))));
        commands.put("renew-no-sessions", new Command.RenewSessions(List.of()));
        commands.put("acquire", new Command.Acquire(OWNER, NAME, IDENTIFIED, 10 * SECOND, 0, "host-3 pid 411"));
        commands.put(
                "acquire-for-ever-unicode",
                new Command.Acquire(
                        new LeaseOwner.OneShot("Müller 工"),
                        new LockName("注文/42 🔒"),
                        IDENTIFIED,
                        Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS,
                        Bounds.WAIT_FOREVER,
                        ""));
        commands.put(
                "acquire-by-session",
                new Command.Acquire(new LeaseOwner.OfSession(SESSION), NAME, NUMBERED, 0, 30 * SECOND, ""));
        commands.put("give-up", new Command.GiveUp(OWNER, NAME, IDENTIFIED));
        commands.put("give-up-by-session", new Command.GiveUp(new LeaseOwner.OfSession(SESSION), NAME, NUMBERED));
        commands.put("release", new Command.Release(OWNER, NAME, IDENTIFIED, Optional.empty()));
        commands.put(
                "release-token",
                new Command.Release(
                        new LeaseOwner.OfSession(SESSION),
                        NAME,
                        NUMBERED,
                        Optional.of(new FencingToken(1234 * 65_536L))));
        commands.put(
                "renew-hold", new Command.RenewHold(new LeaseOwner.OneShot("worker-7"), NAME, Optional.empty(), 0));
        commands.put(
                "renew-hold-token-ttl",
                new Command.RenewHold(
                        new LeaseOwner.OneShot("worker-7"),
                        NAME,
                        Optional.of(new FencingToken(Long.MAX_VALUE)),
                        Bounds.MIN_TTL_NANOS));
        return commands;
    }
}
