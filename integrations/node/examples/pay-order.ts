import { connect, StaleToken } from "holdfast";
import pg from "pg";

const locks = connect(); // or connect(["http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431"])
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

try {
  await locks.transaction("orders/42", pool, { waitMs: 60_000 }, async (client) => {
    await client.query("UPDATE orders SET state = 'paid' WHERE id = 42");
  });
  console.log("paid");
} catch (error) {
  if (!(error instanceof StaleToken)) throw error;
  console.log("refused: the lock has a newer holder");
}
