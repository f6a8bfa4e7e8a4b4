// Prisma for the driver of the tests, as in ../../test/libraries.ts.
import { PrismaPg } from "@prisma/adapter-pg";
import { PrismaClient, type Prisma } from "@prisma/client";
import type { Library } from "../../test/libraries.js";
import { open } from "./debit.ts";

export function prisma8(url: string): Library<Pick<ReturnType<typeof open>, "orm" | "raw" | "execute">> {
  const pool = open(url);
  return {
    pool,
    sql: (it, text) => it.execute(it.raw.sql(Object.assign([text], { raw: [text] })).affectedCount().build()),
    balance: async (it, id) => (await it.orm.public.Account.where({ id }).first())!.balance,
    change: (it, id, changes) => it.orm.public.Account.where({ id }).updateFirst(changes),
    transaction: (work) => pool.transaction(work),
  };
}

export function prisma7(url: string): Library<Prisma.TransactionClient> {
  const transactionOptions = { maxWait: 60_000, timeout: 60_000 };
  const pool = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }), transactionOptions });
  return {
    pool,
    sql: (it, text) => it.$executeRawUnsafe(text),
    balance: async (it, id) => (await it.account.findUniqueOrThrow({ where: { id } })).balance,
    change: (it, id, data) => it.account.update({ where: { id }, data }),
    transaction: (work) => pool.$transaction(work),
  };
}
