import { connect, fencedUpdate, StaleToken } from "holdfast";
import pg from "pg";

const locks = connect(); // or connect(["http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431"])
const database = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });

try {
  await locks.withLock("orders/42", { ttlMs: 10_000, waitMs: 60_000 }, (held) =>
    fencedUpdate(database, held, "orders", { set: { state: "paid" }, where: { id: 42 } }),
  );
  console.log("paid");
} catch (error) {
  if (!(error instanceof StaleToken)) throw error;
  console.log("refused: the lock has a newer holder");
}
