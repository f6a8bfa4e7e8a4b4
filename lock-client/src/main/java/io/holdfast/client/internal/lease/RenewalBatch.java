package io.holdfast.client.internal.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.holdfast.client.Loss;
import io.holdfast.client.Notice;
import io.holdfast.client.internal.lease.RenewalSender.Due;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewLeasesResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The renewals in one message. For the thread of the watchdog, except {@link #extendLeases}. */
final class RenewalBatch {
    /** As many leases fit into one log entry, so one commit answers the message. */
    static final int MAX_LEASES = 2_000;

    private static final int MAX_BYTES = 192 << 10;

    private final ClientClock.Reading sent;
    private final KeepAliveRequest message;

    private final List<Due> renewals;

    // For each renewal: its position in the list of the message that contains it.
    private final int[] positions;

    private RenewalBatch(List<Due> due, long number, ClientClock.Reading sent) {
        this.sent = sent;
        this.renewals = List.copyOf(due);
        this.positions = new int[due.size()];
        RenewLeasesRequest.Builder leases = RenewLeasesRequest.newBuilder();
        Map<ByteString, Integer> sessions = new LinkedHashMap<>();
        for (int i = 0; i < positions.length; i++) {
            RenewalSender.Subject subject = renewals.get(i).subject();
            if (subject instanceof RenewalSender.Subject.Hold hold) {
                positions[i] = leases.getHoldsCount();
                leases.addHolds(hold.renewal());
            } else if (subject instanceof RenewalSender.Subject.Session session) {
                sessions.putIfAbsent(session.id(), sessions.size());
            } else if (subject instanceof RenewalSender.Subject.SessionHold hold) {
                positions[i] = leases.getSessionHoldsCount();
                leases.addSessionHolds(RenewLeasesRequest.SessionHold.newBuilder()
                        .setSession(sessions.computeIfAbsent(hold.session(), id -> sessions.size()))
                        .setName(hold.name())
                        .setToken(hold.token()));
            }
        }
        leases.addAllSessionIds(sessions.keySet());

        message = KeepAliveRequest.newBuilder()
                .setNumber(number)
                .setLeases(leases)
                .build();
    }

    /** Removes the first renewals from a list that is not empty, as many as fit into a message. */
    static RenewalBatch takeFrom(List<Due> waiting, int maxLeases, long number, ClientClock.Reading sent) {
        int count = 0;
        int bytes = 0;
        while (count < waiting.size() && count < maxLeases && (count == 0 || bytes < MAX_BYTES)) {
            bytes += bytes(waiting.get(count).subject());

            count++;
        }
        List<Due> first = waiting.subList(0, count);
        RenewalBatch batch = new RenewalBatch(first, number, sent);
        first.clear();
        return batch;
    }

    private static int bytes(RenewalSender.Subject subject) {
        if (subject instanceof RenewalSender.Subject.Hold hold) {
            return hold.renewal().getSerializedSize();
        }
        return subject instanceof RenewalSender.Subject.SessionHold hold
                ? RequestFields.ID_BYTES + CodedOutputStream.computeStringSizeNoTag(hold.name())
                : RequestFields.ID_BYTES;
    }

    KeepAliveRequest message() {
        return message;
    }

    List<Due> renewals() {
        return renewals;
    }

    int size() {
        return renewals.size();
    }

    Duration age(ClientClock clock) {
        return Duration.ofNanos(clock.nanoTime() - sent.nanos());
    }

    /** The shortest time limit of all renewals, in ns. */
    long limitNanos() {
        return renewals.stream().mapToLong(Due::limitNanos).min().orElseThrow();
    }

    /** {@return whether half of a lease was over when the message was sent}. A time limit is a quarter of the TTL. */
    boolean isLate() {
        return renewals.stream().anyMatch(it -> it.deadlineNanos() - sent.nanos() < 2 * it.limitNanos());
    }

    /** Extends the leases that the cluster has renewed without a notice. Any thread. */
    void extendLeases(RenewLeasesResponse response) {
        Answers answers = new Answers(response);
        for (int i = 0; i < renewals.size(); i++) {
            if (!answers.isGone(i) && answers.notice(i) == null) {
                renewals.get(i).lease().extend(sent);
            }
        }
    }

    void answered(RenewLeasesResponse response) {
        Answers answers = new Answers(response);
        for (int i = 0; i < renewals.size(); i++) {
            Due due = renewals.get(i);
            Notice notice = answers.notice(i);
            if (answers.isGone(i)) {
                due.result().refused(Loss.NOT_HELD, "the lease has ended in the cluster");
                continue;
            }
            if (notice != null) {
                due.result().revoking(notice, sent);
                due.lease().extend(sent);
            }
            due.result().renewed();
        }
    }

    /** What a response says about each renewal, by its index. */
    private final class Answers {
        private final Set<ByteString> goneSessions;
        private final Set<Integer> goneHolds;
        private final Set<Integer> goneSessionHolds;
        private final Map<Integer, Notice> noticesOfHolds;
        private final Map<Integer, Notice> noticesOfSessionHolds;

        Answers(RenewLeasesResponse response) {
            goneSessions = Set.copyOf(response.getGoneSessionsList());
            goneHolds = Set.copyOf(response.getGoneHoldsList());
            goneSessionHolds = Set.copyOf(response.getSessionHolds().getGoneList());
            noticesOfHolds = notices(response.getRevokingList());
            noticesOfSessionHolds = notices(response.getSessionHolds().getRevokingList());
        }

        private static Map<Integer, Notice> notices(List<RenewLeasesResponse.Revoking> revoking) {
            Map<Integer, Notice> notices = new HashMap<>();
            revoking.forEach(it -> notices.put(it.getHold(), ResponseReader.notice(it.getNotice())));
            return notices;
        }

        boolean isGone(int index) {
            RenewalSender.Subject subject = renewals.get(index).subject();
            if (subject instanceof RenewalSender.Subject.Session session) {
                return goneSessions.contains(session.id());
            }
            return subject instanceof RenewalSender.Subject.SessionHold hold
                    ? goneSessions.contains(hold.session()) || goneSessionHolds.contains(positions[index])
                    : goneHolds.contains(positions[index]);
        }

        @Nullable
        Notice notice(int index) {
            RenewalSender.Subject subject = renewals.get(index).subject();
            if (subject instanceof RenewalSender.Subject.Session) {
                return null;
            }
            return (subject instanceof RenewalSender.Subject.Hold ? noticesOfHolds : noticesOfSessionHolds)
                    .get(positions[index]);
        }
    }

    void failed(String why) {
        renewals.forEach(it -> it.result().failed(why));
    }
}
