// Presents a token to the table of fencing tokens. The clients for the other languages send the same statements.
import { inspect } from "node:util";
import { HoldEnded, InvalidArgument, StaleToken, UsageError } from "../errors.js";
import { Held } from "../held.js";
import { reportRefusal } from "../telemetry.js";
import type { LeaseUse } from "../lease-use.js";
import { describes, type Adapter } from "./handles.js";

const NOT_INSTALLED = /^(3F000|42883|1146)$|no such table/;

/** @internal The hold or the bare token that a guard was given. */
export class Fence {
  readonly token: bigint;
  readonly #use?: LeaseUse;

  constructor(held: Held | bigint) {
    const token: unknown = typeof held === "object" ? held?.token : held;
    if (typeof token !== "bigint" || token <= 0) {
      throw new InvalidArgument(`held is ${inspect(held)}; it must be a held lock, or its token as a bigint`);
    }
    this.token = token;
    this.#use = Held.useOf(held);
    if (this.#use && this.#use.lease.request.terms.mode !== "EXCLUSIVE") {
      throw new InvalidArgument(
        "a guard needs an exclusive lock, because the holders of a shared lock or a semaphore would refuse each" +
          " other's tokens",
      );
    }
  }

  /** Throws if the hold is known to have ended. */
  check(resource: string): void {
    if (!this.#use || this.#use.isHeld()) return;
    const { message } = this.#use.error!;
    throw new HoldEnded(`the write to ${resource} was refused: ${message}`, this.token);
  }

  refusal(resource: string, newest: bigint): StaleToken {
    const { token } = this;
    const cause =
      newest === token ? "has claimed it or has written already" : `is stale, and the newest one is ${newest}`;
    const message = `the write to ${resource} was refused: token ${token} ${cause}`;
    reportRefusal(resource, token, newest);
    return new StaleToken(message, "STALE", false, token, newest);
  }

  /** Locks the rows of the resources until the transaction ends, or throws `StaleToken`. */
  async present(transaction: Adapter, resources: readonly string[], once: boolean): Promise<void> {
    const [dialect, sorted] = [await transaction.dialect(), resources.toSorted()];
    if (once && dialect !== "postgresql") throw new InvalidArgument(`\`once\` needs PostgreSQL, not ${dialect}`);
    this.check(sorted.join(", "));
    try {
      if (dialect === "postgresql") await this.#callFunction(transaction, sorted, once);
      else await this.#writeTable(transaction, sorted, dialect === "mysql");
    } catch (error) {
      if (!describes(error, NOT_INSTALLED)) throw error;
      const command = { postgresql: "postgres", mysql: "mariadb", sqlite: "sqlite" }[dialect];
      const remedy = `create it with the SQL of \`holdfast guard ${command}\``;
      throw Object.assign(new UsageError(`the database has no table for fencing tokens; ${remedy}`), { cause: error });
    }
    // Check the lock again, because the statement can have waited for an earlier holder.
    this.check(sorted.join(", "));
  }

  async #callFunction(transaction: Adapter, resources: string[], once: boolean): Promise<void> {
    for (const name of resources) {
      const sql = `SELECT holdfast.present(?, ${this.token}, ${!once})::text AS newest`;
      const { newest } = (await transaction.execute(sql, [name])).rows[0]!;
      if (newest !== null) throw this.refusal(name, BigInt(newest as string));
    }
  }

  /**
   * Writes the token to the rows of the resources, and then reads their newest token. The query must come after the
   * write, because the first query begins the snapshot of the transaction. A snapshot from before all rows are locked
   * could miss the commit of the previous holder.
   */
  async #writeTable(transaction: Adapter, resources: string[], isMysql: boolean): Promise<void> {
    const rows = resources.map(() => `(?, ${this.token})`).join(", ");
    const keepNewest = isMysql
      ? "ON DUPLICATE KEY UPDATE token = GREATEST(token, VALUES(token))"
      : "ON CONFLICT (resource) DO UPDATE SET token = max(token, excluded.token)";
    await transaction.execute(`INSERT INTO holdfast_fencing (resource, token) VALUES ${rows} ${keepNewest}`, resources);
    const names = `''${", ?".repeat(resources.length)}`;
    const sql = `SELECT CAST(max(token) AS char) AS newest FROM holdfast_fencing WHERE resource IN (${names})`;
    const newest = BigInt(String((await transaction.execute(sql, resources)).rows[0]?.newest ?? 0));
    if (newest !== this.token) throw this.refusal(resources.join(", "), newest);
  }
}
