package io.holdfast.protocol;

import java.util.List;

/** Recognizes endpoints on this machine, without looking up names. */
public final class Loopback {
    private Loopback() {}

    /**
     * {@return whether no request to these endpoints leaves this machine}
     *
     * @param endpoints each as host:port
     */
    public static boolean isAll(List<String> endpoints) {
        return endpoints.stream()
                .allMatch(it -> it.matches("(?i)(localhost|127(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}|\\[::1]):\\d+"));
    }
}
