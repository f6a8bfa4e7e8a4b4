package io.holdfast.support.door;

import io.holdfast.door.ConnectionLimits;
import io.holdfast.door.DoorCaller;
import io.holdfast.door.DoorClient;
import io.holdfast.door.NodeMemory;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The credentials and buffers of a connection to a node in memory. A subclass decides how commands are executed. */
public abstract class FakeDoorClient implements DoorClient {
    /** The caller in a cluster without access tokens. */
    protected static final DoorCaller ANYBODY = new DoorCaller("", "", true, List.of(""), List.of(""));

    protected final NodeMemory.Account account;

    private final Map<String, DoorCaller> callers;
    private String token = "";

    /**
     * Creates a client without credentials.
     *
     * @param account counts its buffers
     * @param callers the callers by access token, which a test can change. If there is any, clients need credentials
     */
    protected FakeDoorClient(NodeMemory.Account account, Map<String, DoorCaller> callers) {
        this.account = account;
        this.callers = callers;
    }

    /** {@return whether a login has succeeded} */
    protected final boolean hasLoggedIn() {
        return !token.isEmpty();
    }

    @Override
    public ConnectionLimits limits() {
        return () -> account;
    }

    @Override
    public boolean knowsPermissions() {
        return true;
    }

    @Override
    public boolean hasCaughtUp() {
        return true;
    }

    @Override
    public boolean isOpen() {
        return callers.isEmpty();
    }

    @Override
    public boolean login(Optional<String> principal, String sent) {
        DoorCaller caller = callers.get(sent);
        boolean isValid = caller != null && principal.orElse(caller.name()).equals(caller.name());
        token = isValid ? sent : token;
        return isValid;
    }

    @Override
    public boolean isPrincipal(String name) {
        return callers.values().stream().anyMatch(it -> it.name().equals(name));
    }

    @Override
    public Optional<DoorCaller> caller() {
        return isOpen() ? Optional.of(ANYBODY) : Optional.ofNullable(callers.get(token));
    }

    @Override
    public void loginAsAdministrator() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void logout() {
        throw new UnsupportedOperationException();
    }
}
