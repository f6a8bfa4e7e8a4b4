package io.holdfast.client;

import java.util.List;

/**
 * Names that two protocols use in a way that may not exclude each other.
 *
 * @param uses up to 20
 * @param isCut whether the search has ended before the last lock
 */
public record UnknownRecipes(List<Use> uses, boolean isCut) {
    /** Copies the list. */
    public UnknownRecipes {
        uses = List.copyOf(uses);
    }

    /**
     * One such name.
     *
     * @param name a lock that has a holder or a waiter
     * @param description how another protocol uses this name, for people
     */
    public record Use(String name, String description) {}
}
