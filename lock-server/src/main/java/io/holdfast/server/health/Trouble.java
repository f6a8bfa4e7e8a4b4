package io.holdfast.server.health;

/**
 * A problem of a node, or one that it will soon have.
 *
 * @param kind the kind of problem, for scripts
 * @param message the problem in words, with values and limits
 */
public record Trouble(Kind kind, String message) {
    /** The kinds of problems, the worst first. The protocol uses the same names. */
    public enum Kind {
        /** The node is stopping. */
        STOPPING,
        /** The node does not take part in the cluster yet. */
        WAITING,
        /** The node knows no leader. */
        NO_LEADER,
        /** The node knows a leader but has no contact with it, or with a majority if it is the leader itself. */
        OUT_OF_TOUCH,
        /** The state of the node is older than a few seconds, or it has not reached a new leader yet. */
        CATCHING_UP,
        /** The node has contact with the cluster, but its requests do not reach the leader or get no answer. */
        REQUESTS_FAIL,
        /** A thread of a port for clients has been blocked or busy for several seconds. */
        PORT_STALLED,
        /** The disk of the data folder is full. */
        DISK_FULL,
        /** The disk has less free space than {@code disk.reserve}. */
        DISK_NEARLY_FULL,
        /** The disk accepts no log entries at present. */
        DISK_STALLED,
        /** The log waited for the disk for a second or more within the last minute. */
        DISK_SLOW,
        /** The last snapshot could not be taken. */
        SNAPSHOT_FAILED,
        /** The heap is too small for the limit {@code store-mib}, or for the data. */
        HEAP_TOO_SMALL,
        /** The store has reached its memory limit, or soon will. */
        STORE_FULL,
        /** A lock has a holder, and also an etcd key that was plain data before an upgrade. */
        LOCK_CONFLICT,
        /** The certificate of the node has expired, or soon will. */
        CERTIFICATE_EXPIRES,
        /** Clients or other nodes refuse the certificate of the node. */
        CERTIFICATE_INVALID,
        /** A restore has suspended principals, until an administrator resumes them. */
        ACCESS_SUSPENDED,
        /** A token was deleted from the file {@code access.tokens}, but stays valid until a command revokes it. */
        TOKEN_NOT_REVOKED,
        /** The node cannot fetch the keys of an identity provider. */
        ISSUER_UNREACHABLE,
        /** An access token expires soon. */
        TOKEN_EXPIRES,
        /** Every program that reaches the Raft port can change the cluster. */
        RAFT_PORT_OPEN,
        /** The address of a member leads to another node, or a node of another cluster sends requests. */
        WRONG_PEER,
        /** The leader cannot connect to the client port of a member that runs. */
        MEMBER_UNREACHABLE,
        /** The link from the leader to a member is so slow that the member stays behind. */
        LINK_SLOW,
        /** The cluster expects a member that has not joined yet. */
        MEMBERS_DIFFER,
        /** A port for another protocol has failed to execute a command or to notify its clients. */
        PORT_FAILED,
        /** A backup is due, and the node cannot make it. */
        BACKUP_OLD,
        /** No client has fetched a backup for too long, so the recent backups exist only on the cluster's hosts. */
        BACKUP_NOT_FETCHED,
        /** The audit log cannot be written. */
        AUDIT_FAILED,
        /** The program that receives the log of the node does not read it. */
        LOG_STALLED
    }
}
