package io.holdfast.cli.lock;

import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Shows at a terminal which holder a command waits for, one line for each new holder. */
final class WaitingLine {
    private final String name;
    private volatile @Nullable Holder last;

    WaitingLine(String name) {
        this.name = name;
    }

    void show(Holder holder) {
        Holder before = last;
        last = holder;
        if ((before == null || holder.token() != before.token()) && Printer.isWatched()) {
            Printer.note(
                    "waiting for " + InvisibleCharacters.showName(name) + ", locked by " + LockText.holding(holder));
        }
    }

    /**
     * {@return the answer, with the present holder added if the wait timed out; the cluster does not name the holder
     * then}
     */
    Acquisition.NotGranted withHolder(HoldfastClient client, Acquisition.NotGranted no) throws InterruptedException {
        Holder before = last;
        if (no.reason() != Acquisition.Reason.TIMED_OUT || no.holder().isPresent() || before == null) {
            return no;
        }
        Optional<Holder> present;
        try {
            present = client.get(before.name(), false)
                    .flatMap(lock -> lock.holders().stream().findFirst());
        } catch (HoldfastException e) {
            present = Optional.of(before);
        }
        return new Acquisition.NotGranted(no.reason(), present, no.name(), no.capacity(), no.cycle());
    }
}
