package io.holdfast.core;

import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.SnapshotRecord;
import io.holdfast.core.model.HeapSizes;

/** Prevents new grants of a lock for a time after a hold has expired or was revoked. */
final class LockDelay extends Expirable implements SnapshotRecord {
    final Lock lock;

    LockDelay(Lock lock, long sequence, long deadlineNanos) {
        super(sequence, deadlineNanos);
        this.lock = lock;
    }

    @Override
    public ImageKey key() {
        return new ImageKey.OfDelay(lock.name);
    }

    @Override
    public int bytes() {
        return HeapSizes.DEADLINE + HeapSizes.ofLock(lock.name);
    }

    @Override
    public Image image() {
        return new Image.OfDelay(lock.name, sequence, deadlineNanos(), lock.capacity);
    }
}
