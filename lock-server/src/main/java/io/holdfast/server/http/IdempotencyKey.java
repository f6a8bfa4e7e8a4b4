package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.holdfast.server.backup.Sha256;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Want;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Lets HTTP clients repeat a change by sending the same text in the header {@code Idempotency-Key}, instead of a
 * {@link RequestTag}.
 */
final class IdempotencyKey {
    static final String HEADER = "idempotency-key";

    private static final int ID_BYTES = 16;

    private IdempotencyKey() {}

    /**
     * Sets the tag of a change that has none.
     *
     * @param path the path of the route
     * @param request the change
     * @param key the key that the client has sent; empty to make a new one
     * @return the key of the request; empty if it needs none
     */
    static Optional<String> apply(String path, Message.Builder request, String key) {
        FieldDescriptor tag = request.getDescriptorForType().findFieldByName("tag");
        if (tag == null || request.hasField(tag)) {
            return Optional.empty();
        }
        String used = key.isEmpty() ? UUID.randomUUID().toString() : key;
        MessageDigest digest = Sha256.start();
        // A client gives up a wait with the key of its acquire.
        digest.update(path.replace("give-up", "acquire").getBytes(UTF_8));
        digest.update((byte) 0);
        // Other clients and requests for other locks can use the same text.
        addField(digest, request, "owner");
        addField(digest, request, "name");
        // Only the names, because giving up a wait for a set must lead to the tag of its acquire.
        Stream.concat(
                        list(request, "names").map(String::valueOf),
                        list(request, "wants").map(want -> ((Want) want).getName()))
                .sorted()
                .forEach(name -> digest.update((name + "\0").getBytes(UTF_8)));
        byte[] id = digest.digest(used.getBytes(UTF_8));
        request.setField(
                tag,
                RequestTag.newBuilder()
                        .setId(ByteString.copyFrom(id, 0, ID_BYTES))
                        .build());
        return Optional.of(used);
    }

    private static Stream<?> list(Message.Builder request, String name) {
        FieldDescriptor field = request.getDescriptorForType().findFieldByName(name);
        return field == null ? Stream.empty() : ((List<?>) request.getField(field)).stream();
    }

    private static void addField(MessageDigest digest, Message.Builder request, String name) {
        Descriptor type = request.getDescriptorForType();
        FieldDescriptor field = type.findFieldByName(name);
        if (field != null) {
            Object value = request.getField(field);
            digest.update(
                    value instanceof Message message
                            ? message.toByteArray()
                            : value.toString().getBytes(UTF_8));
        }
        digest.update((byte) 0);
    }
}
