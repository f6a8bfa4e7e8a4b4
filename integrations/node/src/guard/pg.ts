// Adapts the pools and clients of `pg`, and wrappers of their `query`.
import { types } from "node:util";
import { HoldfastError, UsageError } from "../errors.js";
import { TransactionState } from "./state.js";
import type { Adapter, Database, Link } from "./types.js";

interface Client extends Database, NodeJS.EventEmitter {
  /** Emits the messages of the server. The native client has none. */
  connection?: NodeJS.EventEmitter;
  readyForQuery?: boolean;
}

interface Pool extends Database {
  totalCount: number;
  connect(): Promise<Client & { release(isBroken: boolean): void }>;
}

const states = new WeakMap<Client, TransactionState>();
const provenWrappers = new WeakSet<Database>();
const nesting = new WeakSet<object>();
let savepoints = 0;

/** @internal */
export function adaptPg(handle: object): Adapter | undefined {
  if (!("query" in handle && "connect" in handle)) return undefined;
  if ("totalCount" in handle) {
    const pool = handle as Pool;
    return hasChangedQuery(pool) ? { ...adaptPool(pool), borrow: (use) => use(plainLink(pool)) } : adaptPool(pool);
  }
  if (!("connectionParameters" in handle && "on" in handle)) return undefined;
  const client = handle as unknown as Client;
  return {
    kind: "connection",
    joined: client,
    borrow: (use) => use(linkOf(client)),
    begin: (work) => inTransaction(client, work, () => {}),
  };
}

/** @internal Accepts an object with `query` only after a read has shown that its results are those of `pg`. */
export function adaptWrapper(wrapper: Database, refusal: () => Error): Adapter {
  return {
    kind: "wrapper",
    async borrow(use) {
      if (!provenWrappers.has(wrapper)) {
        const result = await wrapper.query("SELECT 1 AS holdfast", []);
        if (typeof result?.rowCount !== "number") throw refusal();
        provenWrappers.add(wrapper);
      }
      return use(plainLink(wrapper));
    },
  };
}

/** A subclass or a proxy can choose a schema or a transaction in `query`, so a single update must not bypass it. */
function hasChangedQuery(pool: object): boolean {
  if (types.isProxy(pool) || Object.hasOwn(pool, "query")) return true;
  let owner = pool;
  while (!Object.hasOwn(owner, "query")) owner = Object.getPrototypeOf(owner) as object;
  return !Object.hasOwn(owner, "totalCount");
}

function adaptPool(pool: Pool): Adapter {
  async function lend<T>(use: (client: Client, onBroken: () => void) => Promise<T>): Promise<T> {
    const client = await pool.connect();
    let isBroken = false;
    const onBroken = () => void (isBroken = true);
    client.on("error", onBroken); // without a listener, the error of a lent connection ends the process
    try {
      return await use(client, onBroken);
    } finally {
      client.release(isBroken);
      client.off("error", onBroken);
    }
  }
  return {
    kind: "pool",
    borrow: (use) =>
      lend((client, onBroken) =>
        use(linkOf(client)).catch((error: { severity?: string }) => {
          // After a timeout of the client or a fatal error, the connection is not fit for the next user.
          if (!(error instanceof HoldfastError) && error.severity !== "ERROR") onBroken();
          throw error;
        }),
      ),
    begin: (work) => lend((client, onBroken) => inTransaction(client, work, onBroken)),
  };
}

async function inTransaction<T>(client: Client, work: (client: Client) => Promise<T>, onBroken: () => void) {
  try {
    await client.query("BEGIN");
    const result = await work(client);
    if ((await client.query("COMMIT")).command !== "COMMIT") throw rolledBack();
    return result;
  } catch (error) {
    await client.query("ROLLBACK").catch(onBroken);
    throw error;
  }
}

/** @internal */
export function rolledBack(): UsageError {
  return new UsageError("the transaction was rolled back, because the work has ignored the error of a statement");
}

