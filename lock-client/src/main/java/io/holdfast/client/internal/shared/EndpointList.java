package io.holdfast.client.internal.shared;

import io.holdfast.protocol.InvisibleCharacters;
import java.util.List;

/** Reads lists of endpoints, without looking up names. */
public final class EndpointList {
    private EndpointList() {}

    /**
     * Splits a list at commas and spaces.
     *
     * @param text the list
     * @return its words, at least one
     */
    public static List<String> split(String text) {
        return List.of(text.replace(',', ' ').strip().split("\\s+", -1)).stream()
                .map(InvisibleCharacters::strip)
                .toList();
    }

    /** {@return whether no request to these endpoints leaves this machine} */
    public static boolean areLoopback(List<String> endpoints) {
        return endpoints.stream()
                .allMatch(it -> it.matches("(?i)(localhost|127(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}|\\[::1]):\\d+"));
    }
}
