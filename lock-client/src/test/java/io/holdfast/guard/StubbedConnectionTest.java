package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The tests of an application can stub only the calls that the first release made. */
class StubbedConnectionTest {
    private static final FencedUpdate SELL =
            FencedUpdate.of("tickets").set("buyer = ?").where("id = ?");

    @Test
    void a_stub_can_accept_a_write() throws SQLException {
        assertThat(SELL.execute(connection(1), 100, "me", 7).isAccepted()).isTrue();
    }

    @Test
    void a_stub_can_refuse_a_write() throws SQLException {
        assertThat(SELL.execute(connection(0), 100, "me", 7))
                .isEqualTo(new WriteResult.Stale("tickets [id = 7]", 100, OptionalLong.of(200)));
    }

    private static Connection connection(int updatedRows) {
        ResultSet rows = stub(ResultSet.class, Map.of("next", true, "getLong", 200L));
        PreparedStatement statement =
                stub(PreparedStatement.class, Map.of("executeUpdate", updatedRows, "executeQuery", rows));
        return stub(Connection.class, Map.of("prepareStatement", statement));
    }

    private static <T> T stub(Class<T> type, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> results.get(method.getName())));
    }
}
