package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Java driver of the scenarios for all clients uses valid variables with real nodes. */
class EnvironmentTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HOLDFAST_ENDPOINTS         | ' '          | HOLDFAST_ENDPOINTS is empty
            HOLDFAST_ENDPOINTS         | 'a:1, b,'    | HOLDFAST_ENDPOINTS is invalid: endpoints has "b"
            HOLDFAST_ACCESS_TOKEN      | secret       | HOLDFAST_ACCESS_TOKEN is invalid: the access token has 6 characters
            HOLDFAST_ACCESS_TOKEN_FILE | missing      | HOLDFAST_ACCESS_TOKEN_FILE is invalid: cannot read
            HOLDFAST_TLS_KEY           | app.key      | HOLDFAST_TLS_CERTIFICATE is not set
            HOLDFAST_TLS_CA            | missing.pem  | missing.pem (No such file or directory)
            HOLDFAST_TLS_CERTIFICATE   | missing.pem  | missing.pem (No such file or directory)
            """)
    void an_invalid_variable_is_reported_without_a_secret(String name, String value, String message) {
        assertThatThrownBy(() -> HoldfastClient.builder()
                        .fromVariables(Map.of(name, value))
                        .build())
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("secret");
    }
}
