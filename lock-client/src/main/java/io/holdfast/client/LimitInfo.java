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
        Optional<String> fullestPrincipal) {}
