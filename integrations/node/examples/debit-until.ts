import { claim, connect, fencedUpdate } from "holdfast";
import knex from "knex";

const locks = connect(); // or connect(["http://lock-1:7431", "http://lock-2:7431", "http://lock-3:7431"])
const database = knex({ client: "pg", connection: process.env.DATABASE_URL });

const result = await database.transaction((trx) =>
  // The lock lasts until the commit or the rollback.
  locks.withLock("accounts/1", { until: trx, waitMs: 60_000 }, async (held) => {
    const account = await claim(trx, held, "accounts", { where: { id: 1 } }); // earlier holders can no longer write
    const balance = Number(account.balance) - 30;
    if (balance >= 0) await fencedUpdate(trx, held, "accounts", { set: { balance }, where: { id: 1 } });
    return balance >= 0 ? "debited" : "declined";
  }),
);
console.log(result);
await database.destroy();
