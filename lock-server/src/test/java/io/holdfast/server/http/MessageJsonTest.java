package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.server.error.ApiException;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.GetSessionRequest;
import io.holdfast.v1.GetWaitRequest;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.ListLocksResponse;
import io.holdfast.v1.Lock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MessageJsonTest {
    private static AcquireRequest acquire(String json) {
        return (AcquireRequest) MessageJson.read(AcquireRequest.getDefaultInstance(), json.getBytes(UTF_8))
                .message()
                .build();
    }

    @Test
    void a_body_is_read_with_either_kind_of_field_name_and_with_numbers_as_text_or_not() {
        AcquireRequest expected = AcquireRequest.newBuilder()
                .setName("größe/1 \uD83D\uDD12")
                .setTtlMs(10_000)
                .setWaitMs(-1)
                .build();

        assertThat(acquire("{\"name\": \"größe/1 \\ud83d\\udd12\", \"ttlMs\": 10000, \"waitMs\": \"-1\"}"))
                .isEqualTo(expected);
        assertThat(acquire("{\"name\": \"größe/1 \uD83D\uDD12\", \"ttl_ms\": \"10000\", \"wait_ms\": -1}"))
                .isEqualTo(expected);
        assertThat(acquire(""))
                .isEqualTo(AcquireRequest.newBuilder().setTtlMs(10_000).build());
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"%s\"", "[\"%s\"]"})
    void a_long_number_in_quotes_is_refused_before_it_is_converted(String form) {
        String one = "0".repeat(1_000) + "1";

        assertThatThrownBy(() -> acquire("{\"ttlMs\": " + form.replace("%s", one) + "}"))
                .hasMessageContainingAll("ttlMs", "a whole number");
    }

    @Test
    void a_body_with_more_values_than_any_valid_request_is_refused_before_it_is_expanded() {
        assertThatThrownBy(() -> acquire("{\"a\": [" + "{},".repeat(40_000) + "{}]}"))
                .hasMessageContaining("more than 32768 items in a list");
        assertThatThrownBy(() -> acquire("{\"a\": [" + "[1,2,3,4],".repeat(30_000) + "{}]}"))
                .hasMessageContaining("more than 131072 values");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{",
                "[]",
                "null",
                "\"name\"",
                "{} {}",
                "{}x",
                "{name: \"a\"}",
                "{'name': 'a'}",
                "{\"name\": \"a\",}",
                "{\"name\": \"a\" /* lock */}",
                "{\"name\": \"a\", \"name\": \"b\"}",
                "{\"ttlMs\": 1, \"ttl_ms\": 2}",
                "{\"unknown\": 1}",
                "{\"ttlMs\": 9223372036854775808}",
                "{\"ttlMs\": 1.5}",
                "{\"ttlMs\": NaN}",
                "{\"ttlMs\": 1e999999999}",
                "{\"ttlMs\": \"1e999999999\"}",
                "{\"ttlMs\": true}",
                "{\"name\": \"\\ud83d\"}",
                "{\"owner\": {\"id\": \"a\", \"sessionId\": \"AAAA\"}}",
                "{\"owner\": {\"sessionId\": \"***\"}}",
                "{\"terms\": {\"mode\": \"EXCLUSIV\"}}",
            })
    void a_body_that_is_not_exactly_such_a_message_is_refused(String json) {
        assertThatThrownBy(() -> acquire(json)).isInstanceOf(ApiException.class).hasMessageNotContaining("Exception");
    }

    @Test
    void a_body_with_deep_nesting_or_invalid_utf_8_is_refused() {
        assertThatThrownBy(() -> acquire("{\"owner\":".repeat(100_000))).isInstanceOf(ApiException.class);
        assertThatThrownBy(() -> acquire("[".repeat(100_000))).isInstanceOf(ApiException.class);
        assertThatThrownBy(() -> MessageJson.read(
                        AcquireRequest.getDefaultInstance(), "{\"name\": \"größe\"}".getBytes(ISO_8859_1)))
                .isInstanceOf(ApiException.class);
    }

    @Test
    void query_parameters_can_name_fields_of_nested_messages() {
        assertThat(MessageJson.read(
                                GetWaitRequest.getDefaultInstance(),
                                Map.of("name", List.of("a"), "owner.id", List.of("true"), "maxAhead", List.of("7")))
                        .message()
                        .build())
                .isEqualTo(GetWaitRequest.newBuilder()
                        .setName("a")
                        .setOwner(io.holdfast.v1.Owner.newBuilder().setId("true"))
                        .setMaxAhead(7)
                        .build());
        assertThat(MessageJson.read(
                                ListLocksRequest.getDefaultInstance(),
                                Map.of("stale", List.of("true"), "page_size", List.of("5")))
                        .message()
                        .build())
                .isEqualTo(ListLocksRequest.newBuilder()
                        .setStale(true)
                        .setPageSize(5)
                        .build());
        // The variant of Base64 for URLs needs no escapes.
        assertThat(((GetSessionRequest) MessageJson.read(
                                        GetSessionRequest.getDefaultInstance(), Map.of("sessionId", List.of("_-8")))
                                .message()
                                .build())
                        .getSessionId()
                        .toByteArray())
                .containsExactly(0xff, 0xef);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pagesize", "owner", "prefix.x", ".", "", "a.b.c.d", "prefix/x", "pre~fix.~2"})
    void an_unknown_query_parameter_is_refused(String name) {
        assertThatThrownBy(() -> MessageJson.read(ListLocksRequest.getDefaultInstance(), Map.of(name, List.of("1"))))
                .isInstanceOf(ApiException.class);
    }

    @Test
    void a_query_parameter_with_two_values_is_refused() {
        assertThatThrownBy(() ->
                        MessageJson.read(ListLocksRequest.getDefaultInstance(), Map.of("prefix", List.of("a", "b"))))
                .hasMessageContaining("prefix has 2 values");
    }

    @Test
    void a_response_contains_unset_values_but_no_unset_messages() {
        assertThat(MessageJson.write(ListLocksResponse.newBuilder()
                        .addLocks(Lock.newBuilder().setName("<b>").setDelayRemainingMs(1L << 60))
                        .build()))
                .isEqualTo(
                        "{\"locks\":[{\"name\":\"\\u003cb\\u003e\",\"mode\":\"MODE_UNSPECIFIED\",\"holders\":[],\"waiters\":[],"
                                + "\"waiterCount\":0,\"holderCount\":0,\"capacity\":0,\"permitsOut\":0,"
                                + "\"delayRemainingMs\":\"1152921504606846976\"}],\"more\":false}");
    }
}
