package io.holdfast.core.keyspace;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.ReplayLevels;

/**
 * Executes the keyspace commands of one log entry until they have used the budget of the entry (invariant I8).
 *
 * <p>Each command that starts gets a whole {@link Budget}, so its result does not depend on the other commands of the
 * entry. All commands after the one that exhausts the entry's budget are deferred, which keeps their order.
 */
public final class EntryBudget {
    /** The work after which an entry starts no further command of a keyspace. */
    public static final long MAX_WORK = 1_000_000;

    /** The bytes of replies and messages after which an entry starts no further command of a keyspace. */
    public static final long MAX_OUTPUT = 4L << 20;

    /** Below {@link ReplayLevels#BUDGETS} all commands run, and output above this size is dropped. */
    private static final long OUTPUT_CEILING = 32L << 20;

    /** A reply of this size is never dropped. */
    private static final long SMALL_OUTPUT = 4 << 10;

    private static final int BYTES_PER_MESSAGE = 48;

    private long work;
    private long output;

    /** Creates the budget of the next entry. */
    public EntryBudget() {}

    /**
     * Executes a command, unless the budget is used up.
     *
     * @param keyspace the keyspace of the command
     * @param featureLevel the feature level of the store
     * @param leaseTimeNanos the lease time of the entry
     * @param command the encoded command
     * @return the reply of the keyspace, or {@link Outcome.Deferred}
     */
    public Outcome execute(HostedKeyspace keyspace, int featureLevel, long leaseTimeNanos, Bytes command) {
        boolean isStrict = featureLevel >= ReplayLevels.BUDGETS;
        if (isStrict && isUsedUp()) {
            return new Outcome.Deferred();
        }
        Budget budget = isStrict ? Budget.strict() : Budget.lenient(Math.max(SMALL_OUTPUT, OUTPUT_CEILING - output));
        Outcome.KeyspaceReply reply = keyspace.execute(leaseTimeNanos, command, budget);
        work += budget.work();
        // The real size, so that the limit of the entry also holds for a keyspace that charges too little.
        output += reply.reply().length();
        reply.messages().forEach(this::countMessage);
        return reply;
    }

    /** {@return whether further commands are deferred, from {@link ReplayLevels#BUDGETS} on} */
    public boolean isUsedUp() {
        return work >= MAX_WORK || output >= MAX_OUTPUT;
    }

    /** Adds a message to the output of the entry. */
    public void countMessage(Bytes message) {
        output += BYTES_PER_MESSAGE + message.length();
    }

    long workAndOutput() {
        return work + output;
    }
}
