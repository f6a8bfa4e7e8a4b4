// The guard with a column for the token. It has the columns and rules of the guards for Java and Python.
import { InvalidArgument, RowMissing, StaleToken, UsageError, checkKeys } from "../errors.js";
import type { Held } from "../held.js";
import { Fence } from "./fence.js";
import { adapt } from "./handles.js";
import type { Database, Handle, Link } from "./types.js";

export interface FencedUpdate {
  /** The new values by column. Without any, the call claims the row, so that earlier holders are refused. */
  set?: Record<string, unknown>;
  /** Numbers to add to columns. */
  add?: Record<string, number | bigint>;
  /** The values that select one row. */
  where: Record<string, unknown>;
  /** Also refuses the same token, for a write that must not be repeated. A claim counts as a write. */
  once?: boolean;
  /** The default is `last_fencing_token`. */
  column?: string;
}

const MAX_TRIES = 3; // the row can be added or changed between the update and the query that explains its failure
const MAX_INT = 2n ** 31n - 1n;
const [RECORD_CHANGED, UNKNOWN_VARIABLE] = [1020, 1193]; // errors of MariaDB
// A locking read then fails if the transaction has a snapshot, and that lacks the row's last change. A plain read could
// tell the same, but would open a snapshot itself. For MySQL, this is a comment.
const CHECK_SNAPSHOT = "/*M! SET STATEMENT innodb_snapshot_isolation=ON FOR */ ";
const LIMIT_WAIT =
  "(SELECT set_config('lock_timeout', COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '20s'), true))" +
  " IS NOT NULL";

/**
 * Updates one row and stores the token in it, or throws `StaleToken` or `RowMissing`. If the handle is in a
 * transaction, the update is part of it, and the lock lasts until its end.
 */
export async function fencedUpdate(
  database: Handle | Database,
  held: Held | bigint,
  table: string,
  update: FencedUpdate,
): Promise<void> {
  checkKeys("option", update, ["where", "set", "add", "once", "column"]);
  if (typeof table !== "string") {
    throw new InvalidArgument(`table has the type ${typeof table}; it must be the name of a table`);
  }
  const { set = {}, add = {}, where = {}, once = false, column = "last_fencing_token" } = update;
  if (Object.keys(where).length === 0 || column in set || column in add) {
    throw new InvalidArgument(`\`where\` must select one row of ${table}, and only the guard may set ${column}`);
  }
  if ([set, add, where].some((it) => Object.values(it).includes(undefined))) {
    throw new InvalidArgument("a value of a fenced update is undefined; write null for NULL");
  }
  const [fence, adapter] = [new Fence(held), adapt(database)];
  fence.check(table);
  await fence.withOnce(once, () => rowKey(table, column, where), (once) =>
    adapter.borrow((link) =>
      fence.write(link, table, () => new RowUpdate(link, fence, table, { set, add, where, once, column }).run()),
    ),
  );
}

/** The database takes 1, 1n and "1" for the same value. */
function rowKey(table: string, column: string, where: FencedUpdate["where"]): string {
  const condition = Object.keys(where)
    .sort()
    .map((name) => [name, where[name]]);
  const asText = (_: string, it: unknown) => (typeof it === "number" || typeof it === "bigint" ? String(it) : it);
  return JSON.stringify([table, column, condition], asText);
}

/** One call of `fencedUpdate` on its connection. */
class RowUpdate {
  readonly #isMysql: boolean;
  readonly #target: string;
  readonly #column: string;
  /** Without the cast, 9 would be newer than 10 in a text column. */
  readonly #stored: string;
  readonly #storedText: string;

  constructor(
    private readonly link: Link,
    private readonly fence: Fence,
    private readonly table: string,
    private readonly update: Required<FencedUpdate>,
  ) {
    this.#isMysql = link.dialect === "mysql";
    this.#target = table
      .split(".")
      .map((it) => this.#quote(it))
      .join(".");
    this.#column = this.#quote(update.column);
    this.#stored = `CAST(${this.#column} AS DECIMAL(19))`;
    this.#storedText = `CAST(${this.#stored} AS ${this.#isMysql ? "CHAR" : "text"}) AS newest`;
  }

  async run(): Promise<void> {
    const { token } = this.fence;
    // MySQL locks the row first. A subquery in the update would take a shared lock, and two writers would deadlock.
    let before = this.#isMysql ? await this.#lockRow() : undefined;
    const isClaim = Object.keys({ ...this.update.set, ...this.update.add }).length === 0;
    if (before && before < token && !isClaim) await this.#checkSnapshot(before);
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      // MySQL can count only the rows that have changed, and a row that has this token already can stay the same.
      const canBeUnchanged = this.#isMysql && before === token;
      this.fence.check(this.table);
      const { rows, rowCount } = await this.#write();
      if (rowCount > 1) throw this.#severalRows(`${rowCount} were written`, true);
      if (rowCount === 1) return token > MAX_INT ? this.#checkStored(rows) : undefined;
      before = await this.#checkRow();
      if (canBeUnchanged && before === token) return;
    }
    const cause = "the row has changed during each try, or a trigger or a policy skips the update";
    throw new StaleToken(`the write to ${this.table} was refused: ${cause}`, "STALE", false, token);
  }

