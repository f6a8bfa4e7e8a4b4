package io.holdfast.redis.keyspace.store;

import io.holdfast.redis.value.CommandException;
import java.util.List;
import java.util.Optional;

/** Which messages about keys the clients have asked for. Until they ask, commands produce none. */
public final class KeyspaceSettings {
    /** The id of the snapshot record, which exists only after the first change. */
    static final String RECORD = "settings";

    /** The classes of events that the flag A stands for, and all flags, in the order in which Redis shows them. */
    private static final String ALL_CLASSES = "g$lshzxetd";

    private static final String FLAGS = ALL_CLASSES + "nKEm";

    private final Runnable onChange;
    private String notificationFlags = "";
    private boolean hasTracking;

    KeyspaceSettings(Runnable onChange) {
        this.onChange = onChange;
    }

    /** {@return a value of {@code notify-keyspace-events} in the form in which it is stored and shown} */
    public static String normalize(String flags) {
        if (flags.chars().anyMatch(flag -> flag != 'A' && FLAGS.indexOf(flag) < 0)) {
            throw new CommandException("ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events')"
                    + " - Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
        }
        StringBuilder normal = new StringBuilder();
        FLAGS.chars().filter(flag -> has(flags, (char) flag)).forEach(normal::appendCodePoint);
        return normal.toString().replace(ALL_CLASSES, "A");
    }

    private static boolean has(String flags, char flag) {
        return flags.indexOf(flag) >= 0 || (flags.indexOf('A') >= 0 && ALL_CLASSES.indexOf(flag) >= 0);
    }

    public boolean hasFlag(char flag) {
        return has(notificationFlags, flag);
    }

    public boolean hasNotifications() {
        return !notificationFlags.isEmpty();
    }

    public String notificationFlags() {
        return notificationFlags;
    }

    public void setNotificationFlags(String normalFlags) {
        notificationFlags = normalFlags;
        onChange.run();
    }

    /** {@return whether a client has ever used {@code CLIENT TRACKING}, so that each change of a key is reported} */
    public boolean hasTracking() {
        return hasTracking;
    }

    public void startTracking() {
        if (!hasTracking) {
            hasTracking = true;
            onChange.run();
        }
    }

    Optional<String> record() {
        return hasTracking || hasNotifications()
                ? Optional.of(KeyRecord.join(List.of(notificationFlags, Boolean.toString(hasTracking))))
                : Optional.empty();
    }

    void restore(String content) {
        List<String> parts = KeyRecord.split(content);
        if (parts.size() != 2) {
            throw new IllegalArgumentException("the record of the settings has " + parts.size() + " parts, not 2");
        }
        notificationFlags = parts.get(0);
        hasTracking = Boolean.parseBoolean(parts.get(1));
    }
}
