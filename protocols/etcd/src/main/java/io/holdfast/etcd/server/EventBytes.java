package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.WatchResponse;
import java.util.List;

/** Encodes events once for the watches that get the same ones, one after the other. For one thread. */
final class EventBytes {
    private List<KeyEvent> lastEvents = List.of();
    private View lastView = new View(true, true, true);
    private ByteString lastBytes = ByteString.EMPTY;

    /** What a watch shows of the events. */
    record View(boolean hasPuts, boolean hasDeletes, boolean hasPrevious) {}

    /** {@return the field of a response with these events; empty if the view shows none} */
    ByteString of(List<KeyEvent> events, View view) {
        if (!view.equals(lastView) || !events.equals(lastEvents)) {
            WatchResponse.Builder response = WatchResponse.newBuilder();
            events.stream()
                    .filter(it -> it.getType() == KeyEvent.Type.PUT ? view.hasPuts : view.hasDeletes)
                    .map(it ->
                            view.hasPrevious ? it : it.toBuilder().clearPrevKv().build())
                    .forEach(response::addEvents);
            lastEvents = events;
            lastView = view;
            lastBytes = response.build().toByteString();
        }
        return lastBytes;
    }
}
