package io.holdfast.client.internal.connect;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.Origin;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Adds a namespace to the names of locks in requests, and removes it from the names in responses.
 *
 * @param name the first part of all names, without the slash after it
 */
public record Namespace(String name) {
    /** The fields that contain names of locks, in all messages of the protocol. */
    static final Set<String> NAMES = Set.of("name", "names", "lock", "after", "waits", "others");

    /** The field that contains the start of such names. If it is empty, the request is about the whole namespace. */
    static final String PREFIX = "prefix";

    /** Returns connections that use the namespace. */
    public Endpoints apply(Endpoints endpoints) {
        return new Endpoints() {
            @Override
            public Channel to(String endpoint) {
                return ClientInterceptors.intercept(endpoints.to(endpoint), new Interceptor());
            }

            @Override
            public <Q, R> R call(String endpoint, MethodDescriptor<Q, R> method, Q request, Duration limit) {
                return cast(
                        removeFrom((Message) endpoints.call(endpoint, method, cast(addTo((Message) request)), limit)));
            }

            @Override
            public void useCluster(String clusterId) {
                endpoints.useCluster(clusterId);
            }

            @Override
            public void noAnswer(String endpoint, long waitedNanos) {
                endpoints.noAnswer(endpoint, waitedNanos);
            }

            @Override
            public void prepare(String endpoint) {
                endpoints.prepare(endpoint);
            }

            @Override
            public void reconnect(String endpoint, boolean isShared) {
                endpoints.reconnect(endpoint, isShared);
            }

            @Override
            public boolean mayUse(String endpoint) {
                return endpoints.mayUse(endpoint);
            }

            @Override
            public int addressCount(String endpoint) {
                return endpoints.addressCount(endpoint);
            }

            @Override
            public boolean awaitsName(String endpoint) {
                return endpoints.awaitsName(endpoint);
            }

            @Override
            public long roundTripNanos() {
                return endpoints.roundTripNanos();
            }

            @Override
            public boolean isInProcess() {
                return endpoints.isInProcess();
            }

            @Override
            public Optional<String> diagnose(String endpoint) {
                return endpoints.diagnose(endpoint);
            }

            @Override
            public Optional<TlsMismatch> diagnoseTls(String endpoint) {
                return endpoints.diagnoseTls(endpoint);
            }

            @Override
            public void close() {
                endpoints.close();
            }
        };
    }

    /** All messages of the protocol are protobuf messages, and keep their type. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <T> T cast(Message message) {
        return (T) message;
    }

    /** For streams. */
    private final class Interceptor implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    super.start(
                            new SimpleForwardingClientCallListener<>(listener) {
                                @Override
                                public void onMessage(R message) {
                                    super.onMessage(cast(removeFrom((Message) message)));
                                }
                            },
                            headers);
                }

                @Override
                public void sendMessage(Q message) {
                    super.sendMessage(cast(addTo((Message) message)));
                }
            };
        }
    }

    /** Adds the namespace to a request. */
    <M extends Message> M addTo(M request) {
        return rewrite(request, text -> name + "/" + text, true);
    }

    /** Removes the namespace from a response. Names outside of it, as in a wait-for graph, do not change. */
    <M extends Message> M removeFrom(M response) {
        String start = name + "/";
        return rewrite(response, text -> text.startsWith(start) ? text.substring(start.length()) : text, false);
    }

    private static <M extends Message> M rewrite(M message, UnaryOperator<String> change, boolean isRequest) {
        Message.Builder result = message.toBuilder();
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (isRequest && field.getName().equals(PREFIX) && isSet(message, field)) {
                result.setField(field, change.apply((String) message.getField(field)));
            } else if (field.getJavaType() == JavaType.STRING && NAMES.contains(field.getName())) {
                rewrite(message, result, field, it -> it.equals("") ? it : change.apply((String) it));
            } else if (field.getJavaType() == JavaType.MESSAGE
                    && !field.getMessageType().equals(Origin.getDescriptor())) { // its name is that of a client
                rewrite(message, result, field, it -> rewrite((Message) it, change, isRequest));
            }
        }
        // The builder of a message creates messages of the same type.
        @SuppressWarnings("unchecked")
        M built = (M) result.build();
        return built;
    }

    /** An empty prefix is a value, unless the field belongs to a "oneof" in which another field is set. */
    private static boolean isSet(Message message, FieldDescriptor field) {
        return field.getContainingOneof() == null || message.hasField(field);
    }

    private static void rewrite(Message from, Message.Builder to, FieldDescriptor field, UnaryOperator<Object> change) {
        if (field.isRepeated()) {
            int count = from.getRepeatedFieldCount(field);
            for (int i = 0; i < count; i++) {
                to.setRepeatedField(field, i, change.apply(from.getRepeatedField(field, i)));
            }
        } else if (!field.hasPresence() || from.hasField(field)) {
            to.setField(field, change.apply(from.getField(field)));
        }
    }
}
