package io.holdfast.etcd.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.holdfast.port.ClientActivity;
import io.netty.buffer.Unpooled;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Calls a server by gRPC or by JSON. A method is named by its path in the gateway. Each response is shown in the JSON
 * of the gateway, and an error as its {@code code} and {@code message}.
 */
final class EtcdTestClient implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 60;

    enum Protocol {
        GRPC,
        JSON
    }

    /** The responses of a call. Closing cancels it. */
    interface Responses extends AutoCloseable {
        JsonObject next();

        @Override
        void close();
    }

    /** Sent with each later call. */
    final Map<String, String> metadata = new HashMap<>();

    private final Protocol protocol;
    private final int port;
    private final ManagedChannel channel;

    EtcdTestClient(Protocol protocol, int port) {
        this.protocol = protocol;
        this.port = port;
        this.channel = NettyChannelBuilder.forAddress("127.0.0.1", port)
                .proxyDetector(address -> null)
                .usePlaintext()
                .directExecutor()
                .build();
    }

    JsonObject call(String path, Message request) {
        return open(path, request).next();
    }

    Responses open(String path, Message... requests) {
        return open(EtcdMethods.json("/v3/" + path, ClientActivity.NONE), requests);
    }

    Responses open(EtcdMethod method, Message... requests) {
        try {
            return protocol == Protocol.GRPC ? grpc(method, requests) : json(method, requests);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static JsonObject print(Message message) {
        return JsonParser.parseString(
                        GatewayJson.print(message, Unpooled.buffer()).toString(UTF_8))
                .getAsJsonObject();
    }

    static JsonObject error(int code, String message) {
        JsonObject error = new JsonObject();
        error.addProperty("code", code);
        error.addProperty("message", message);
        return error;
    }

    private Responses grpc(EtcdMethod method, Message... requests) {
        ClientCall<Message, Message> call = channel.newCall(
                MethodDescriptor.newBuilder(
                                ProtoUtils.marshaller(method.request()), ProtoUtils.marshaller(method.response()))
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .setFullMethodName(method.path().substring(1))
                        .build(),
                CallOptions.DEFAULT);
        BlockingQueue<JsonObject> received = new LinkedBlockingQueue<>();
        Metadata headers = new Metadata();
        metadata.forEach((name, value) -> headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Message response) {
                        received.add(print(response));
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        received.add(error(status.getCode().value(), String.valueOf(status.getDescription())));
                    }
                },
                headers);
        Stream.of(requests).forEach(call::sendMessage);
        call.halfClose();
        return new Responses() {
            @Override
            public JsonObject next() {
                call.request(1);
                try {
                    return Objects.requireNonNull(received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS), "no response");
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            }

            @Override
            public void close() {
                call.cancel("closed", null);
            }
        };
    }

    private Responses json(EtcdMethod method, Message... requests) throws IOException {
        HttpURLConnection http = http("/v3/" + method.jsonPaths().getFirst());
        metadata.forEach((name, value) ->
                http.setRequestProperty(name.equals("token") ? "Authorization" : "Grpc-Metadata-" + name, value));
        byte[] body = Stream.of(requests)
                .map(it -> print(it).toString())
                .collect(Collectors.joining())
                .getBytes(UTF_8);
        http.setDoOutput(true);
        http.setFixedLengthStreamingMode(body.length); // sends the request without a wait for the response
        http.getOutputStream().write(body);
        http.getOutputStream().close();
        BufferedReader[] lines = new BufferedReader[1];
        return new Responses() {
            @Override
            public JsonObject next() {
                try {
                    if (lines[0] == null) {
                        lines[0] = new BufferedReader(new InputStreamReader(
                                http.getResponseCode() == 200 ? http.getInputStream() : http.getErrorStream(), UTF_8));
                    }
                    JsonObject json =
                            JsonParser.parseString(lines[0].readLine()).getAsJsonObject();
                    if (json.get("error") instanceof JsonObject ofStream) {
                        return error(
                                ofStream.get("grpc_code").getAsInt(),
                                ofStream.get("message").getAsString());
                    }
                    if (json.has("error")) {
                        json.addProperty("status", http.getResponseCode());
                    }
                    return method.streamsResponses() ? json.getAsJsonObject("result") : json;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }

            @Override
            public void close() {
                http.disconnect();
            }
        };
    }

    HttpURLConnection http(String path) throws IOException {
        HttpURLConnection http = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + path).toURL().openConnection(Proxy.NO_PROXY);
        http.setReadTimeout(TIMEOUT_SECONDS * 1000);
        return http;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
