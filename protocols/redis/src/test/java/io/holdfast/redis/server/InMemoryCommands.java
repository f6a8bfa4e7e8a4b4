package io.holdfast.redis.server;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.TokenCounter;
import io.holdfast.redis.keyspace.Keyspace;
import io.holdfast.redis.keyspace.KeyspaceLimits;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A keyspace in the memory of this process, for tests. Its lease time is the time since its creation. */
public final class InMemoryCommands implements CommandSubmitter {
    private final Keyspace keyspace = new Keyspace(KeyspaceLimits.DEFAULT, new TokenCounter(0).withRealClock());
    private final Subscriptions subscriptions;
    private final long start = System.nanoTime();

    /**
     * Creates an empty keyspace.
     *
     * @param subscriptions who receives published messages
     */
    public InMemoryCommands(Subscriptions subscriptions) {
        this.subscriptions = subscriptions;
    }

    @Override
    public synchronized CompletionStage<RedisReply> submit(List<String> command) {
        long nowNanos = System.nanoTime() - start;
        keyspace.expireDue(nowNanos);
        keyspace.takeMessages().forEach(subscriptions::deliver);
        Keyspace.Result result = keyspace.execute(nowNanos, command, Budget.strict());
        result.messages().forEach(subscriptions::deliver);
        keyspace.takeMessages().forEach(subscriptions::deliver);
        return CompletableFuture.completedFuture(result.reply());
    }
}
