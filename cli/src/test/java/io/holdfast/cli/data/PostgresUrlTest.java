package io.holdfast.cli.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.holdfast.cli.output.CommandFailure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresUrlTest {
    @Test
    void a_psql_url_is_converted_to_a_driver_url() {
        PostgresUrl url = PostgresUrl.of("postgresql://shop:s%26cret@db:5433/orders?sslmode=require");
        assertThat(url.jdbc()).isEqualTo("jdbc:postgresql://db:5433/orders?sslmode=require");
        assertThat(url.properties()).containsEntry("user", "shop").containsEntry("password", "s&cret");
        assertThat(url.withProperties()).contains("user=shop").contains("password=s%26cret");
        assertThat(PostgresUrl.of("postgres://db/orders").jdbc()).isEqualTo("jdbc:postgresql://db/orders");
        assertThat(PostgresUrl.of("jdbc:postgresql://db/orders?user=a").jdbc())
                .isEqualTo("jdbc:postgresql://db/orders?user=a");
    }

    @Test
    void an_invalid_url_is_refused_without_showing_the_password() {
        assertThatExceptionOfType(CommandFailure.class)
                .isThrownBy(() -> PostgresUrl.of("mysql://me:secret@db/orders"))
                .satisfies(it ->
                        assertThat(it.getMessage()).contains("is not shown").doesNotContain("secret"));
        assertThatExceptionOfType(CommandFailure.class).isThrownBy(() -> PostgresUrl.of("db"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgresql://db?password=secret%26&sslmode=require",
                "jdbc:postgresql://db?sslmode=require&password=secret%26"
            })
    void the_driver_gets_no_password_in_its_url(String text) {
        PostgresUrl url = PostgresUrl.of(text);

        assertThat(url.jdbc()).isEqualTo("jdbc:postgresql://db?sslmode=require");
        assertThat(url.properties()).containsEntry("password", "secret&");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "host=db password=secret",
                "postgresql://db/a b?password=secret",
                "postgresql://me:12/secret@db/orders",
                "jdbc:postgresql://me:secret@db/orders",
                "jdbc:postgresql://db/orders;password=secret",
                "jdbc:postgresql://db/orders?password=secret%"
            })
    void a_malformed_url_is_not_repeated(String text) {
        assertThatExceptionOfType(CommandFailure.class)
                .isThrownBy(() -> PostgresUrl.of(text))
                .withMessageNotContaining("secret");
    }
}
