package io.holdfast.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The tests of an application can stub only the calls that the first release made. */
class StubbedConnectionTest {
    private static final FencedUpdate SELL =
            FencedUpdate.of("tickets").set("buyer = ?").where("id = ?");

    @ParameterizedTest
    @MethodSource("metadata")
    void a_stub_can_accept_a_write(Supplier<?> metadata) throws SQLException {
        assertThat(SELL.execute(connection(1, metadata), 100, "me", 7).isAccepted())
                .isTrue();
    }

    @ParameterizedTest
    @MethodSource("metadata")
    void a_stub_can_refuse_a_write(Supplier<?> metadata) throws SQLException {
        assertThat(SELL.execute(connection(0, metadata), 100, "me", 7))
                .isEqualTo(new WriteResult.Stale("tickets [id = 7]", 100, OptionalLong.of(200)));
    }

    static List<Supplier<?>> metadata() {
        return List.of(
                () -> null,
                () -> stub(DatabaseMetaData.class, Map.of()),
                () -> stub(DatabaseMetaData.class, Map.of("getDatabaseProductName", "")),
                () -> {
                    throw new UnsupportedOperationException();
                });
    }

    private static Connection connection(int updatedRows, Supplier<?> metadata) {
        ResultSet rows = stub(ResultSet.class, Map.of("next", true, "getLong", 200L));
        PreparedStatement statement =
                stub(PreparedStatement.class, Map.of("executeUpdate", updatedRows, "executeQuery", rows));
        return stub(Connection.class, Map.of("prepareStatement", statement, "getMetaData", metadata));
    }

    private static <T> T stub(Class<T> type, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Object result = results.get(method.getName());
                    return result instanceof Supplier<?> computed ? computed.get() : result;
                }));
    }
}
