package io.holdfast.server.node;

import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.health.Trouble;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Finds the problems that the records of the replicated state show. All nodes of a cluster find the same. */
final class RecordTroubles {
    private RecordTroubles() {}

    /**
     * Returns the problem if principals are suspended. The message gives only their number, not their names, because
     * everybody can read the health of a node.
     */
    static Optional<Trouble> suspended(int principals) {
        return Optional.of(new Trouble(
                        Trouble.Kind.ACCESS_SUSPENDED,
                        "the restore has suspended " + principals + " principals, because later revocations can be"
                                + " missing; accept them with 'holdfast auth resume'"))
                .filter(_ -> principals > 0);
    }

    static Optional<Trouble> notRevoked(int tokens) {
        return Optional.of(new Trouble(
                        Trouble.Kind.TOKEN_NOT_REVOKED,
                        tokens + " tokens have left access.tokens, but are still valid, because a file revokes nothing;"
                                + " see 'holdfast auth list --file-tokens', and use 'holdfast auth revoke'"))
                .filter(_ -> tokens > 0);
    }

    static Optional<Trouble> unreachable(int issuers) {
        return Optional.of(new Trouble(
                        Trouble.Kind.ISSUER_UNREACHABLE,
                        "the keys of " + issuers + " identity providers cannot be fetched, so tokens with a new key are"
                                + " not accepted; the log of this node names the provider and the cause"))
                .filter(_ -> issuers > 0);
    }

    /**
     * {@return the problem if the nodes make backups, but no client has fetched one within the limit} A limit of 0
     * disables the check.
     */
    static Optional<Trouble> notFetched(ClusterRecords records, Duration limit, Instant now) {
        return records.backupFetched()
                .or(records::backupsBegun)
                .map(Instant::ofEpochMilli)
                .filter(since -> limit.isPositive() && since.plus(limit).isBefore(now))
                .map(since -> new Trouble(
                        Trouble.Kind.BACKUP_NOT_FETCHED,
                        "nobody has fetched a backup since " + since.truncatedTo(ChronoUnit.SECONDS)
                                + ", so newer ones exist only on the hosts of the cluster, and are lost with them"));
    }
}
