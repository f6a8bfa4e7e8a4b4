package io.holdfast.client;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.BackupResponse;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.WatchResponse;
import java.util.Optional;

/**
 * Explains the other types in this file: they keep class files of the first release in the jar. Nothing uses them.
 *
 * <p>Java marks the members of an interface as public, even if the interface is not public. Without these types, tools that compare the signatures of two jars would always report an incompatible change, and a real one would not be noticed.
 */
final class FirstReleaseTypes {
    private FirstReleaseTypes() {}
}

interface Ask {
    sealed interface Reply<G> {
        record Granted<G>(G grant) implements Reply<G> {}

        record Refused<G>(Acquisition.NotGranted why) implements Reply<G> {}

        record Waiting<G>(Optional<Holder> holder, ClientClock.Reading sent) implements Reply<G> {}
    }
}

interface BackupReceiver {
    sealed interface Arrival {
        record Message(BackupResponse part) implements BackupReceiver.Arrival {}

        record Closed(Status status, Metadata trailers) implements BackupReceiver.Arrival {}
    }
}

interface WatchCall {
    sealed interface Arrival {
        record Message(WatchResponse response) implements WatchCall.Arrival {}

        record Closed(Status status, Metadata trailers) implements WatchCall.Arrival {}
    }
}

interface Lease {}

interface Renewing {
    record Due(Subject subject, Lease lease, long deadlineNanos, long limitNanos, Answer answer) {}

    sealed interface Subject {
        record Hold(RenewRequest renewal) implements Subject {}

        record Session(ByteString id) implements Subject {}
    }

    interface Answer {
        void renewed(Optional<Notice> notice);

        void refused(Loss loss, String why);

        void failed(String why);
    }
}
