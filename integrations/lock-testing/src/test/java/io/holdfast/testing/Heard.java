package io.holdfast.testing;

import io.holdfast.client.Grant;
import io.holdfast.client.LeaseListener;
import java.time.Duration;
import java.util.List;

/** Records the notifications that the holder of a lock receives, except renewals. */
record Heard(List<String> notes) implements LeaseListener {
    @Override
    public void atRisk(Grant grant, Duration remaining) {
        notes.add("at risk");
    }

    @Override
    public void lost(Grant grant, String reason) {
        notes.add("lost");
    }
}
