// The handles that the guards accept. The types are structural, so that no database library has to be installed.

/** "mysql" includes MariaDB. */
export type Dialect = "postgresql" | "mysql" | "sqlite";

/** An open transaction of a library that the guards do not know. Use one object for each transaction. */
export interface Transaction {
  /** The placeholders are `$1`, `$2` and so on with "postgresql", and otherwise `?`. */
  readonly dialect: Dialect;
  /** Runs one statement. `rowCount` is the number of rows that an `UPDATE` has affected. */
  execute(sql: string, values: unknown[]): Promise<{ rows: Record<string, unknown>[]; rowCount: number }>;
  /** For `until`: calls a function once, after the commit or the rollback, and at once if that is over. */
  onEnd?(callback: () => void): void;
  /** For `until`: calls a function just before the commit, and rolls back if it throws. */
  beforeCommit?(check: () => void): void;
}

/** Begins the transactions of a library that the guards do not know. */
export interface TransactionSource<T extends Transaction = Transaction> {
  /** Runs work in a new transaction. Commits after the work, or rolls back after its error and throws that. */
  beginTransaction<R>(work: (transaction: T) => Promise<R>): Promise<R>;
}

/** An object whose `query` is that of `pg`: a `Pool`, a `Client`, or a wrapper of one. */
export interface Database {
  query(sql: string, values?: unknown[]): Promise<{ command: string; rowCount: number | null; rows: unknown[] }>;
}

type Method = (...values: never[]) => unknown;
type Pg = Database & ({ totalCount: number; connect: Method } | { escapeIdentifier: Method });
type Mysql2 = { execute: Method; escapeId: Method } | { execute: Method; getConnection: Method };
type Sqlite = { prepare: Method; exec: Method };
type Knex = { transactionProvider: Method };
type Drizzle = { transaction: Method; $with: Method };
type Kysely = { executeQuery: Method; selectFrom: Method };
type Prisma = { $queryRawUnsafe: Method } | { orm: unknown; raw: unknown; transaction: Method };
type EntityManager = { transaction: Method; getRepository: Method; save: Method };
type TypeOrm = EntityManager | { manager: EntityManager };
type Orm = Knex | Drizzle | Kysely | Prisma | TypeOrm;

/** A pool, a connection or a transaction of a library that the guards know. */
export type Handle = Pg | Mysql2 | Sqlite | Orm | Transaction | TransactionSource;

type Work<T> = (transaction: T) => never;

/** What the work of a transaction gets: the transaction object of the library, or a connection. */
export type Connection<D> = D extends { totalCount: number; query: infer Query }
  ? D extends { connect(): Promise<infer Client>; connect(callback: never): void }
    ? Client
    : { query: Query }
  : D extends { getConnection(): Promise<infer Lent> }
    ? Lent
    : D extends { promise(): infer WithPromises }
      ? Connection<WithPromises>
      : D extends { transactionProvider(): () => Promise<infer OfKnex> }
        ? OfKnex
        : D extends { selectFrom: Method; transaction(): { execute(work: Work<infer OfKysely>): unknown } }
          ? OfKysely
          : D extends ({ $with: Method } | { orm: unknown }) & { transaction(work: Work<infer Inner>): unknown }
            ? Inner
            : D extends { $transaction: Method }
              ? Omit<D, "$connect" | "$disconnect" | "$on" | "$use" | "$extends">
              : D extends { manager: infer Manager extends EntityManager }
                ? Manager
                : D extends TransactionSource<infer Own>
                  ? Own
                  : D;