function plainLink(database: Database): Link {
  return {
    dialect: "postgresql",
    connection: database,
    async execute(sql, values) {
      const { rows, rowCount } = await database.query(sql, values);
      return { rows: rows as Record<string, unknown>[], rowCount: rowCount ?? 0 };
    },
    // The two times are equal only in the first statement of a transaction.
    isInTransaction: async () =>
      (await database.query("SELECT 1 WHERE transaction_timestamp() <> statement_timestamp()", [])).rowCount === 1,
  };
}

function linkOf(client: Client): Link {
  if (!client.connection?.prependListener) return plainLink(client);
  const state = states.get(client) ?? observe(client, client.connection);
  return {
    ...plainLink(client),
    async isInTransaction() {
      // The answer to an empty statement has the state after all statements that were sent before it.
      if (state.isOpen === undefined || !client.readyForQuery) await client.query(";");
      return state.isOpen === true;
    },
    onEnd: (callback) => state.onEnd(callback),
    beforeCommit: (check) => state.beforeCommit(check),
  };
}

/** PostgreSQL ends each answer with the state of the transaction, which is "I" outside of one. */
function observe(client: Client, messages: NodeJS.EventEmitter): TransactionState {
  const state = new TransactionState();
  messages.prependListener("readyForQuery", ({ status }: { status: string }) => state.report(status !== "I"));
  messages.once("end", () => state.report(false));
  states.set(client, state);
  checkCommits(client as unknown as { query: Query }, state);
  return state;
}

type Query = (statement: unknown, ...rest: unknown[]) => unknown;

/** Each library commits through `query`, with a promise or a callback. */
function checkCommits(client: { query: Query }, state: TransactionState): void {
  const own = Object.hasOwn(client, "query") ? client.query : undefined;
  const query: Query = (...values) => (own ?? Object.getPrototypeOf(client).query).apply(client, values);
  client.query = (statement, ...rest) => {
    const config = statement as { text?: string; callback?: unknown } | undefined;
    const refusal = state.refusalOf(config?.text ?? statement);
    if (!refusal) return query(statement, ...rest);
    const callback = [...rest, config?.callback].find((it) => typeof it === "function");
    if (callback) return query("ROLLBACK", () => callback(refusal));
    return new Promise((_, reject) => query("ROLLBACK", () => reject(refusal)));
  };
}

/** @internal */
export function newSavepoint(): string {
  return `holdfast_${++savepoints}`;
}

/**
 * @internal Turns a transaction that the work begins on the connection into a savepoint, as in
 * `drizzle(sql).transaction(…)`. PostgreSQL would ignore its `BEGIN`, and its `COMMIT` would end the fenced one.
 */
export async function withNestedTransactions<T>(link: Link, work: () => T | Promise<T>): Promise<T> {
  const client = link.connection as { query: Query };
  if (!states.has(client as unknown as Client) || nesting.has(client)) return work();
  const [{ query }, open] = [client, [] as string[]];
  function translate(text: string): string {
    if (/^\s*(begin|start)\b[^;]*\b(isolation|read|deferrable)\b/i.test(text)) {
      throw new UsageError("a transaction inside a fenced one cannot have options; give them to the outer transaction");
    }
    const verb = /^\s*(begin|start|commit|rollback)(\s+(work|transaction))?[\s;]*$/i.exec(text)?.[1]?.toLowerCase();
    if (verb === "commit") return open.length > 0 ? `RELEASE SAVEPOINT ${open.pop()}` : text;
    if (verb === "rollback") return open.length > 0 ? `ROLLBACK TO SAVEPOINT ${open.pop()}` : text;
    if (!verb) return text;
    open.push(newSavepoint());
    return `SAVEPOINT ${open.at(-1)}`;
  }
  let isRestored = false;
  function restore(): void {
    if (isRestored) return;
    isRestored = true;
    nesting.delete(client);
    client.query = query;
  }
  nesting.add(client);
  client.query = (statement, ...rest) => {
    if (typeof statement === "string") return query.call(client, translate(statement), ...rest);
    const given = (statement as { text?: string } | undefined)?.text;
    const text = given && translate(given);
    return query.call(client, text === given ? statement : { ...(statement as object), text }, ...rest);
  };
  link.onEnd!(restore); // the work can end the transaction and return the connection to its pool
  try {
    return await work();
  } finally {
    restore();
  }
}
