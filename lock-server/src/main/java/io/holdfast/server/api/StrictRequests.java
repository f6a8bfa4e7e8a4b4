package io.holdfast.server.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.ForwardingServerCallListener;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.holdfast.core.model.Bounds.Violation;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.ErrorReason;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Answers invalid requests with errors of the public API. By default, gRPC answers a request that it cannot parse with
 * an internal error without a reason.
 *
 * <p>The parser throws the error inside of the chain of interceptors, and the interceptor ends the call with it.
 */
public final class StrictRequests implements ServerInterceptor {
    /** More than the longest list that a valid request has. */
    private static final int MAX_FIELDS = 131_072;

    /**
     * A few unknown fields are kept, because the leader to which a request is forwarded can have a newer version. More
     * are dropped: each needs about fifty times its size, and {@code CallMemory} does not count that.
     */
    private static final int MAX_UNKNOWN_FIELDS = 16;

    /** The same limit as in protobuf's parser. */
    private static final int MAX_DEPTH = 100;

    private static final int MAX_INVALID_TEXTS = 8;
    private static final int MAX_SHOWN_BYTES = 24;

    /** Passes messages through, so that {@link Parser} runs after the interceptors and not before them. */
    private static final Marshaller<InputStream> BYTES = new Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream message) {
            return message;
        }
    };

    /**
     * Returns the same service with a strict parser. Its calls need this interceptor.
     *
     * @param onTooLarge is called for each request that is refused because of its size
     */
    public static ServerServiceDefinition parse(
            ServerServiceDefinition service, int maxRequestBytes, Runnable onTooLarge) {
        ServiceDescriptor.Builder descriptor = ServiceDescriptor.newBuilder(
                        service.getServiceDescriptor().getName())
                .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            ServerMethodDefinition<?, ?> strict = parse(method, maxRequestBytes, onTooLarge);
            methods.add(strict);
            descriptor.addMethod(strict.getMethodDescriptor());
        }
        ServerServiceDefinition.Builder strict = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(strict::addMethod);
        return strict.build();
    }

    private static <Q, A> ServerMethodDefinition<Q, A> parse(
            ServerMethodDefinition<Q, A> method, int maxBytes, Runnable onTooLarge) {
        MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
        if (!(descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Q> marshaller
                && marshaller.getMessagePrototype() instanceof Message prototype)) {
            throw new IllegalArgumentException(descriptor.getFullMethodName() + " has no protobuf request");
        }
        Parser<Q> parser = new Parser<>(prototype, maxBytes, descriptor.getFullMethodName(), onTooLarge);
        return ServerMethodDefinition.create(
                descriptor.toBuilder(parser, descriptor.getResponseMarshaller()).build(),
                method.getServerCallHandler());
    }

    /** {@return the service in the form that a server needs} */
    public static ServerServiceDefinition forServer(ServerServiceDefinition parsed) {
        return ServerInterceptors.useMarshalledMessages(parsed, BYTES);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new ErrorListener<>(call, next.startCall(call, headers));
    }

    /** Ends a call with the error that its handler throws for a message. */
    private static final class ErrorListener<Q> extends ForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private ServerCall.Listener<Q> handler;

        ErrorListener(ServerCall<Q, ?> call, ServerCall.Listener<Q> handler) {
            this.call = call;
            this.handler = handler;
        }

        @Override
        protected ServerCall.Listener<Q> delegate() {
            return handler;
        }

        @Override
        public void onMessage(Q message) {
            try {
                handler.onMessage(message);
            } catch (StatusRuntimeException e) {
                handler.onCancel();
                handler = new ServerCall.Listener<>() {};
                call.close(e.getStatus(), Objects.requireNonNullElseGet(e.getTrailers(), Metadata::new));
            }
        }
    }

    /** Parses requests of one type. */
    private record Parser<Q>(Message prototype, int maxBytes, String method, Runnable onTooLarge)
            implements Marshaller<Q> {
        @Override
        public InputStream stream(Q request) {
            throw new UnsupportedOperationException("a server sends no requests");
        }

        @Override
        public Q parse(InputStream in) {
            byte[] bytes;
            FieldCount count = new FieldCount();
            try {
                bytes = read(in);
                count.add(prototype.getDescriptorForType(), CodedInputStream.newInstance(bytes), 0);
            } catch (IOException e) {
                throw error(unreadable(e));
            }
            if (count.all > MAX_FIELDS) {
                throw refuseSize("more than " + MAX_FIELDS + " items", MAX_FIELDS + " items");
            }
            try {
                var parser = count.unknown > MAX_UNKNOWN_FIELDS
                        ? DiscardUnknownFieldsParser.wrap(prototype.getParserForType())
                        : prototype.getParserForType();
                @SuppressWarnings("unchecked") // the parser of a message returns messages of the same type
                Q request = (Q) parser.parseFrom(bytes);
                return request;
            } catch (IOException e) {
                List<Violation> texts = new ArrayList<>();
                findInvalidTexts(
                        prototype.getDescriptorForType(), ByteString.copyFrom(bytes), new ArrayList<>(), texts);
                throw error(texts.isEmpty() ? unreadable(e) : ApiException.invalid(texts));
            }
        }

        private byte[] read(InputStream in) throws IOException {
            if (in instanceof KnownLength || in instanceof ByteArrayInputStream) {
                // readNBytes(int) would copy each byte twice.
                if (in.available() > maxBytes) {
                    throw refuseSize(in.available() + " bytes");
                }
                byte[] bytes = new byte[in.available()];
                int count = in.readNBytes(bytes, 0, bytes.length);
                return count == bytes.length ? bytes : Arrays.copyOf(bytes, count);
            }
            byte[] bytes = in.readNBytes(maxBytes + 1); // the size of a compressed request is not known
            if (bytes.length > maxBytes) {
                throw refuseSize("more than " + maxBytes + " bytes");
            }
            return bytes;
        }

        private StatusRuntimeException error(ApiException reason) {
            return StatusMapper.of(reason, method);
        }

        /** Counts the refusal, and returns its error. */
        private StatusRuntimeException refuseSize(String size) {
            return refuseSize(size, maxBytes + " bytes");
        }

        private StatusRuntimeException refuseSize(String size, String limit) {
            onTooLarge.run();
            return error(ApiException.because(
                    ErrorReason.REQUEST_TOO_LARGE,
                    "the request has " + size + "; it must be at most " + limit,
                    Map.of("field", "request", "value", size, "limit", limit)));
        }

        private ApiException unreadable(IOException e) {
            return ApiException.invalid(List.of(new Violation(
                    "request",
                    "not readable (" + e.getMessage() + ")",
                    "a message " + prototype.getDescriptorForType().getFullName())));
        }
    }

    /** Counts the fields of a request. Two bytes can become an object, so its size alone does not limit its memory. */
    private static final class FieldCount {
        int all;
        int unknown;

        /** Adds the fields of a message and of the messages in it. The fields of a group count as unknown. */
        void add(Descriptor type, CodedInputStream in, int depth) throws IOException {
            if (depth > MAX_DEPTH) {
                throw new IOException("more than " + MAX_DEPTH + " nested messages");
            }
            int groups = 0;
            for (int tag = in.readTag(); tag != 0 && ++all <= MAX_FIELDS; tag = in.readTag()) {
                int wireType = WireFormat.getTagWireType(tag);
                FieldDescriptor field = groups > 0 ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
                boolean hasLength = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
                if (field != null && hasLength && field.getType() == FieldDescriptor.Type.MESSAGE) {
                    int outer = in.pushLimit(in.readRawVarint32());
                    add(field.getMessageType(), in, depth + 1);
                    if (all > MAX_FIELDS) {
                        return;
                    }
                    in.popLimit(outer);
                } else if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
                    groups += wireType == WireFormat.WIRETYPE_START_GROUP ? 1 : -1;
                    unknown++;
                } else if (field != null && hasLength && field.isPackable()) {
                    // Each number of a packed list ends with a byte below 128.
                    for (int rest = in.readRawVarint32(); rest > 0 && all <= MAX_FIELDS; rest--) {
                        all += in.readRawByte() >= 0 ? 1 : 0;
                    }
                    if (all > MAX_FIELDS) {
                        return;
                    }
                } else {
                    // Protobuf also keeps a field with a wrong wire type as an unknown one.
                    boolean isKnown =
                            field != null && wireType == field.getLiteType().getWireType();
                    unknown += isKnown ? 0 : 1;
                    in.skipField(tag);
                }
            }
        }
    }

    /**
     * Finds the fields whose text is not UTF-8. Protobuf reports only that there is one. The work is limited because
     * {@link FieldCount} has accepted the request.
     */
    private static void findInvalidTexts(
            Descriptor type, ByteString message, List<String> path, List<Violation> found) {
        try {
            CodedInputStream in = message.newCodedInput();
            in.enableAliasing(true); // otherwise each level would keep a copy of the rest
            for (int tag = in.readTag(); tag != 0 && found.size() < MAX_INVALID_TEXTS; tag = in.readTag()) {
                FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
                boolean hasLength = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
                if (field != null && hasLength && field.getType() == FieldDescriptor.Type.STRING) {
                    ByteString text = in.readBytes();
                    if (!text.isValidUtf8()) {
                        String name = String.join(".", path) + (path.isEmpty() ? "" : ".") + field.getName();
                        found.add(new Violation(name, hex(text) + " (not UTF-8)", "text in UTF-8"));
                    }
                } else if (field != null && hasLength && field.getType() == FieldDescriptor.Type.MESSAGE) {
                    ByteString nested = in.readBytes();
                    path.add(field.getName());
                    findInvalidTexts(field.getMessageType(), nested, path, found);
                    path.removeLast();
                } else {
                    in.skipField(tag);
                }
            }
        } catch (IOException e) {
            // The message is damaged from here on. What was found before is still true.
        }
    }

    private static String hex(ByteString bytes) {
        byte[] shown =
                bytes.substring(0, Math.min(bytes.size(), MAX_SHOWN_BYTES)).toByteArray();
        return "0x" + HexFormat.of().formatHex(shown) + (bytes.size() > MAX_SHOWN_BYTES ? "…" : "");
    }
}
