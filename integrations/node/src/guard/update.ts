// The guard with a column for the token: claim the row, read it, write it.
import { InvalidArgument, RowMissing, UsageError, checkKeys } from "../errors.js";
import type { Held } from "../held.js";
import { Fence } from "./fence.js";
import { adapt, type Adapter, type Row } from "./handles.js";
import { modelOf, type Model } from "./models.js";
import type { Database, Dialect, Handle } from "./types.js";

export interface Claim {
  /** The values that select one row; null stands for NULL. A key can end with a comparison, as in `"balance >="`. */
  where: Record<string, unknown>;
  /** The default is `last_fencing_token`. */
  column?: string;
}

export interface FencedUpdate extends Claim {
  /** The new values by column. */
  set?: Record<string, unknown>;
  /** Numbers to add to columns. */
  add?: Record<string, number | bigint>;
}

export interface Overwrite extends FencedUpdate {
  /** Also refuses the same token, for a write that must not be repeated. */
  once?: boolean;
}

/** The name of a table, a table of Drizzle, or an entity of TypeORM. With a model, the keys are its properties. */
type Table = string | object;

/** The type of the result of a claim. */
type RowOf<T> = T extends { $inferSelect: infer Selected }
  ? Selected
  : T extends abstract new (...values: never[]) => infer Entity
    ? Entity
    : Record<string, unknown>;

type Condition = [key: string, operator: string, value: unknown];

const MAX_TRIES = 3; // the row can be added or changed between the update and the query that explains its failure
const MAX_INT = 2n ** 31n - 1n;

/**
 * Stores the token in one row and returns that row, or throws `StaleToken` or `RowMissing`. From then on, the row
 * refuses earlier holders. If the handle is in a transaction, the claim is part of it.
 */
export async function claim<T extends Table>(
  database: Handle | Database,
  held: Held | bigint,
  table: T,
  row: Claim,
): Promise<RowOf<T>> {
  checkKeys("option", row, ["where", "column"]);
  return (await (await RowGuard.of(database, held, table, row, false)).claim()) as RowOf<T>;
}

/**
 * Updates a row that this holder has claimed. Throws `UsageError` without that claim, and otherwise as `claim`. Without
 * `set` and `add`, the call is the claim.
 */
export async function fencedUpdate(
  database: Handle | Database,
  held: Held | bigint,
  table: Table,
  update: FencedUpdate,
): Promise<void> {
  checkKeys("option", update, ["where", "set", "add", "column"]);
  const writes = Object.keys({ ...update.set, ...update.add }).length > 0;
  await (await RowGuard.of(database, held, table, update, writes)).write();
}

/** Like `fencedUpdate`, but needs no claim. Use it only for a write that depends on no earlier read. */
export async function overwrite(
  database: Handle | Database,
  held: Held | bigint,
  table: Table,
  update: Overwrite,
): Promise<void> {
  checkKeys("option", update, ["where", "set", "add", "once", "column"]);
  await (await RowGuard.of(database, held, table, update, false)).write();
}

/** One claim or write. */
class RowGuard {
  readonly #isMysql: boolean;
  readonly #title: string;
  readonly #target: string;
  readonly #conditions: Condition[];
  /** Without the cast, 9 would be newer than 10 in a text column. */
  readonly #stored: string;

  static async of(database: unknown, held: Held | bigint, table: Table, update: Overwrite, needsClaim: boolean) {
    const { set = {}, add = {}, where = {}, once = false, column = "last_fencing_token" } = update;
    const [fence, adapter] = [new Fence(held), adapt(database)];
    const model = modelOf(table, adapter);
    const title = model.path.join(".");
    if (Object.keys(where).length === 0 || column in set || column in add) {
      throw new InvalidArgument(`\`where\` must select one row of ${title}, and only the guard may set ${column}`);
    }
    if ([set, add, where].some((it) => Object.values(it).includes(undefined))) {
      throw new InvalidArgument("a value of a fenced update is undefined; write null for NULL");
    }
    const [name] = [set, add, where].flatMap(Object.entries).find(([, it]) => isExpression(it)) ?? [];
    if (name !== undefined) {
      const problem = `the value of ${name} is a function or an expression of SQL`;
      throw new InvalidArgument(`${problem}; it must be a value. To change a number, use \`add\``);
    }
    fence.check(title);
    return new RowGuard(adapter, await adapter.dialect(), fence, model, { set, add, where, once, column }, needsClaim);
  }

