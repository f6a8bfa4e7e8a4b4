package io.holdfast.guard;

import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.Locale;

/** Refuses a token that MySQL without strict mode, or SQLite, would silently store as another number. */
final class TokenColumn {
    /** Up to this value, a floating-point number of 64 bits can store each integer. */
    static final long GREATEST_IN_DOUBLE = 1L << 53;

    private TokenColumn() {}

    /** Checks that a token fits into a column of a query. */
    static void requireRoom(SqlDialect dialect, ResultSetMetaData result, int column, String name, long token)
            throws SQLException {
        String type = result.getColumnTypeName(column).toUpperCase(Locale.ROOT);
        long greatest = switch (dialect) {
            case MYSQL -> greatestInMysql(type, result, column);
            case SQLITE -> greatestInSqlite(type);
            case POSTGRESQL, OTHER -> Long.MAX_VALUE;
        };
        if (token > greatest) {
            throw new IllegalStateException("nothing was written: " + name + " has the type " + type
                    + ", which cannot store token " + token + " (at most " + greatest + "); change it to bigint");
        }
    }

    private static long greatestInMysql(String type, ResultSetMetaData result, int column) throws SQLException {
        int signBit = result.isSigned(column) ? 1 : 0;
        return switch (type.replace(" UNSIGNED", "")) {
            case "TINYINT" -> (1L << (8 - signBit)) - 1;
            case "SMALLINT" -> (1L << (16 - signBit)) - 1;
            case "MEDIUMINT" -> (1L << (24 - signBit)) - 1;
            case "INT", "INTEGER" -> (1L << (32 - signBit)) - 1;
            case "FLOAT" -> 1L << 24;
            case "DOUBLE" -> GREATEST_IN_DOUBLE;
            case "DECIMAL" -> greatestWithDigits(result.getPrecision(column) - result.getScale(column));
            case "CHAR", "VARCHAR" -> greatestWithDigits(result.getPrecision(column));
            default -> Long.MAX_VALUE;
        };
    }

    private static long greatestWithDigits(int digits) {
        return digits < 1 || digits > 18 ? Long.MAX_VALUE : Long.parseLong("9".repeat(digits));
    }

    /** Applies SQLite's rules for the affinity of a column. */
    private static long greatestInSqlite(String type) {
        boolean isReal = type.matches(".*(REAL|FLOA|DOUB).*") && !type.matches(".*(INT|CHAR|CLOB|TEXT|BLOB).*");
        return isReal ? GREATEST_IN_DOUBLE : Long.MAX_VALUE;
    }
}
