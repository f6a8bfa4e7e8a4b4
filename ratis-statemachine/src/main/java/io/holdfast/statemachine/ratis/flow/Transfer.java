package io.holdfast.statemachine.ratis.flow;

/**
 * A request with log entries, or with a piece of a snapshot, that a follower has answered.
 *
 * @param bytes its size
 * @param reachedLimit the {@link RequestSize} that kept it from being larger; 0 if there was no more to send
 * @param tookNanos the time from sending it until the reply
 * @param arrivedSlowly whether the follower has sent a progress note for it
 */
public record Transfer(int bytes, int reachedLimit, long tookNanos, boolean arrivedSlowly) {}
