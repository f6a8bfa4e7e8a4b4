package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import io.netty.handler.codec.http.HttpMethod;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class OpenApiTest {
    private static final Path COMMITTED = Path.of("../docs/openapi.json");
    private static final Path MADE = Path.of("target/openapi.json");

    @Test
    void the_committed_document_describes_the_present_api() throws Exception {
        String made = OpenApiDocument.make(Path.of("../protocols/api/target/holdfast.protobin"))
                        .toPrettyString()
                + "\n";
        Files.writeString(MADE, made);

        assertThat(Files.exists(COMMITTED) ? Files.readString(COMMITTED) : "")
                .as("the API has changed: copy lock-server/target/openapi.json to docs/")
                .isEqualTo(made);
    }

    @Test
    void each_operation_has_a_summary_and_each_body_has_an_example_that_a_node_can_read() throws Exception {
        JsonNode document = OpenApiDocument.make(Path.of("../protocols/api/target/holdfast.protobin"));

        for (JsonNode path : document.get("paths")) {
            assertThat(path.elements().next().path("summary").asText())
                    .as("%s", path)
                    .isNotBlank();
        }
        for (HttpRoute route : HttpRoute.ALL) {
            String example = OpenApiDocument.example(route).toString();
            Message request = MessageJson.read(route.request(), example.getBytes(UTF_8))
                    .message()
                    .build();
            if (route.method().equals(HttpMethod.POST)
                    && !request.getDescriptorForType().getFields().isEmpty()) {
                assertThat(request.getAllFields()).as(route.path()).isNotEmpty();
            }
        }
        assertThat(document.at("/components/schemas/AcquireRequest/required")).hasToString("[\"name\",\"owner\"]");
    }
}
