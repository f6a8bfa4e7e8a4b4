package io.holdfast.support.port;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The credentials and buffers of a connection to a node in memory. A subclass decides how commands are executed. */
public abstract class FakePortClient implements PortClient {
    /** The caller in a cluster without access tokens. */
    protected static final PortCaller ANYBODY = new PortCaller("", "", true, List.of(""), List.of(""), false);

    protected final NodeMemory.Account account;

    private final Map<String, PortCaller> callers;
    private String token = "";

    /**
     * Creates a client without credentials.
     *
     * @param account counts its buffers
     * @param callers the callers by access token, which a test can change. If there is any, clients need credentials
     */
    protected FakePortClient(NodeMemory.Account account, Map<String, PortCaller> callers) {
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
        PortCaller caller = callers.get(sent);
        boolean isValid = caller != null && principal.orElse(caller.name()).equals(caller.name());
        token = isValid ? sent : token;
        return isValid;
    }

    @Override
    public boolean isPrincipal(String name) {
        return callers.values().stream().anyMatch(it -> it.name().equals(name));
    }

    @Override
    public Optional<PortCaller> caller() {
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
