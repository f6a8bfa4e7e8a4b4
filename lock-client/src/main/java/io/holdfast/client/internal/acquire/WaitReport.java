package io.holdfast.client.internal.acquire;

import io.holdfast.client.Holder;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Says what a call is waiting for. The thread of the call writes it, and any thread can read it. */
public final class WaitReport {
    private static final ThreadLocal<WaitReport> OF_FUTURE = new ThreadLocal<>();

    private volatile String subject = "an answer";
    private volatile Supplier<String> failures = () -> "";
    private volatile @Nullable Holder holder;
    private volatile boolean isOfFuture;

    /** Runs the call of a future, whose acquire then writes this report. */
    public <R> R during(Callable<R> call) throws Exception {
        isOfFuture = true;
        OF_FUTURE.set(this);
        try {
            return call.call();
        } finally {
            OF_FUTURE.remove();
        }
    }

    /** {@return the report of the future that this thread works for, or a new one} */
    static WaitReport begin(List<String> names, Supplier<String> failures) {
        WaitReport given = OF_FUTURE.get();
        WaitReport report = given == null ? new WaitReport() : given;
        report.subject = String.join(", ", names);
        report.failures = failures;
        return report;
    }

    /** {@return whether the report can be read while the call still runs} */
    boolean isOfFuture() {
        return isOfFuture;
    }

    void heldBy(Holder present) {
        holder = present;
    }

    /** {@return for example "while waiting for orders/42; orders/42 is locked by worker-7"} */
    public String describe() {
        Holder known = holder;
        String nodes = failures.get();
        return "while waiting for " + subject
                + (known == null ? "" : "; " + known.name() + " is locked by " + known.ownerDescription())
                + (nodes.isEmpty() ? "" : "; no node answers (" + nodes + ")");
    }
}
