import type { Prisma, PrismaClient } from "@prisma/client";
import { fencedUpdate, type Client, type Transaction } from "holdfast";

/** Like `prisma.$transaction`, but the work also gets a handle for guards and for `until`. */
export async function transaction<T>(
  prisma: PrismaClient,
  work: (tx: Prisma.TransactionClient, handle: Transaction) => Promise<T>,
): Promise<T> {
  let callbacks: (() => void)[] | undefined = [];
  const checks = new Set<() => void>();
  const handleOf = (tx: Prisma.TransactionClient): Transaction => ({
    dialect: "postgresql",
    async execute(sql, values) {
      if (!/^SELECT | RETURNING /.test(sql)) return { rows: [], rowCount: await tx.$executeRawUnsafe(sql, ...values) };
      const rows = await tx.$queryRawUnsafe<Record<string, unknown>[]>(sql, ...values);
      return { rows, rowCount: rows.length };
    },
    onEnd: (callback) => (callbacks ? callbacks.push(callback) : callback()),
    beforeCommit: (check) => checks.add(check),
  });
  const checked = async (tx: Prisma.TransactionClient) => {
    const result = await work(tx, handleOf(tx));
    checks.forEach((check) => check());
    return result;
  };
  try {
    return await prisma.$transaction(checked, { timeout: 30_000 });
  } finally {
    const due = callbacks;
    callbacks = undefined;
    due.forEach((callback) => callback());
  }
}

export function debit(prisma: PrismaClient, locks: Client, id: number, amount: number): Promise<boolean> {
  return transaction(prisma, async (tx, handle) => {
    const held = await locks.lock(`wallets/${id}`, { until: handle, waitMs: 20_000 });
    await fencedUpdate(handle, held, "wallets", { where: { id } }); // claim: earlier holders can no longer write
    const { balance } = await tx.wallet.findUniqueOrThrow({ where: { id } });
    if (balance >= amount) await tx.wallet.update({ where: { id }, data: { balance: balance - amount } });
    return balance >= amount;
  });
}
