package io.holdfast.statemachine.ratis;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The bytes of an entry that {@link RaftNode#append} passes to Ratis. It remembers whether Ratis can have appended them
 * to the log.
 */
final class Proposal implements Message {
    private final ByteString content;

    // Set before the entry is appended, and read when the request ends.
    private volatile boolean mayBeAppended;

    /** Uses the array without a copy. */
    Proposal(byte[] bytes) {
        content = UnsafeByteOperations.unsafeWrap(bytes);
    }

    @Override
    public ByteString getContent() {
        return content;
    }

    void onAppend() {
        mayBeAppended = true;
    }

    /**
     * Returns what is known about the entry after its request failed.
     *
     * @param failure why the request failed
     * @return false if the entry is certainly in no log; otherwise the failure
     */
    CompletableFuture<Boolean> resultAfter(Throwable failure) {
        return mayBeAppended ? CompletableFuture.failedFuture(failure) : CompletableFuture.completedFuture(false);
    }
}
