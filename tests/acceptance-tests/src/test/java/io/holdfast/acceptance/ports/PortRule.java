package io.holdfast.acceptance.ports;

/** A rule that {@link PortContractIT} checks at every port. */
enum PortRule {
    EXCLUSION("A holder excludes the clients of every port, and the next holder gets a greater token"),
    TAKEOVER("A takeover gets a new token, and the old one is stale"),
    CHECK("`check` accepts the token that a client sees while it holds the lock, and not afterwards"),
    LONG_LEASE("A lease can last 35 days"),
    VALUE_PUBLISHED("The clients of other ports see the value of its leader, and each change"),
    VALUE_SEEN("Its waiting clients see the value of the leader at any port, and each change"),
    OWN_ID("A contender never reads its own id from a gate"),
    WAKE_UP("A waiter gets a free lock within 2 s, however long the lease of the last holder was"),
    EXPIRY("A holder learns that its lease has expired"),
    REMOVED_CREDENTIALS(
            "A holder learns that it has lost its lock after its access token, or the principal of its certificate, was removed"),
    EXPIRED_CREDENTIALS("At the end date of its access token, a connected client loses its lock and its events"),
    CLOSED_ELSEWHERE("A holder learns that another connection has ended its session or hold"),
    REVOKE("A holder learns of `revoke`"),
    REVOKED_SESSION("A holder that only renews learns of `revoke` within its grace period"),
    RESTORE("A holder learns that a restore has lost its lock"),
    BACK_PRESSURE("A holder keeps its lock while it reads large replies slowly"),
    RATE_LIMIT("A holder keeps its lock while its other requests exceed the rate limit"),
    REFUSED_RENEWAL("A holder keeps its lock when it loses the permission for another lock"),
    RECONNECT("A holder that only renews keeps its lock when it moves to another node"),
    REFUSED_SUBSCRIPTION("Events continue after other subscriptions of the client were refused"),
    RESTART("At a restarted node, holders and waiters continue, and a new client gets no error"),
    SECRET_IDS("No reply or event shows a principal the id of another owner or session"),
    BOUND_IDS("A principal that knows the id of another one cannot end its session or hold");

    private final String text;

    PortRule(String text) {
        this.text = text;
    }

    /** {@return the rule as docs/developers/ports.md states it} */
    String text() {
        return text;
    }
}
