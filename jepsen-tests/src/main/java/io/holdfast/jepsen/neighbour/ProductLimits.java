package io.holdfast.jepsen.neighbour;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.EntryBudget;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Limit;
import io.holdfast.server.config.ConfigKey;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ProtocolPorts;
import java.lang.reflect.Field;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads the default limits from the classes of the product: each limit of the cluster, each configuration key with a
 * number or size, and the constants of the bounds and budgets. {@code NeighbourLimitsTest} fails if one of them belongs
 * to no {@link Factor}.
 */
final class ProductLimits {
    private static final Map<String, Long> ALL = read();

    private ProductLimits() {}

    static Set<String> names() {
        return ALL.keySet();
    }

    static int of(String name) {
        return Math.toIntExact(Objects.requireNonNull(ALL.get(name), name));
    }

    private static Map<String, Long> read() {
        Map<String, Long> all = new TreeMap<>();
        for (Limit limit : Limit.values()) {
            all.put(limit.name().toLowerCase(Locale.ROOT).replace('_', '-'), (long) limit.usual());
        }
        for (ConfigKey<?> key : ConfigKeys.all(ProtocolPorts.ALL)) {
            if (key.parser().apply(key.defaultText()).orElse(null) instanceof Number number) {
                all.put(key.name(), number.longValue());
            }
        }
        try {
            for (Class<?> type : List.of(Bounds.class, Budget.class, EntryBudget.class)) {
                for (Field field : type.getFields()) {
                    if (field.getName().startsWith("MAX_")) {
                        add(all, field);
                    }
                }
            }
            add(all, field("io.holdfast.server.api.convert.CommandMapper", "MAX_RENEWALS"));
            add(all, field("io.holdfast.etcd.keyspace.KeyTxn", "MAX_KEYS_PER_LEASE"));
            add(all, field("io.holdfast.zookeeper.tree.TreeWrites", "MAX_EPHEMERALS"));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("a limit has moved; correct its name in ProductLimits", e);
        }
        return Collections.unmodifiableMap(all);
    }

    private static Field field(String type, String name) throws ReflectiveOperationException {
        return Class.forName(type).getDeclaredField(name);
    }

    private static void add(Map<String, Long> all, Field field) throws IllegalAccessException {
        field.setAccessible(true);
        all.put(field.getDeclaringClass().getSimpleName() + "." + field.getName(), field.getLong(null));
    }
}
