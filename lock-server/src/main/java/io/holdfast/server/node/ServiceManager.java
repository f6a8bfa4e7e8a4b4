package io.holdfast.server.node;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells systemd that the node has started, if its unit has {@code Type=notify}. */
final class ServiceManager {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceManager.class);

    private ServiceManager() {}

    /**
     * Reports that all ports listen. The node need not know a leader: the start of the first node of a cluster must not
     * wait for the others. Java cannot send a datagram to a Unix socket, so a program of systemd does that.
     */
    static void reportStarted() {
        if (System.getenv("NOTIFY_SOCKET") == null) {
            return;
        }
        try {
            Process notify = new ProcessBuilder("systemd-notify", "--ready")
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            var unused = notify.onExit().thenAccept(ended -> {
                if (ended.exitValue() != 0) {
                    warn("systemd-notify exited with " + ended.exitValue());
                }
            });
        } catch (IOException e) {
            warn(String.valueOf(e.getMessage()));
        }
    }

    private static void warn(String why) {
        LOG.warn("The service manager was not told that the node has started: {}", why);
    }
}
