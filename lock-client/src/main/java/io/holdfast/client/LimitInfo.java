package io.holdfast.client;

import java.util.Optional;
import java.util.OptionalInt;

/**
 * A limit of the cluster that administrators can change.
 *
 * @param name for example {@code locks-per-namespace}
 * @param most the present value
 * @param usual the default
 * @param highest the highest permitted value
 * @param used how much is used, for a limit of namespaces or principals in the fullest one; empty if the cluster does
 *     not count it
 * @param fullestNamespace that namespace
 * @param fullestPrincipal that principal
 */
public record LimitInfo(
        String name,
        int most,
        int usual,
        int highest,
        OptionalInt used,
        Optional<String> fullestNamespace,
        Optional<String> fullestPrincipal) {
    /**
     * Creates a limit without a principal.
     *
     * @param name as in the other constructor
     * @param most as in the other constructor
     * @param usual as in the other constructor
     * @param highest as in the other constructor
     * @param used as in the other constructor
     * @param fullestNamespace as in the other constructor
     */
    public LimitInfo(
            String name, int most, int usual, int highest, OptionalInt used, Optional<String> fullestNamespace) {
        this(name, most, usual, highest, used, fullestNamespace, Optional.empty());
    }
}
