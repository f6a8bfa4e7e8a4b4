package io.holdfast.acceptance.guards;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A language, a library and a database for which the manual promises a guard.
 *
 * @param library the name that the driver of the language knows
 * @param title the name in the table of the manual
 * @param canName whether a call can name a transaction of the library, with {@code until} or {@code holdForTransaction}
 */
record Combination(Language language, String library, String title, Server server, boolean canName) {
    enum Language {
        JAVA("Java"),
        PYTHON("Python"),
        /** Debian's Python, with older versions of the libraries. */
        OLDER_PYTHON("Python"),
        NODE("Node.js"),
        GO("Go");

        final String title;

        Language(String title) {
            this.title = title;
        }
    }

    enum Server {
        POSTGRESQL("PostgreSQL"),
        MARIADB("MariaDB");

        final String title;

        Server(String title) {
            this.title = title;
        }
    }

    static List<Combination> all() {
        Server postgres = Server.POSTGRESQL;
        Server maria = Server.MARIADB;
        List<Combination> all = new ArrayList<>();
        add(all, Language.JAVA, "jdbc", "JDBC", false, postgres, maria);
        add(all, Language.JAVA, "jpa", "JPA (Hibernate) without Spring", false, postgres, maria);
        add(all, Language.JAVA, "spring", "Spring's transactions", true, postgres, maria);
        add(all, Language.PYTHON, "django", "Django", true, postgres);
        add(all, Language.PYTHON, "sqlalchemy", "SQLAlchemy", true, postgres, maria);
        add(all, Language.OLDER_PYTHON, "django", "Django", true, postgres, maria);
        add(all, Language.OLDER_PYTHON, "sqlalchemy", "SQLAlchemy", true, postgres, maria);
        add(all, Language.PYTHON, "sqlalchemy-async", "SQLAlchemy with asyncio", true, postgres);
        add(all, Language.OLDER_PYTHON, "sqlalchemy-async", "SQLAlchemy with asyncio", true, maria);
        add(all, Language.PYTHON, "psycopg2", "psycopg2", false, postgres);
        add(all, Language.PYTHON, "psycopg", "psycopg 3", false, postgres);
        add(all, Language.PYTHON, "psycopg-async", "psycopg 3 with asyncio", false, postgres);
        add(all, Language.PYTHON, "asyncpg", "asyncpg", false, postgres);
        add(all, Language.PYTHON, "pymysql", "PyMySQL", false, maria);
        add(all, Language.OLDER_PYTHON, "mysqlclient", "mysqlclient", false, maria);
        add(all, Language.PYTHON, "mysql-connector", "MySQL Connector", false, maria);
        add(all, Language.NODE, "pg", "pg", true, postgres);
        add(all, Language.NODE, "mysql2", "mysql2", true, maria);
        add(all, Language.NODE, "knex", "knex", true, postgres, maria);
        add(all, Language.NODE, "drizzle", "Drizzle", true, postgres, maria);
        add(all, Language.NODE, "typeorm", "TypeORM", true, postgres, maria);
        add(all, Language.GO, "sql", "database/sql with lib/pq or go-sql-driver/mysql", false, postgres, maria);
        return all;
    }

    private static void add(
            List<Combination> all,
            Language language,
            String library,
            String title,
            boolean canName,
            Server... servers) {
        for (Server server : servers) {
            all.add(new Combination(language, library, title, server, canName));
        }
    }

    /** {@return the combinations in whose name {@code -Dguards.only} is found; by default some, and nightly all} */
    static List<Combination> chosen() {
        String some = "^(java (spring postgresql|jdbc mariadb)|python (django|sqlalchemy|psycopg |asyncpg|pymysql)"
                + "|node (pg|knex mariadb)|go )";
        String usual = Boolean.getBoolean("holdfast.nightly") ? "" : some;
        Pattern only = Pattern.compile(System.getProperty("guards.only", usual), Pattern.CASE_INSENSITIVE);
        return all().stream().filter(it -> only.matcher(it.toString()).find()).toList();
    }

    /** {@return all combinations, unless {@code -Dguards.only} chooses some} */
    static List<Combination> ofTheManual() {
        return System.getProperty("guards.only") == null ? all() : chosen();
    }

    /** {@return the chosen combinations that have fenced transactions} */
    static List<Combination> withPostgres() {
        return chosen().stream().filter(Combination::isPostgres).toList();
    }

    /** {@return the chosen combinations in which a call can name its transaction} */
    static List<Combination> reporting() {
        return chosen().stream().filter(Combination::canName).toList();
    }

    /** {@return whether a guard can begin and commit a transaction; in Go, only the program does that} */
    boolean guardCanCommit() {
        return language != Language.GO;
    }

    boolean isPostgres() {
        return server == Server.POSTGRESQL;
    }

    @Override
    public String toString() {
        return language + " " + library + " " + server;
    }
}
