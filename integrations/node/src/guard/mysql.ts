// Adapts the pools and connections of `mysql2`, with promises or with callbacks.
import { TransactionState } from "./state.js";
import type { Adapter, Link } from "./types.js";

type Command = NodeJS.EventEmitter & { sql?: string; onResult?: (error: Error) => void };
type Result = Record<string, unknown>[] | { affectedRows: number; serverStatus: number };

interface Connection {
  query(options: object, callback: (error: Error | null, result: Result) => void): unknown;
  addCommand(command: Command): Command;
  stream: NodeJS.EventEmitter;
  /** Older versions of `mysql2` do not have it. */
  serverStatus?: number;
}

interface Pool {
  getConnection(callback: (error: Error | null, connection: Connection & { release(): void }) => void): void;
}

const IN_TRANSACTION = 1; // a bit of the server's status
const ENDS_TRANSACTION = /^\s*(commit|rollback(?!\s+(work\s+)?to\b)|begin|start\s+transaction)\b/i;
const states = new WeakMap<Connection, TransactionState>();

/** @internal */
export function adaptMysql2(handle: object): Adapter | undefined {
  // An object with promises wraps one with callbacks.
  const { connection, pool } = handle as { connection?: object; pool?: object };
  const core = [handle, connection, pool].find((it) => typeof (it as { promise?: unknown })?.promise === "function");
  if (core && "addCommand" in core) return { kind: "connection", borrow: (use) => use(linkOf(core as Connection)) };
  if (!(core && "getConnection" in core)) return undefined;
  return {
    kind: "pool",
    async borrow(use) {
      const lent = await new Promise<Connection & { release(): void }>((resolve, reject) =>
        (core as Pool).getConnection((error, it) => (error ? reject(error) : resolve(it))),
      );
      return use(linkOf(lent)).finally(() => lent.release());
    },
  };
}

function linkOf(connection: Connection): Link {
  const state = states.get(connection) ?? observe(connection);
  const link: Link = {
    dialect: "mysql",
    connection,
    execute: (sql, values) =>
      new Promise((resolve, reject) => {
        connection.query({ sql, values, rowsAsArray: false, nestTables: false }, (error, result) => {
          if (error) return reject(error);
          if (Array.isArray(result)) return resolve({ rows: result, rowCount: result.length });
          state.report((result.serverStatus & IN_TRANSACTION) !== 0);
          resolve({ rows: [], rowCount: result.affectedRows });
        });
      }),
    // Only the answer to a statement without rows has the status.
    isInTransaction: () => link.execute("DO 0", []).then(() => state.isOpen === true),
    onEnd: (callback) => state.onEnd(callback),
    beforeCommit: (check) => state.beforeCommit(check),
  };
  return link;
}

/** A connection has no event for the end of a transaction, but each of its commands has one for its own end. */
function observe(connection: Connection): TransactionState {
  const state = new TransactionState();
  const { addCommand } = connection;
  connection.addCommand = (command) => {
    const [refusal, { onResult }] = [state.refusalOf(command.sql), command];
    if (refusal) {
      command.sql = "ROLLBACK";
      command.onResult = () => (onResult ? onResult(refusal) : command.emit("error", refusal));
    }
    command.once("end", () => {
      const isOutside = ((connection.serverStatus ?? IN_TRANSACTION) & IN_TRANSACTION) === 0;
      if (state.isOpen && (isOutside || ENDS_TRANSACTION.test(command.sql ?? ""))) state.report(false);
    });
    return addCommand.call(connection, command);
  };
  connection.stream.once("close", () => state.report(false));
  states.set(connection, state);
  return state;
}
