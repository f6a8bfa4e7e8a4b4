import { defineContract, postgres15, postgresDriver } from "@prisma/orm-postgres/contract-builder";
import postgres from "@prisma/orm-postgres/runtime";
import type { Client } from "holdfast";

const requiredCapabilities = [...postgres15, ...postgresDriver] as const;
const contract = defineContract({ requiredCapabilities }, ({ field, model, type }) => ({
  models: {
    Account: model("Account", {
      fields: {
        id: field.column(type.Int()).id(),
        balance: field.column(type.Int()),
        state: field.column(type.String()),
      },
    }).sql({ table: "accounts" }),
  },
}));

export const open = (url: string) => postgres({ contract, url });

export function debit(locks: Client, db: ReturnType<typeof open>, id: number, amount: number): Promise<boolean> {
  return locks.transaction(`accounts/${id}`, db, async (tx) => {
    const account = tx.orm.public.Account.where({ id });
    const balance = (await account.first())!.balance - amount;
    if (balance >= 0) await account.updateFirst({ balance });
    return balance >= 0;
  });
}
