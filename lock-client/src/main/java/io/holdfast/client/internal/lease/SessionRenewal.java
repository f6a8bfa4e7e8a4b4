package io.holdfast.client.internal.lease;

import com.google.protobuf.ByteString;
import io.holdfast.client.Loss;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.AnswerHeader;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RenewSessionsRequest;
import io.holdfast.v1.RenewSessionsResponse;
import io.holdfast.v1.SessionServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Renews a session once in the calling thread, and tells the registry what has happened to its locks. */
public final class SessionRenewal {
    private SessionRenewal() {}

    /**
     * Renews a session.
     *
     * @return the header of the first response, with the time of its request; empty if the session does not exist
     */
    public static Optional<Router.Answered<AnswerHeader>> run(
            Router router, HoldRegistry registry, Owner.Session session) throws InterruptedException {
        ByteString id = RequestFields.id("session", session.id());
        List<RenewalSender.Due> waiting = new ArrayList<>();
        for (LocalHold hold : registry.locksOf(session)) {
            waiting.add(new RenewalSender.Due(
                    new RenewalSender.Subject.SessionHold(id, hold.name, hold.token),
                    hold.lease,
                    0,
                    0,
                    new Result(hold)));
        }
        Optional<Router.Answered<AnswerHeader>> first =
                waiting.isEmpty() ? renewAlone(router, id) : renewNext(router, waiting);
        while (first.isPresent() && !waiting.isEmpty()) {
            first = renewNext(router, waiting).isPresent() ? first : Optional.empty();
        }
        if (first.isEmpty()) {
            registry.sessionGone(session);
        }
        return first;
    }

    /** This method needs no permission, so a principal can renew a session without any right to acquire. */
    private static Optional<Router.Answered<AnswerHeader>> renewAlone(Router router, ByteString id)
            throws InterruptedException {
        RenewSessionsRequest request =
                RenewSessionsRequest.newBuilder().addSessionIds(id).build();
        Router.Answered<RenewSessionsResponse> answered =
                router.call(SessionServiceGrpc.getRenewSessionsMethod(), request, 0, router.timeout());
        AnswerHeader header = answered.response().getHeader();
        router.cluster().learn(header);
        return answered.response().getGoneCount() > 0
                ? Optional.empty()
                : Optional.of(new Router.Answered<>(header, answered.sent()));
    }

    private static Optional<Router.Answered<AnswerHeader>> renewNext(Router router, List<RenewalSender.Due> waiting)
            throws InterruptedException {
        ClientClock.Reading sent = router.clock().read();
        RenewalBatch batch = RenewalBatch.takeFrom(waiting, RenewalBatch.MAX_LEASES, 0, sent);
        RenewLeasesResponse response = router.callLeader(
                SessionServiceGrpc.getRenewLeasesMethod(), batch.message().getLeases(), RenewLeasesResponse::getHeader);
        if (response.getGoneSessionsCount() > 0) {
            return Optional.empty();
        }
        batch.extendLeases(response);
        batch.answered(response);
        return Optional.of(new Router.Answered<>(response.getHeader(), sent));
    }

    private record Result(LocalHold hold) implements RenewalSender.Result {
        @Override
        public void revoking(Notice notice, ClientClock.Reading sent) {
            hold.registry.revoking(hold, notice, sent);
        }

        @Override
        public void renewed() {}

        @Override
        public void refused(Loss loss, String why) {
            hold.registry.gone(hold, loss, why);
        }

        @Override
        public void failed(String why) {}
    }
}