  #write(): ReturnType<Link["execute"]> {
    const { set, add, where, once, column } = this.update;
    const [values, { token }] = [[] as unknown[], this.fence];
    const changes = [
      ...Object.entries({ ...set, [column]: token }).map(
        ([name, it]) => `${this.#quote(name)} = ${this.#bind(values, it)}`,
      ),
      ...Object.entries(add).map(
        ([name, it]) => `${this.#quote(name)} = ${this.#quote(name)} + ${this.#bind(values, it)}`,
      ),
    ];
    const matches = this.#condition(values, where);
    const isNewest = `${this.#column} IS NULL OR ${this.#stored} ${once ? "<" : "<="} ${this.#bind(values, token)}`;
    const sql = `UPDATE ${this.#target} SET ${changes.join(", ")} WHERE ${matches} AND (${isNewest})`;
    if (this.#isMysql) return this.link.execute(sql, values);
    const isOnly = `(SELECT count(*) FROM ${this.#target} WHERE ${matches}) = 1`;
    const returning = token > MAX_INT ? ` RETURNING ${this.#storedText}` : "";
    return this.link.execute(`${sql} AND ${LIMIT_WAIT} AND ${isOnly}${returning}`, values);
  }

  /** MySQL reports an open transaction only for a statement without rows. */
  async #lockRow(): Promise<bigint> {
    try {
      return await this.#checkRow();
    } catch (error) {
      if (error instanceof RowMissing) await this.link.execute("DO 0", []);
      throw error;
    }
  }

  /**
   * The values or the reason of a write can come from a snapshot that lacks the write of an earlier holder. Other
   * servers show the snapshot only to a plain read. That opens one, so mere additions do without it.
   */
  async #checkSnapshot(newest: bigint): Promise<void> {
    const { where, set } = this.update;
    const locking = Object.keys(set).length === 0 ? " FOR UPDATE" : "";
    const seen = await this.#read(where, locking || " /*M! FOR UPDATE */", CHECK_SNAPSHOT).catch((error: unknown) => {
      const { errno } = Object(error) as { errno?: number };
      if (errno === RECORD_CHANGED) return [];
      if (errno !== UNKNOWN_VARIABLE) throw error;
      return this.#read(where, locking);
    });
    // Without a transaction, the row is not locked, and can have a newer token by now.
    if ((seen[0] ?? 0n) >= newest) return;
    const problem = `the write to ${this.table} was refused, because the row has changed since the snapshot of this`;
    const remedy = "Roll back and try again, and claim the row before you read it";
    throw new StaleToken(`${problem} transaction. ${remedy}`, "STALE", false, this.fence.token);
  }

  /** Returns the token of the row, or throws the reason why the row cannot be written. */
  async #checkRow(): Promise<bigint> {
    const { where, once } = this.update;
    const [newest, second] = await this.#read(where);
    if (second !== undefined) throw this.#severalRows("none was written", false);
    if (newest === undefined) {
      throw new RowMissing(`${this.table} has no row with the given ${Object.keys(where).join(", ")}`, "MISSING");
    }
    const { token } = this.fence;
    if (newest > token || (once && newest === token)) throw this.fence.refusal(this.table, newest);
    return newest;
  }

  /** A column that is too small can store another number without an error, and would then accept late writes. */
  async #checkStored(returned: Record<string, unknown>[]): Promise<void> {
    const { set, add, where, column } = this.update;
    const [{ token }, written] = [this.fence, { ...where, ...set }];
    const key = Object.keys(where).flatMap((name) => (name in add ? [] : [[name, written[name]] as const]));
    const stored = this.#isMysql && key.length > 0 ? await this.#read(Object.fromEntries(key)) : returned.map(tokenOf);
    // Outside of a transaction, a newer holder can have written before MySQL is asked.
    const isLost = stored.length === 1 && (this.#isMysql ? stored[0]! < token : stored[0] !== token);
    if (!isLost) return;
    const problem = `${column} of ${this.table} has stored ${stored[0]} for token ${token}`;
    throw new UsageError(`the row was written, but ${problem}; change the type of the column to BIGINT`, "", true);
  }

  /** In MySQL, a plain read would see an old snapshot, or fix the snapshot for the later reads of the application. */
  async #read(where: FencedUpdate["where"], locking = " FOR UPDATE", prefix = ""): Promise<bigint[]> {
    const values: unknown[] = [];
    const sql = `SELECT ${this.#storedText} FROM ${this.#target} WHERE ${this.#condition(values, where)} LIMIT 2`;
    return (await this.link.execute(this.#isMysql ? prefix + sql + locking : sql, values)).rows.map(tokenOf);
  }

  #severalRows(effect: string, mayHaveHappened: boolean): UsageError {
    const message = `\`where\` selects several rows of ${this.table}, so ${effect}; use a unique key`;
    return new UsageError(message, "", mayHaveHappened);
  }

  #condition(values: unknown[], where: FencedUpdate["where"]): string {
    return Object.entries(where)
      .map(([name, it]) => `${this.#quote(name)} ${it === null ? "IS NULL" : `= ${this.#bind(values, it)}`}`)
      .join(" AND ");
  }

  #bind(values: unknown[], value: unknown): string {
    if (!this.#isMysql) return `$${values.push(value)}`;
    if (typeof value === "bigint") return String(value); // as a text, it would be converted to a floating-point number
    // mysql2 would expand an object or an array into several values or conditions.
    const isJson = typeof value === "object" && value && !(value instanceof Date) && !ArrayBuffer.isView(value);
    values.push(isJson ? JSON.stringify(value) : value);
    return "?";
  }

  #quote(name: string): string {
    if (!this.#isMysql) return `"${name.replaceAll('"', '""')}"`;
    if (name.includes("?")) {
      throw new InvalidArgument(`the name ${name} has a "?", which mysql2 takes for a placeholder; rename it`);
    }
    return `\`${name.replaceAll("`", "``")}\``;
  }
}

function tokenOf(row: Record<string, unknown>): bigint {
  return BigInt(String(row.newest ?? 0));
}
