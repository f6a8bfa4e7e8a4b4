package io.holdfast.port;

import java.util.List;

/**
 * The sender of a command and its permissions. The port puts them into the command, and its keyspace checks them.
 *
 * @param name the name in the audit log; empty if the client has no credentials
 * @param principal the principal for whose limits new locks count; empty if there is none
 * @param isAdministrator whether the caller can do everything
 * @param readable the name prefixes of the locks that the caller can read
 * @param writable the name prefixes of the locks that the caller can acquire and release
 * @param areIdsBound whether only its principal and administrators can end a hold
 */
public record PortCaller(
        String name,
        String principal,
        boolean isAdministrator,
        List<String> readable,
        List<String> writable,
        boolean areIdsBound) {}
