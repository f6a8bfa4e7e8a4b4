package io.holdfast.zookeeper.server;

import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.Optional;

/** Names the refused requests that ZooKeeper would have executed. */
final class UnsupportedOperations {
    private static final int EPHEMERAL_SEQUENTIAL = 3;

    private UnsupportedOperations() {}

    /** {@return what is unsupported in a request that has got an error; empty if the error has another cause} */
    static Optional<String> kindOf(KeeperRequest request, int error) {
        return switch (request) {
            case KeeperRequest.Unsupported it -> Optional.of(nameOf(it.opCode()));
            case KeeperRequest.Create it when error == KeeperError.UNIMPLEMENTED -> Optional.of("a node with a TTL");
            case KeeperRequest.Create it
            when error == KeeperError.INVALID_ACL -> Optional.of("an ACL that is neither open nor for the creator");
            case KeeperRequest.Create it
            when error == KeeperError.BAD_ARGUMENTS && isValidWaiter(it) ->
                Optional.of(
                        "a node of an unknown recipe for a lock that another protocol uses, or for its name with a first /");
            default -> Optional.empty();
        };
    }

    private static boolean isValidWaiter(KeeperRequest.Create create) {
        return create.flags() == EPHEMERAL_SEQUENTIAL && ZnodePaths.isValid(create.path() + "0000000000");
    }

    static String nameOf(int opCode) {
        return switch (opCode) {
            case OpCode.SET_ACL -> "setACL";
            case OpCode.RECONFIG -> "reconfig";
            case OpCode.MULTI_READ -> "reads in a multi";
            case OpCode.SASL -> "SASL";
            case OpCode.WHO_AM_I -> "whoAmI";
            default -> "an unknown operation";
        };
    }
}
