package io.holdfast.zookeeper.server;

import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.jute.Record;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.AddWatchRequest;
import org.apache.zookeeper.proto.CheckWatchesRequest;
import org.apache.zookeeper.proto.Create2Response;
import org.apache.zookeeper.proto.CreateRequest;
import org.apache.zookeeper.proto.CreateResponse;
import org.apache.zookeeper.proto.DeleteRequest;
import org.apache.zookeeper.proto.ErrorResponse;
import org.apache.zookeeper.proto.ExistsRequest;
import org.apache.zookeeper.proto.ExistsResponse;
import org.apache.zookeeper.proto.GetACLRequest;
import org.apache.zookeeper.proto.GetACLResponse;
import org.apache.zookeeper.proto.GetAllChildrenNumberRequest;
import org.apache.zookeeper.proto.GetAllChildrenNumberResponse;
import org.apache.zookeeper.proto.GetChildren2Request;
import org.apache.zookeeper.proto.GetChildren2Response;
import org.apache.zookeeper.proto.GetChildrenRequest;
import org.apache.zookeeper.proto.GetChildrenResponse;
import org.apache.zookeeper.proto.GetDataRequest;
import org.apache.zookeeper.proto.GetDataResponse;
import org.apache.zookeeper.proto.GetEphemeralsRequest;
import org.apache.zookeeper.proto.GetEphemeralsResponse;
import org.apache.zookeeper.proto.RemoveWatchesRequest;
import org.apache.zookeeper.proto.SetDataRequest;
import org.apache.zookeeper.proto.SetDataResponse;
import org.apache.zookeeper.proto.SetWatches2;
import org.apache.zookeeper.proto.SyncRequest;
import org.apache.zookeeper.proto.SyncResponse;
import org.jspecify.annotations.Nullable;

/** Random requests for a few paths below a root, so that they often meet. */
record RandomRequests(Random random, String root) {
    private static final List<String> PATHS = List.of(
            "",
            "",
            "/a",
            "/a",
            "/a",
            "/a",
            "/a/b",
            "/a/b",
            "/a/b/c",
            "/größe",
            "/größe",
            "/a0000000000",
            "/a0000000001",
            "/a/__WRIT__",
            "/a/__WRIT__0000000000",
            "/a/__READ__",
            "/a/__READ__0000000000");
    private static final List<String> ODD_ENDS =
            List.of("/", "/.", "/..", "//a", "/a\u0000", "/a\u0001", "/😀", "/...");
    private static final List<CreateMode> MODES = List.of(
            CreateMode.PERSISTENT,
            CreateMode.PERSISTENT,
            CreateMode.PERSISTENT,
            CreateMode.EPHEMERAL,
            CreateMode.EPHEMERAL_SEQUENTIAL,
            CreateMode.PERSISTENT_SEQUENTIAL,
            CreateMode.CONTAINER);

    /** A request, with an empty record for the body of its reply if that has one. */
    record Call(int opCode, Record request, @Nullable Supplier<Record> response) {}

    private <T> T oneOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private String path() {
        return root + oneOf(PATHS);
    }

    /** {@return a path below the root, which is sometimes invalid} */
    private String changedPath() {
        return root + oneOf(PATHS.subList(2, PATHS.size())) + (random.nextInt(20) == 0 ? oneOf(ODD_ENDS) : "");
    }

    private byte @Nullable [] data() {
        byte[] data = new byte[random.nextInt(3)];
        random.nextBytes(data);
        return random.nextInt(5) == 0 ? null : data;
    }

    private int version() {
        return Math.max(-1, random.nextInt(5) - 3);
    }

    private List<String> paths() {
        return Stream.generate(this::path).limit(random.nextInt(3)).toList();
    }

    SetWatches2 watches(long seenZxid) {
        return new SetWatches2(seenZxid, paths(), paths(), paths(), paths(), paths());
    }

    Call next() {
        boolean watch = random.nextInt(4) > 0;
        return switch (random.nextInt(26)) {
            case 0, 1, 2, 3, 4, 5, 6 -> create();
            case 7, 8, 9 -> new Call(OpCode.delete, new DeleteRequest(changedPath(), version()), null);
            case 10, 11 ->
                new Call(OpCode.setData, new SetDataRequest(changedPath(), data(), version()), SetDataResponse::new);
            case 12, 13, 14 ->
                new Call(
                        OpCode.multi,
                        new MultiOperationRecord(Stream.generate(this::part)
                                .limit(random.nextInt(4))
                                .toList()),
                        MultiResponse::new);
            case 15, 16 -> new Call(OpCode.exists, new ExistsRequest(path(), watch), ExistsResponse::new);
            case 17 -> new Call(OpCode.getData, new GetDataRequest(path(), watch), GetDataResponse::new);
            case 18 -> new Call(OpCode.getChildren, new GetChildrenRequest(path(), watch), GetChildrenResponse::new);
            case 19 -> new Call(OpCode.getChildren2, new GetChildren2Request(path(), watch), GetChildren2Response::new);
            case 20, 21 ->
                new Call(OpCode.addWatch, new AddWatchRequest(path(), random.nextInt(2)), ErrorResponse::new);
            case 22 -> new Call(OpCode.checkWatches, new CheckWatchesRequest(path(), 1 + random.nextInt(5)), null);
            case 23 -> new Call(OpCode.removeWatches, new RemoveWatchesRequest(path(), 1 + random.nextInt(5)), null);
            default ->
                switch (random.nextInt(4)) {
                    case 0 -> new Call(OpCode.getACL, new GetACLRequest(path()), GetACLResponse::new);
                    case 1 -> new Call(OpCode.sync, new SyncRequest(path()), SyncResponse::new);
                    case 2 ->
                        new Call(OpCode.getEphemerals, new GetEphemeralsRequest(path()), GetEphemeralsResponse::new);
                    default ->
                        new Call(
                                OpCode.getAllChildrenNumber,
                                new GetAllChildrenNumberRequest(path()),
                                GetAllChildrenNumberResponse::new);
                };
        };
    }

    private Call create() {
        CreateMode mode = oneOf(MODES);
        CreateRequest request = new CreateRequest(
                changedPath(),
                data(),
                random.nextInt(50) == 0 ? List.of() : ZooDefs.Ids.OPEN_ACL_UNSAFE,
                mode.toFlag());
        if (mode.isContainer()) {
            return new Call(OpCode.createContainer, request, Create2Response::new);
        }
        return random.nextBoolean()
                ? new Call(OpCode.create, request, CreateResponse::new)
                : new Call(OpCode.create2, request, Create2Response::new);
    }

    private Op part() {
        return switch (random.nextInt(6)) {
            case 0 -> Op.delete(changedPath(), version());
            case 1 -> Op.setData(changedPath(), data(), version());
            case 2 -> Op.check(path(), version());
            default -> Op.create(changedPath(), data(), ZooDefs.Ids.OPEN_ACL_UNSAFE, oneOf(MODES));
        };
    }
}
