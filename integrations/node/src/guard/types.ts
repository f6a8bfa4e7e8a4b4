// The handles that the guards accept. The types are structural, so that no database library has to be installed.

/**
 * An open transaction on one connection. The guards adapt `pg`, `mysql2`, knex, Drizzle and TypeORM to this interface
 * themselves. Implement it for any other library, with one object for each transaction.
 * docs/developers/guard-reference.md has an example under "Prisma".
 */
export interface Transaction {
  /** The placeholders are `$1`, `$2` and so on with "postgresql", and `?` with "mysql", which includes MariaDB. */
  readonly dialect: "postgresql" | "mysql";
  /** Runs one statement. `rowCount` is the number of rows that an `UPDATE` has affected. */
  execute(sql: string, values: unknown[]): Promise<{ rows: Record<string, unknown>[]; rowCount: number }>;
  /** Calls a function once, after the commit or the rollback, and at once if that is over. */
  onEnd(callback: () => void): void;
  /** Calls a function just before the commit, and rolls back if it throws. */
  beforeCommit(check: () => void): void;
}

/** An object whose `query` is that of `pg`: a `Pool`, a `Client`, or a wrapper of one. */
export interface Database {
  query(sql: string, values?: unknown[]): Promise<{ command: string; rowCount: number | null; rows: unknown[] }>;
}

type Method = (...values: never[]) => unknown;
type Pg = Database & ({ totalCount: number; connect: Method } | { escapeIdentifier: Method });
type Mysql2 = { execute: Method; escapeId: Method } | { execute: Method; getConnection: Method };
type Knex = { transactionProvider: Method };
type Drizzle = { transaction: Method; execute: Method; $with: Method };
type EntityManager = { transaction: Method; getRepository: Method; save: Method };
type TypeOrm = EntityManager | { manager: EntityManager };

/** A pool, a connection or a transaction of a library that the guards know. */
export type Handle = Pg | Mysql2 | Knex | Drizzle | TypeOrm | Transaction;

/** What the work of a fenced transaction gets: the transaction object of the library, or a connection of `pg`. */
export type Connection<D> = D extends { totalCount: number; query: infer Query }
  ? D extends { connect(): Promise<infer Client>; connect(callback: never): void }
    ? Client
    : { query: Query }
  : D extends { transactionProvider(): () => Promise<infer KnexTransaction> }
    ? KnexTransaction
    : D extends { $with: Method; transaction(work: (transaction: infer DrizzleTransaction) => never): unknown }
      ? DrizzleTransaction
      : D extends { manager: infer Manager extends EntityManager }
        ? Manager
        : D;

/** @internal One connection, which can be outside of a transaction. */
export interface Link extends Omit<Transaction, "onEnd" | "beforeCommit">, Partial<Pick<Transaction, "beforeCommit">> {
  /** The object of the driver, which is the same for all handles of the connection. */
  readonly connection: object;
  isInTransaction(): Promise<boolean>;
  /** Calls back at once if the last statement has left no transaction open. Is missing if the end cannot be seen. */
  onEnd?(callback: () => void): void;
}

/** @internal How a guard uses one handle. */
export interface Adapter {
  /** A pool lends any of its connections. A wrapper can send each statement to another one. */
  readonly kind: "pool" | "connection" | "wrapper";
  /** What the work of a fenced transaction gets if it joins an open transaction. */
  readonly joined?: unknown;
  borrow<T>(use: (link: Link) => Promise<T>): Promise<T>;
  /** Runs work in a new transaction of the library, and passes it the handle of that transaction. */
  begin?<T>(work: (handle: unknown) => Promise<T>): Promise<T>;
}
