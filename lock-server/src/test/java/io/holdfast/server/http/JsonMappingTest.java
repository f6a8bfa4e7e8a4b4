package io.holdfast.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.holdfast.v1.AcquireRequest;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JsonMappingTest {
    private static final List<String> TEXTS =
            List.of("", "plain", "größe \uD83D\uDD12", "\"\\/\b\f\n\r\t\0\37\177", "<a href='b'>&=\u2028\u2029");

    private final Random random = new Random(1);
    private final ObjectMapper mapper = new ObjectMapper();

    private static List<Message> allMessages() {
        return HttpRoute.ALL.stream()
                .flatMap(it ->
                        Stream.of(it.rpc().getRequestMarshaller(), it.rpc().getResponseMarshaller()))
                .map(it -> (Message) Objects.requireNonNull(((PrototypeMarshaller<?>) it).getMessagePrototype()))
                .toList();
    }

    private Message filled(Message.Builder message, boolean hasUnknownEnums) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            for (int i = random.nextInt(3); i > 0; i--) {
                Object value = switch (field.getJavaType()) {
                    case MESSAGE -> filled(message.newBuilderForField(field), hasUnknownEnums);
                    case STRING -> TEXTS.get(random.nextInt(TEXTS.size()));
                    case BYTE_STRING -> ByteString.copyFromUtf8(TEXTS.get(random.nextInt(TEXTS.size())));
                    case BOOLEAN -> random.nextBoolean();
                    case INT -> random.nextInt();
                    case LONG -> random.nextLong();
                    case FLOAT -> random.nextFloat();
                    case DOUBLE -> random.nextDouble();
                    case ENUM -> {
                        var constants = field.getEnumType().getValues();
                        yield hasUnknownEnums
                                ? field.getEnumType().findValueByNumberCreatingIfUnknown(99)
                                : constants.get(random.nextInt(constants.size()));
                    }
                };
                var unused =
                        field.isRepeated() ? message.addRepeatedField(field, value) : message.setField(field, value);
            }
        }
        return message.build();
    }

    @Test
    void each_message_of_the_api_is_written_as_protobuf_writes_it() throws IOException {
        JsonFormat.Printer printer =
                JsonFormat.printer().includingDefaultValueFields().omittingInsignificantWhitespace();
        for (Message type : allMessages()) {
            for (int i = 0; i < 10; i++) {
                Message message = filled(type.newBuilderForType(), i == 0);

                assertThat(MessageJson.write(message)).isEqualTo(printer.print(message));
            }
        }
    }

    @Test
    void each_message_of_the_api_is_read_without_the_parser_of_protobuf() throws IOException {
        for (Message type : allMessages()) {
            for (int i = 0; i < 10; i++) {
                Message message = filled(type.newBuilderForType(), false);
                Message.Builder read = type.newBuilderForType();

                assertThat(JsonMapping.readUsual(mapper.readTree(MessageJson.write(message)), read))
                        .isTrue();
                assertThat(read.build()).isEqualTo(message);
            }
        }
    }

    @Test
    void protobuf_decides_about_unusual_spellings_and_about_errors() throws IOException {
        AcquireRequest.Builder read = AcquireRequest.newBuilder();

        JsonMapping.read(mapper.readTree("{\"name\": \"a\", \"ttlMs\": \"1e3\"}"), read);

        assertThat(read.build())
                .isEqualTo(
                        AcquireRequest.newBuilder().setName("a").setTtlMs(1_000).build());
        for (String json : List.of(
                "{\"owner\": {\"id\": \"a\", \"sessionId\": \"AA==\"}}",
                "{\"owner\": 1}",
                "{\"ttlMs\": 1.5}",
                "{\"terms\": {\"permits\": 3000000000}}")) {
            assertThatThrownBy(() -> JsonMapping.read(mapper.readTree(json), read.clear()), "%s", json)
                    .isInstanceOf(InvalidProtocolBufferException.class);
        }
    }
}
