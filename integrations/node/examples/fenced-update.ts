import { connect } from "holdfast";
import pg from "pg";

const locks = connect(); // or connect(["http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431"])
const database = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

await using held = await locks.lock("orders/42", { ttlMs: 10_000, waitMs: 60_000 });
const { rowCount } = await database.query(
  "UPDATE orders SET state = 'paid', last_fencing_token = $1 WHERE id = 42 AND last_fencing_token <= $1",
  [held.token],
);
console.log(rowCount ? "paid" : "refused: the lock has a newer holder");
