package io.holdfast.core.keyspace;

import io.holdfast.core.model.ReplayLevels;

/**
 * Limits the time and memory that one command of a keyspace can use (invariant I8).
 *
 * <p>A keyspace charges the budget <em>before</em> it does the work. The amounts must depend only on the command and
 * the replicated state, so that every node stops at the same point. If a charge throws {@link OverBudgetException}, the
 * keyspace undoes the command and replies with an error.
 *
 * <p>Below {@link ReplayLevels#BUDGETS}, other nodes have no budget, and all nodes must reach the same state. The
 * limits for work and memory are then so high that they only stop a command which would also stop those nodes. Too much
 * output does not stop a command there, because replies and messages are not state.
 */
public final class Budget {
    /** The most work of one command. One unit is about one element that is visited, or 64 bytes that are copied. */
    public static final long MAX_WORK = 2_000_000;

    /** The most bytes that one command holds at the same time. */
    public static final long MAX_MEMORY = 32L << 20;

    /** The most bytes in the reply and the messages of one command. */
    public static final long MAX_OUTPUT = 8L << 20;

    private static final long WORK_CEILING = 1_000_000_000;
    private static final long MEMORY_CEILING = 256L << 20;
    private static final int BYTES_PER_UNIT = 64;

    private final boolean isStrict;
    private final long maxWork;
    private final long maxMemory;
    private final long maxOutput;
    private long work;
    private long memory;
    private long output;

    private Budget(boolean isStrict, long maxWork, long maxMemory, long maxOutput) {
        this.isStrict = isStrict;
        this.maxWork = maxWork;
        this.maxMemory = maxMemory;
        this.maxOutput = maxOutput;
    }

    /** {@return the budget of a command from {@link ReplayLevels#BUDGETS} on} */
    public static Budget strict() {
        return new Budget(true, MAX_WORK, MAX_MEMORY, MAX_OUTPUT);
    }

    /**
     * Creates the budget of a command below {@link ReplayLevels#BUDGETS}.
     *
     * @param maxOutput the bytes above which the reply and the messages are dropped
     * @return the budget
     */
    public static Budget lenient(long maxOutput) {
        return new Budget(false, WORK_CEILING, MEMORY_CEILING, maxOutput);
    }

    /**
     * Charges work.
     *
     * @param units the number of elements that will be visited, ≥ 0
     * @throws OverBudgetException if the command would do too much work
     */
    public void chargeWork(long units) {
        if (units > maxWork - work) {
            throw new OverBudgetException("it needs more than " + maxWork + " units of work");
        }
        work += units;
    }

    /**
     * Charges the work of copying or comparing bytes.
     *
     * @param bytes their number, ≥ 0
     * @throws OverBudgetException if the command would do too much work
     */
    public void chargeScan(long bytes) {
        chargeWork(bytes / BYTES_PER_UNIT);
    }

    /**
     * Charges memory, and the work of filling it.
     *
     * @param bytes the size of what will be allocated, ≥ 0
     * @throws OverBudgetException if the command would hold too much memory or do too much work
     */
    public void chargeMemory(long bytes) {
        if (bytes > maxMemory - memory) {
            throw new OverBudgetException("it needs more than " + maxMemory + " bytes of memory");
        }
        chargeScan(bytes);
        memory += bytes;
    }

    /**
     * Returns memory that the command no longer holds.
     *
     * @param bytes at most what was charged
     */
    public void releaseMemory(long bytes) {
        memory -= bytes;
    }

    /**
     * Charges a reply or a message.
     *
     * @param bytes its size in memory, ≥ 0
     * @throws OverBudgetException if the output would be too large and the budget is strict
     */
    public void chargeOutput(long bytes) {
        if (isStrict && bytes > maxOutput - output) {
            throw new OverBudgetException("its reply and messages have more than " + maxOutput + " bytes");
        }
        output += bytes;
    }

    /** {@return whether the command continues although its output is too large. Its output must then be dropped} */
    public boolean isOutputDropped() {
        return output > maxOutput;
    }

    /** {@return the units of work that were charged} */
    public long work() {
        return work;
    }
}
