package io.holdfast.cli.data;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.TextTable;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.backup.BackupHolds;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.BackupRestorer;
import io.holdfast.server.node.RestoredState;
import java.nio.file.Path;
import java.util.List;

/**
 * What {@code holdfast restore} prints.
 *
 * @param source the backup or the folder whose state was restored
 * @param isStarted whether the node runs now
 */
record RestoreReport(
        Path source, ServerConfig node, BackupRestorer.Restored restored, RestoredState state, boolean isStarted) {
    String text() {
        BackupManifest.Facts facts = restored.backup().facts();
        return "restored   " + node.node() + " of cluster " + node.cluster() + ", in " + node.data()
                + "\nfrom       " + source + ": cluster " + facts.cluster() + ", index " + facts.index() + ", made at "
                + restored.backup().createdAt()
                + BackupFiles.digestLine(facts)
                + "\nlog        continues after index " + restored.index()
                + "\ncluster id " + restored.clusterId()
                + "\nidentity   " + identity()
                + "\naccess     " + access()
                + text(state.holds())
                + "\nnext       " + next();
    }

    private String identity() {
        return restored.identity()
                + (restored.isIdentityNew()
                        ? " is new, because the backup has none, or another cluster name. Update the files of"
                                + " applications with 'holdfast auth endpoints', and restart the applications"
                        : ", as before; running clients continue with this cluster");
    }

    private String access() {
        return state.isSuspended()
                ? "all principals are suspended, because later revocations can be missing. To accept them, run"
                        + " 'holdfast auth resume' on your own machine"
                : "principals and access tokens are those of the restored state";
    }

    private String next() {
        String own = isStarted ? "run 'holdfast doctor'" : "start this node";
        if (!state.invited().isEmpty()) {
            own += ". It serves alone, and adds " + String.join(", ", state.invited())
                    + " when they run without data. On a host with old data, run 'holdfast restore --join'";
        }
        if (!state.uninvited().isEmpty()) {
            own += ". The backup also lists " + String.join(", ", state.uninvited())
                    + ", whose key is now refused, because it can have been removed since; if it still is a member, add it with 'holdfast cluster add'";
        }
        return own;
    }

    private static String text(BackupHolds holds) {
        if (holds.total() == 0) {
            return "";
        }
        List<List<String>> rows = holds.longest().stream()
                .map(it -> List.of(
                        InvisibleCharacters.showName(it.name()),
                        Long.toString(it.token()),
                        Durations.text(it.remaining()),
                        InvisibleCharacters.escape(it.label())))
                .toList();
        int more = holds.total() - rows.size();
        String table = TextTable.of(List.of("LOCK", "TOKEN", "REMAINING", "HOLDER"), rows)
                + (more == 0 ? "" : "\nand " + more + " more, which 'holdfast list' shows");
        return "\nholds      " + holds.total() + " from the backup, " + holds.count()
                + " with more than an hour left. They block other"
                + " clients, but their tokens are not current; after the start, revoke those that must not block\n"
                + table.indent(11).stripTrailing();
    }

    private static JsonObject json(BackupHolds.Listed hold) {
        return new JsonObject()
                .put("name", hold.name())
                .put("token", hold.token())
                .put("label", hold.label())
                .put("remainingMs", hold.remaining());
    }

    JsonObject json() {
        BackupManifest.Facts facts = restored.backup().facts();
        BackupHolds holds = state.holds();
        return new JsonObject()
                .put("file", source)
                .put("node", node.node())
                .put("cluster", node.cluster())
                .put("data", node.data())
                .put(
                        "from",
                        new JsonObject()
                                .put("cluster", facts.cluster())
                                .put("index", facts.index())
                                .put("lastToken", facts.lastToken())
                                .put("digest", facts.digest())
                                .put("createdAt", restored.backup().createdAt()))
                .put("index", restored.index())
                .put("clusterId", restored.clusterId())
                .put("identity", restored.identity())
                .put("epoch", restored.epoch())
                .put("invited", state.invited())
                .put("uninvited", state.uninvited())
                .put("suspended", state.isSuspended())
                .put("accessWarning", access())
                .put("holdCount", holds.total())
                .put("holds", holds.longest().stream().map(RestoreReport::json).toList())
                .put("longHoldCount", holds.count())
                .put(
                        "longHolds",
                        holds.first().stream().map(RestoreReport::json).toList())
                .put("digest", facts.digest());
    }
}
