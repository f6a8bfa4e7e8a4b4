package io.holdfast.core.view;

import io.holdfast.core.model.Limit;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A limit that operators can change, with its current use.
 *
 * @param limit the limit
 * @param most the value of the limit
 * @param usual its default in this store
 * @param used the current number; for a limit per namespace or principal, that of the fullest one. Empty if counting
 *     would be too expensive
 * @param fullest the fullest namespace or principal; empty if there is none
 */
public record LimitView(Limit limit, int most, int usual, OptionalInt used, Optional<String> fullest) {}
