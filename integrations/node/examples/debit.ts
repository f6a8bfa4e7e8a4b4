import { connect, fencedUpdate } from "holdfast";
import pg from "pg";

const locks = connect(); // or connect(["http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431"])
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

const result = await locks.withLock("accounts/1", { waitMs: 60_000 }, async (held) => {
  const sql = await pool.connect();
  try {
    await sql.query("BEGIN");
    await fencedUpdate(sql, held, "accounts", { where: { id: 1 } }); // claim: earlier holders can no longer write
    const { rows } = await sql.query("SELECT balance FROM accounts WHERE id = 1");
    const balance = Number(rows[0].balance) - 30;
    if (balance >= 0) await fencedUpdate(sql, held, "accounts", { set: { balance }, where: { id: 1 } });
    await sql.query("COMMIT");
    return balance >= 0 ? "debited" : "declined";
  } catch (error) {
    await sql.query("ROLLBACK");
    throw error;
  } finally {
    sql.release();
  }
});
console.log(result);
