package io.holdfast.server.access;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.holdfast.server.overload.Classification;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@link RequestProperties} of a gRPC or HTTP call while the call passes its checks. gRPC gives a handler
 * no argument for them, so this object is in the context of the call. The handler takes the properties from here once,
 * and passes them on as an argument.
 */
public final class CallProperties {
    private static final Context.Key<CallProperties> OF_CALL = Context.key("holdfast-call");

    /** Is used for the calls of a store in memory, which has no checks. */
    private static final CallProperties UNCHECKED = new CallProperties(false, null);

    private final boolean isForwarded;
    private final @Nullable Deadline deadline;

    // A call that waits for the permissions continues on another thread.
    private volatile Caller caller = Caller.ANYBODY;
    private volatile @Nullable Authorization authorization;
    private volatile Supplier<Classification> classification = () -> Classification.NODE;
    private volatile String origin = "";

    private CallProperties(boolean isForwarded, @Nullable Deadline deadline) {
        this.isForwarded = isForwarded;
        this.deadline = deadline;
    }

    /**
     * {@return the context for a new call}
     *
     * @param deadline that of a call on a stream of calls, where a deadline of the context would need a timer for each
     *     call; null for that of the context
     */
    public static Context begin(Context parent, Metadata headers, @Nullable Deadline deadline) {
        return parent.withValue(OF_CALL, new CallProperties(headers.containsKey(AccessControl.FORWARDED_BY), deadline));
    }

    /** {@return the object of the present call, to which a check adds its result} */
    public static CallProperties current() {
        return Objects.requireNonNull(OF_CALL.get(), "the call has not begun");
    }

    /** {@return the properties of the request that the present call has received} */
    public static RequestProperties ofRequest() {
        Context context = Context.current();
        CallProperties call = Objects.requireNonNullElse(OF_CALL.get(context), UNCHECKED);
        return new RequestProperties(
                call.caller,
                call.authorization,
                call.classification.get(),
                call.origin,
                call.isForwarded,
                call.deadline == null ? context.getDeadline() : call.deadline);
    }

    /** {@return the sender of the call} */
    public Caller caller() {
        return caller;
    }

    void setCaller(Caller sender, @Nullable Authorization permission) {
        caller = sender;
        authorization = permission;
    }

    /** Sets the source of the classification, which is complete only when the request has arrived. */
    public void setClassification(Supplier<Classification> source) {
        classification = source;
    }

    /** Sets {@link RequestProperties#origin}. */
    public void setOrigin(String encoded) {
        origin = encoded;
    }
}
