package io.holdfast.jepsen.checker;

import static java.util.Comparator.comparingLong;

import io.holdfast.client.LockEvent;
import io.holdfast.jepsen.evidence.Evidence;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Between its first and its last event, a watcher receives all events once and in log order, whatever faults there are.
 */
final class WatchAgreement implements Checker {
    private static final Comparator<LockEvent> LOG =
            comparingLong(LockEvent::logIndex).thenComparing(LockEvent::number);

    @Override
    public String name() {
        return "watch";
    }

    @Override
    public Verdict check(Evidence evidence) {
        List<String> problems = new ArrayList<>();
        int events = 0;
        for (Map.Entry<String, List<LockEvent>> watcher : evidence.events().entrySet()) {
            List<LockEvent> received = watcher.getValue();
            events += received.size();
            for (int i = 1; i < received.size(); i++) {
                if (LOG.compare(received.get(i - 1), received.get(i)) >= 0) {
                    problems.add(watcher.getKey() + " received " + brief(received.get(i)) + " after "
                            + brief(received.get(i - 1)));
                }
            }
            if (!received.isEmpty()) {
                compare(watcher.getKey(), received, evidence.log(), problems);
            }
        }
        return new Verdict(name(), events, problems);
    }

    private static void compare(String watcher, List<LockEvent> received, List<LockEvent> log, List<String> problems) {
        if (log.isEmpty()) {
            return;
        }
        // Compares only the time in which both were watching.
        LockEvent from = max(received.getFirst(), log.getFirst());
        LockEvent until = LOG.compare(received.getLast(), log.getLast()) < 0 ? received.getLast() : log.getLast();
        List<LockEvent> mine = between(received, from, until);
        List<LockEvent> all = between(log, from, until);
        if (!mine.equals(all)) {
            int same = 0;
            while (same < Math.min(mine.size(), all.size()) && mine.get(same).equals(all.get(same))) {
                same++;
            }
            problems.add(watcher + " received " + mine.size() + " of " + all.size()
                    + " events; the first difference is "
                    + (same < all.size() ? "at " + brief(all.get(same)) : "one more: " + brief(mine.get(same))));
        }
    }

    private static LockEvent max(LockEvent one, LockEvent other) {
        return LOG.compare(one, other) > 0 ? one : other;
    }

    private static List<LockEvent> between(List<LockEvent> events, LockEvent from, LockEvent until) {
        return events.stream()
                .filter(event -> LOG.compare(event, from) >= 0 && LOG.compare(event, until) <= 0)
                .toList();
    }

    private static String brief(LockEvent event) {
        return event.kind() + " of " + event.name() + " at " + event.logIndex() + "/" + event.number();
    }
}
