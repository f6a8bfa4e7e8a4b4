package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.support.client.KeeperSession;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

/**
 * Locks as Curator's mutex does, with a new session for each acquire: it creates a node, and watches the one before it
 * until its own is the first. Only gates make this safe, and only notifications let it continue.
 */
final class ZooKeeperCaller implements LockCaller {
    /** The shortest timeout that a node grants. */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(4);

    private static final Duration REPLY_TIMEOUT = Duration.ofMillis(2_500);

    private static final long TTL_NANOS = SESSION_TIMEOUT.toNanos();
    private static final Duration PAUSE = Duration.ofMillis(50);

    private final KeeperSession session;

    /** Reads tokens, which this protocol shows only for its own holders. */
    private final LockCaller reader;

    private String node = "";

    ZooKeeperCaller(List<String> nodes, int firstNode, LockCaller reader) {
        this.session = new KeeperSession(
                nodes, firstNode, SESSION_TIMEOUT, REPLY_TIMEOUT, Optional.of("default:" + HarnessToken.VALUE));
        this.reader = reader;
    }

    @Override
    public Result acquire(Request request) {
        long deadline = System.nanoTime() + request.maxWait().toNanos();
        String lock = "/" + request.lock();
        try {
            session.open();
        } catch (IOException | KeeperException e) {
            LockSupport.parkNanos(PAUSE.toNanos()); // a refusal can come at once
            return Result.ended(Answer.FAILED, e.toString());
        }
        try {
            node = session.create(lock + "/_c_" + UUID.randomUUID() + "-lock-", CreateMode.EPHEMERAL_SEQUENTIAL);
            return waitInQueue(lock, deadline);
        } catch (KeeperException.SessionExpiredException e) {
            return Result.ended(Answer.NO, "EXPIRED");
        } catch (IOException | KeeperException e) {
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }

    private Result waitInQueue(String lock, long deadline) throws IOException, KeeperException {
        for (boolean hasWaited = false; ; hasWaited = true) {
            List<String> queue = session.children(lock).stream()
                    .sorted(Comparator.comparing(name -> name.substring(name.lastIndexOf("lock-"))))
                    .map(name -> lock + "/" + name)
                    .toList();
            int place = queue.indexOf(node);
            if (place <= 0) {
                Result result = leaseOrRefusal("EXPIRED");
                return hasWaited || result.answer() != Answer.YES
                        ? result
                        : new Result(Answer.YES, result.lease(), NEVER_WAITED);
            }
            if (!session.awaitDeletion(queue.get(place - 1), deadline)) {
                session.close(); // the lock can have been granted just before
                return Result.ended(Answer.NO, "RELEASED");
            }
        }
    }

    /** Each request renews the session. If the gates are wrong, the mzxid is no token, and the checkers find that. */
    private Result leaseOrRefusal(String note) throws IOException, KeeperException {
        long sent = System.nanoTime();
        OptionalLong token = session.mzxid(node);
        return token.isEmpty()
                ? Result.ended(Answer.NO, note)
                : Result.granted(
                        new RecordedLease(token.getAsLong(), TTL_NANOS, sent, sent + TTL_NANOS - TTL_NANOS / 100));
    }

    @Override
    public Holders read(String lock) {
        return reader.read(lock);
    }

    @Override
    public Result renew() {
        try {
            return leaseOrRefusal("NOT_HELD");
        } catch (KeeperException.SessionExpiredException e) {
            return Result.ended(Answer.NO, "NOT_HELD");
        } catch (IOException | KeeperException e) {
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }

    @Override
    public Result release() {
        try {
            session.delete(node);
            return Result.ended(Answer.YES, "");
        } catch (KeeperException.SessionExpiredException | KeeperException.NoNodeException e) {
            return Result.ended(Answer.NO, "NOT_HELD");
        } catch (IOException | KeeperException e) {
            return Result.ended(Answer.UNKNOWN, e.toString());
        }
    }
}
