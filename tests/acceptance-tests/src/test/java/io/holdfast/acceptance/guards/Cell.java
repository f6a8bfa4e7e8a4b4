package io.holdfast.acceptance.guards;

import static io.holdfast.acceptance.guards.Cell.Server.MARIADB;
import static io.holdfast.acceptance.guards.Cell.Server.PGBOUNCER;
import static io.holdfast.acceptance.guards.Cell.Server.POSTGRESQL;
import static io.holdfast.acceptance.guards.Cell.Server.REPEATABLE_READ;
import static io.holdfast.acceptance.guards.Cell.Server.SQLITE;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A language, a library and a database for which the manual promises the guards.
 *
 * @param library the name that the driver of the language knows
 */
record Cell(Language language, String library, Server server) {
    enum Language {
        JAVA,
        PYTHON,
        /** Debian's Python, with libraries that are several years old. */
        OLDER_PYTHON,
        NODE,
        GO
    }

    enum Server {
        POSTGRESQL,
        /** A database of PostgreSQL with that default isolation. */
        REPEATABLE_READ,
        /** PostgreSQL behind PgBouncer, which lends a connection for each transaction. */
        PGBOUNCER,
        MARIADB,
        SQLITE
    }

    /** {@return the cells in whose name {@code -Dguards.only} is found} Prisma is large, so it runs only at night. */
    static List<Cell> all() {
        List<Cell> all = new ArrayList<>();
        add(all, Language.JAVA, "jdbc", POSTGRESQL, REPEATABLE_READ, PGBOUNCER, MARIADB, SQLITE);
        add(all, Language.JAVA, "older-jdbc", POSTGRESQL);
        add(all, Language.JAVA, "jpa", POSTGRESQL, MARIADB);
        add(all, Language.JAVA, "spring-jpa", POSTGRESQL, REPEATABLE_READ, MARIADB);
        add(all, Language.JAVA, "spring-jdbc", POSTGRESQL, SQLITE);
        add(all, Language.PYTHON, "django", POSTGRESQL, SQLITE);
        add(all, Language.PYTHON, "sqlalchemy", POSTGRESQL, REPEATABLE_READ, PGBOUNCER, MARIADB, SQLITE);
        add(all, Language.PYTHON, "sqlalchemy-async", POSTGRESQL);
        add(all, Language.PYTHON, "psycopg", POSTGRESQL);
        add(all, Language.PYTHON, "psycopg-async", POSTGRESQL);
        add(all, Language.PYTHON, "asyncpg", POSTGRESQL, REPEATABLE_READ);
        add(all, Language.PYTHON, "pymysql", MARIADB);
        add(all, Language.PYTHON, "mysql-connector", MARIADB);
        add(all, Language.PYTHON, "sqlite3", SQLITE);
        add(all, Language.OLDER_PYTHON, "django", POSTGRESQL, MARIADB);
        add(all, Language.OLDER_PYTHON, "sqlalchemy", POSTGRESQL);
        add(all, Language.OLDER_PYTHON, "sqlalchemy-async", MARIADB);
        add(all, Language.OLDER_PYTHON, "psycopg2", POSTGRESQL);
        add(all, Language.OLDER_PYTHON, "mysqlclient", MARIADB);
        add(all, Language.NODE, "pg", POSTGRESQL, PGBOUNCER);
        add(all, Language.NODE, "older-pg", POSTGRESQL);
        add(all, Language.NODE, "mysql2", MARIADB);
        add(all, Language.NODE, "sqlite", SQLITE);
        add(all, Language.NODE, "knex", POSTGRESQL, MARIADB, SQLITE);
        add(all, Language.NODE, "drizzle", POSTGRESQL, REPEATABLE_READ, MARIADB, SQLITE);
        add(all, Language.NODE, "typeorm", POSTGRESQL, MARIADB, SQLITE);
        add(all, Language.NODE, "kysely", POSTGRESQL, MARIADB, SQLITE);
        add(all, Language.NODE, "prisma7", POSTGRESQL, REPEATABLE_READ);
        add(all, Language.NODE, "prisma8", POSTGRESQL, REPEATABLE_READ);
        add(all, Language.GO, "sql", POSTGRESQL, REPEATABLE_READ, PGBOUNCER, MARIADB, SQLITE);
        add(all, Language.GO, "sqlx", POSTGRESQL);
        add(all, Language.GO, "pgx", POSTGRESQL);
        String usual = Boolean.getBoolean("holdfast.nightly") ? "" : "^(?!.*prisma)";
        Pattern only = Pattern.compile(System.getProperty("guards.only", usual), Pattern.CASE_INSENSITIVE);
        return all.stream().filter(it -> only.matcher(it.toString()).find()).toList();
    }

    private static void add(List<Cell> all, Language language, String library, Server... servers) {
        for (Server server : servers) {
            all.add(new Cell(language, library, server));
        }
    }

    /** {@return the cells in which a claim that has waited continues} Above READ COMMITTED, PostgreSQL fails it. */
    static List<Cell> withWaitingClaims() {
        return all().stream().filter(it -> it.server != REPEATABLE_READ).toList();
    }

    /** {@return the cells whose database ends a transaction when one of its statements fails} */
    static List<Cell> withPostgres() {
        return all().stream()
                .filter(it -> it.server != MARIADB && it.server != SQLITE)
                .toList();
    }

    /** {@return the cells whose call can meet an open transaction} The types of the others accept only a pool. */
    static List<Cell> withOpenTransactions() {
        return all().stream()
                .filter(it -> switch (it.language) {
                    case JAVA -> it.library.startsWith("spring");
                    case GO -> it.library.equals("pgx");
                    case PYTHON, OLDER_PYTHON, NODE -> true;
                })
                .toList();
    }

    static List<Language> languages() {
        return all().stream().map(Cell::language).distinct().toList();
    }

    @Override
    public String toString() {
        return language + " " + library + " " + server;
    }
}
