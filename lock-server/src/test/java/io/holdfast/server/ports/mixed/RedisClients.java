package io.holdfast.server.ports.mixed;

import io.holdfast.core.view.HoldView;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Random;

/** Redis clients that lock with {@code SET NX EX}. */
record RedisClients(SharedTable table) implements ProtocolClients {
    @Override
    public void act(String lock, Random random) {
        if (random.nextBoolean()) {
            run("SET", lock, "x", "NX", "EX", Integer.toString(SharedTable.TTL));
        } else {
            run("DEL", lock);
        }
    }

    @Override
    public List<Claim> claims(String lock) {
        return run("GET", lock).equals(new RedisReply.Bulk("x"))
                ? List.of(new Claim("redis", ((RedisReply.Int) run("HOLDFAST.TOKEN", lock)).value()))
                : List.of();
    }

    @Override
    public boolean owns(HoldView hold) {
        // A revoked hold has lost its key, and only keeps other clients waiting.
        return hold.owner().toString().equals("redis") && hold.notice().isEmpty();
    }

    RedisReply run(String... words) {
        return ReplicatedKeyspace.decodeReply(table.run("redis", ReplicatedKeyspace.encode(List.of(words))));
    }
}