  private constructor(
    private readonly adapter: Adapter,
    private readonly dialect: Dialect,
    private readonly fence: Fence,
    private readonly model: Model,
    private readonly update: Required<Overwrite>,
    private readonly needsClaim: boolean,
  ) {
    this.#isMysql = dialect === "mysql";
    this.#title = model.path.join(".");
    this.#target = model.path.map((it) => this.#quote(it)).join(".");
    this.#stored = `COALESCE(CAST(${this.#quote(update.column)} AS DECIMAL(19)), 0)`;
    this.#conditions = Object.entries(update.where).map(([text, value]) => {
      const [, key = text, operator = "="] = /^(.+?) *(<=|>=|!=|<|>)$/.exec(text) ?? [];
      if (value !== null || operator === "=" || operator === "!=") return [key, operator, value];
      throw new InvalidArgument(`the value of "${text}" is null; it must be one that can be compared`);
    });
  }

  async claim(): Promise<Row> {
    await this.write();
    const row = await this.#readAccepted(`${await this.adapter.allColumns(this.#target)}, `);
    delete row.holdfasttoken;
    return this.model.fromDatabase({ ...row });
  }

  async write(): Promise<void> {
    const { token } = this.fence;
    // In MySQL, check the row with a separate locking query first. A subquery in the update would take a shared lock
    // before the exclusive one, and two writers would deadlock.
    let before = this.#isMysql ? tokenOf(await this.#readAccepted()) : 0n;
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const { rowCount } = await this.#sendUpdate();
      if (rowCount > 1) throw this.#severalRows(`${rowCount} were written`, true);
      if (rowCount === 1) return this.#checkColumn();
      const newest = tokenOf(await this.#readAccepted());
      // MySQL may not count a row that already has the new values.
      if (this.#isMysql && before === token && newest === token) return;
      before = newest;
    }
    const cause = "the row has changed during each try, or a trigger or a policy skips the update";
    throw new UsageError(`nothing was written to ${this.#title}: ${cause}`);
  }

  #sendUpdate(): ReturnType<Adapter["execute"]> {
    this.fence.check(this.#title);
    const { set, add, once, column } = this.update;
    const [values, { token }] = [[] as unknown[], this.fence];
    const changes = [
      ...Object.entries(set).map(([key, it]) => `${this.#name(key)} = ${this.#bind(values, key, it)}`),
      ...Object.entries(add).map(
        ([key, it]) => `${this.#name(key)} = ${this.#name(key)} + ${this.#bind(values, key, it)}`,
      ),
      `${this.#quote(column)} = ${token}`,
    ];
    const sql =
      `UPDATE ${this.#target} SET ${changes.join(", ")} WHERE ${this.#matches(values, this.#conditions)}` +
      ` AND ${this.#stored} ${this.needsClaim ? "=" : once ? "<" : "<="} ${token}`;
    if (this.#isMysql) return this.adapter.execute(sql, values);
    const count = `(SELECT count(*) FROM ${this.#target} WHERE ${this.#matches(values, this.#conditions)})`;
    return this.adapter.execute(`${sql} AND ${count} = 1 RETURNING 1 AS written`, values);
  }

  /** Returns the row, or throws the reason why it refuses the token. */
  async #readAccepted(columns = ""): Promise<Row> {
    const [row, second] = await this.#read(this.#conditions, columns);
    if (second) throw this.#severalRows("none was written", false);
    if (!row) {
      const keys = Object.keys(this.update.where).join(", ");
      throw new RowMissing(`${this.#title} has no row with the given ${keys}`, "MISSING");
    }
    const [{ token }, newest] = [this.fence, tokenOf(row)];
    if (newest > token || (this.update.once && newest === token)) throw this.fence.refusal(this.#title, newest);
    if (this.needsClaim && newest !== token) {
      throw new UsageError(
        `nothing was written: token ${token} has not claimed the row of ${this.#title}. Call \`claim\` before you` +
          " read the row. If the write depends on no read, call `overwrite`. `locks.transaction` needs neither",
      );
    }
    return row;
  }

  /** A column that is too small can store another number without an error, and would then accept late writes. */
  async #checkColumn(): Promise<void> {
    const [{ set, add, column }, { token }] = [this.update, this.fence];
    const key = this.#conditions.flatMap(([name, operator, value]): Condition[] =>
      operator === "=" && !(name in add) ? [[name, "=", name in set ? set[name] : value]] : [],
    );
    const rows = token > MAX_INT && !this.needsClaim && key.length > 0 ? await this.#read(key) : [];
    if (rows.length !== 1 || tokenOf(rows[0]!) >= token) return;
    const problem = `${column} of ${this.#title} has stored ${tokenOf(rows[0]!)} for token ${token}`;
    throw new UsageError(`the row was written, but ${problem}; change the type of the column to BIGINT`, "", true);
  }

  /**
   * Reads the matching rows, at most two. In MySQL, the query uses FOR UPDATE. A plain read would see an old snapshot
   * of the transaction, or would begin a snapshot that makes the later reads of the application out of date.
   */
  async #read(conditions: Condition[], columns = ""): Promise<Row[]> {
    const values: unknown[] = [];
    // The name has no underscore, because a library can change the names of a result to camel case.
    const token = `CAST(${this.#stored} AS ${this.#isMysql ? "char" : "text"}) AS holdfasttoken`;
    const sql = `SELECT ${columns}${token} FROM ${this.#target} WHERE ${this.#matches(values, conditions)} LIMIT 2`;
    return (await this.adapter.execute(this.#isMysql ? `${sql} FOR UPDATE` : sql, values)).rows;
  }

  #severalRows(effect: string, mayHaveHappened: boolean): UsageError {
    const message = `\`where\` selects several rows of ${this.#title}, so ${effect}; use a unique key`;
    return new UsageError(message, "", mayHaveHappened);
  }

  #matches(values: unknown[], conditions: Condition[]): string {
    const test = ([key, operator, it]: Condition) =>
      it === null ? `IS ${operator === "=" ? "" : "NOT "}NULL` : `${operator} ${this.#bind(values, key, it)}`;
    return conditions.map((it) => `${this.#name(it[0])} ${test(it)}`).join(" AND ");
  }

  #bind(values: unknown[], key: string, given: unknown): string {
    const column = this.model.column(key);
    const value = given !== null && this.model.toDatabase ? this.model.toDatabase(key, given) : given;
    // Write a bigint into the SQL text. As a parameter it would be sent as text, which MySQL would convert to a
    // floating-point number.
    if (typeof value === "bigint") return `(${value})`;
    // Send arrays and objects as JSON, because a driver would guess whether an array is JSON, or expand it into several
    // values. PostgreSQL then converts the JSON to the type of the column.
    const isJson = Object(value) === value && !(value instanceof Date) && !ArrayBuffer.isView(value);
    if (!isJson || (this.dialect === "postgresql" && hasMethod(value, "toPostgres"))) {
      values.push(value);
      return "?";
    }
    if (this.dialect !== "postgresql") {
      const json = toJson(value);
      values.push(json.startsWith('"') ? JSON.parse(json) : json); // a decimal or a time stands for its text
      return "?";
    }
    values.push(toJson({ [column]: value }));
    return `(jsonb_populate_record(NULL::${this.#target}, CAST(CAST(? AS text) AS jsonb))).${this.#quote(column)}`;
  }

  #name(key: string): string {
    return this.#quote(this.model.column(key));
  }

  #quote(name: string): string {
    if (name.includes("?")) throw new InvalidArgument(`the name ${name} has a "?", which is a placeholder; rename it`);
    // Use backticks in SQLite too, because SQLite treats an unknown name in double quotes as a string.
    const mark = this.dialect === "postgresql" ? '"' : "`";
    return mark + name.replaceAll(mark, mark + mark) + mark;
  }
}

function hasMethod(value: unknown, name: string): boolean {
  return typeof Object(value)[name] === "function";
}

/**
 * Tells whether a value is an SQL expression of a library. In TypeORM, that is a function. The expressions of Drizzle,
 * knex and Kysely are recognized by their methods.
 */
function isExpression(value: unknown): boolean {
  return typeof value === "function" || ["getSQL", "toQuery", "toOperationNode"].some((it) => hasMethod(value, it));
}

/** Writes a bigint as a number with all its digits. */
function toJson(value: unknown): string {
  const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };
  return JSON.stringify(value, (_, it: unknown) => (typeof it === "bigint" ? rawJSON(String(it)) : it));
}

function tokenOf(row: Row): bigint {
  return BigInt(String(row.holdfasttoken).replace(/\.0$/, ""));
}
