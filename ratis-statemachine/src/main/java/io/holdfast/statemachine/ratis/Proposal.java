package io.holdfast.statemachine.ratis;

import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of an entry that {@link RaftNode#append} passes to Ratis. It remembers whether Ratis can have appended them
 * to the log.
 */
final class Proposal implements Message {
    private final ByteString content;
    private final @Nullable Entry entry;

    // Set before the entry is appended, and read when the request ends.
    private volatile boolean mayBeAppended;

    /**
     * Uses the array without a copy.
     *
     * @param entry what the bytes encode, if it is known
     */
    Proposal(byte[] bytes, @Nullable Entry entry) {
        this.content = UnsafeByteOperations.unsafeWrap(bytes);
        this.entry = entry;
    }

    /**
     * Returns the entry that Ratis wants to apply. The leader does not decode bytes that it has just encoded.
     *
     * @throws io.holdfast.statemachine.codec.UnreadableRecordException if the bytes cannot be decoded
     */
    static Entry entryOf(TransactionContext transaction) {
        ByteString logged = transaction.getLogEntry().getStateMachineLogEntry().getLogData();
        RaftClientRequest request = transaction.getClientRequest();
        return request != null
                        && request.getMessage() instanceof Proposal own
                        && own.entry != null
                        && own.content.equals(logged)
                ? own.entry
                : EntryCodec.decode(logged.toByteArray());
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
