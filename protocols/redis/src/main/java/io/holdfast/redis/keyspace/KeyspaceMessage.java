package io.holdfast.redis.keyspace;

import io.holdfast.core.model.Bytes;
import io.holdfast.redis.keyspace.store.KeyRecord;
import java.util.List;

/** What the keyspace tells the server of each node, in log order. Messages are not stored. */
public sealed interface KeyspaceMessage {
    /** A message or keyspace notification for the subscribers of a channel. */
    record Published(String channel, String text) implements KeyspaceMessage {}

    /** A tracking client has read the key with a stored name. */
    record KeyRead(String name, String client) implements KeyspaceMessage {}

    /** The key with a stored name has changed. The client is empty unless a tracking client has changed it. */
    record KeyChanged(String name, String client) implements KeyspaceMessage {}

    /** A waiter can take an element. */
    record WaiterCalled(String id) implements KeyspaceMessage {}

    /** Messages were dropped, because they were too large. */
    record Lost() implements KeyspaceMessage {}

    /** A published message has two parts. All others have three, of which the first is their kind. */
    private List<String> parts() {
        return switch (this) {
            case Published it -> List.of(it.channel, it.text);
            case KeyRead it -> List.of("r", it.name, it.client);
            case KeyChanged it -> List.of("c", it.name, it.client);
            case WaiterCalled it -> List.of("w", it.id, "");
            case Lost ignored -> List.of("l", "", "");
        };
    }

    /** {@return an estimate of the heap of the message} */
    default long bytes() {
        long bytes = 96;
        for (String part : parts()) {
            bytes += part.length();
        }
        return bytes;
    }

    /** {@return the message as the lock table passes it on} */
    default Bytes encode() {
        return Bytes.replacingInvalid(KeyRecord.join(parts()));
    }

    /** {@return the message that {@link #encode} has encoded} */
    static KeyspaceMessage decode(Bytes encoded) {
        List<String> parts = KeyRecord.split(encoded.latin1());
        if (parts.size() == 2) {
            return new Published(parts.get(0), parts.get(1));
        }
        return switch (parts.getFirst()) {
            case "r" -> new KeyRead(parts.get(1), parts.get(2));
            case "c" -> new KeyChanged(parts.get(1), parts.get(2));
            case "w" -> new WaiterCalled(parts.get(1));
            default -> new Lost();
        };
    }
}
