package io.holdfast.protocol;

import java.util.List;

/** Reads the list of endpoints in a variable or an option. */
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
}
