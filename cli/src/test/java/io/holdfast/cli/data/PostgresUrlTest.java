package io.holdfast.cli.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.holdfast.cli.output.CommandFailure;
import org.junit.jupiter.api.Test;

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
                        assertThat(it.getMessage()).contains("mysql://…@db").doesNotContain("secret"));
        assertThatExceptionOfType(CommandFailure.class).isThrownBy(() -> PostgresUrl.of("db"));
    }
}
