package io.holdfast.jepsen.spec;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Translates the traces of all nodes of a cluster into steps of {@code jepsen-tests/spec/ReplicationTrace.tla}.
 *
 * <p>The traces are merged by the monotonic clock, which all processes on a machine share. A trace contains only what a
 * node sends, confirms and applies. So this class adds the steps in between: the election of a leader before its first
 * event, new entries before they are sent, and the commit when the last needed confirmation arrives.
 */
final class TraceSteps {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<Event> events;
    private final List<Step> steps = new ArrayList<>();

    private final TreeMap<Long, Term> terms = new TreeMap<>();
    private final TreeMap<Entry, Members> configurations = new TreeMap<>();

    // The term of the applied entry at each log index, up to the present event.
    private final Map<Long, Long> appliedTerms = new HashMap<>();

    // The last entry that each node has applied since its start, up to the present event.
    private final Map<String, Entry> lastApplied = new HashMap<>();

    private static final class Term {
        // What the whole trace says, also later events.
        int number;
        String leader = "";
        long lastApplied = -1;
        long lastInVotes = -1;
        long lastSendAt;

        // What the events up to the present one say.
        final Set<String> voters = new TreeSet<>();
        Entry lastBefore = Entry.NOTHING;
        Entry lastCreated = Entry.NOTHING;
        long lastWritten = -1;
        final Map<String, Long> confirmed = new HashMap<>();
    }

    /** A line of a trace. */
    private record Event(String node, JsonNode json) {
        long at() {
            return json.get("at").longValue();
        }

        String kind() {
            return json.get("event").textValue();
        }

        long term() {
            return json.get("term").longValue();
        }

        Entry entry() {
            return entry("entry");
        }

        Entry entry(String field) {
            return Entry.of(json.get(field));
        }

        Set<String> names(String field) {
            Set<String> names = new TreeSet<>();
            json.get(field).forEach(name -> names.add(name.textValue()));
            return names;
        }
    }

    private record Entry(long term, long index) implements Comparable<Entry> {
        static final Entry NOTHING = new Entry(0, -1);

        static Entry of(JsonNode json) {
            long term = json.get(0).longValue();
            return term == 0 ? NOTHING : new Entry(term, json.get(1).longValue());
        }

        @Override
        public int compareTo(Entry other) {
            return Comparator.comparingLong(Entry::index)
                    .thenComparingLong(Entry::term)
                    .compare(this, other);
        }
    }

    private record Members(Set<String> previous, Set<String> members) {
        boolean isOnly(String node) {
            return previous.isEmpty() && members.equals(Set.of(node));
        }

        String text() {
            return previous.isEmpty() ? "<<" + set(members) + ">>" : "<<" + set(previous) + ", " + set(members) + ">>";
        }
    }

    /**
     * A step of the specification.
     *
     * @param text the step in TLA+
     * @param cause the event that caused it, for people
     */
    record Step(String text, String cause) {}

    /**
     * Translates traces.
     *
     * @param traces the file of each node
     */
    TraceSteps(Map<String, Path> traces) throws IOException {
        events = new ArrayList<>();
        for (Map.Entry<String, Path> trace : traces.entrySet()) {
            for (String line : Files.readAllLines(trace.getValue())) {
                events.add(new Event(trace.getKey(), JSON.readTree(line)));
            }
        }
        events.sort(Comparator.comparingLong(Event::at));
        lookAhead();
        events.forEach(this::translate);
    }

    private void lookAhead() {
        for (Event event : events) {
            switch (event.kind()) {
                case "send" -> {
                    Term term = term(event.term());
                    term.leader = event.node();
                    term.lastSendAt = event.at();
                }
                case "vote" -> {
                    // Most leaders are known because they send something.
                    Term term = term(event.term());
                    if (term.leader.isEmpty()) {
                        term.leader = event.json().get("for").textValue();
                    }
                    if (event.entry().term() > 0) {
                        Term last = term(event.entry().term());
                        last.lastInVotes =
                                Math.max(last.lastInVotes, event.entry().index());
                    }
                }
                case "apply" -> applied(event.entry());
                case "members" -> {
                    if (event.entry().term() > 0) { // otherwise it comes from a snapshot
                        applied(event.entry());
                        configurations.put(event.entry(), new Members(event.names("previous"), event.names("members")));
                    }
                }
                default -> {}
            }
        }
        int number = 0;
        for (Term term : terms.values()) {
            term.number = ++number;
        }
    }

    private Term term(long number) {
        return terms.computeIfAbsent(number, unused -> new Term());
    }

    private void applied(Entry entry) {
        Term term = term(entry.term());
        term.lastApplied = Math.max(term.lastApplied, entry.index());
    }

    private void translate(Event event) {
        switch (event.kind()) {
            case "start" -> {
                lastApplied.remove(event.node());
                add(event, "start", event.node(), "");
            }
            case "take" -> take(event);
            case "vote" -> {
                Term term = terms.get(event.term());
                if (term != null && term.leader.equals(event.json().get("for").textValue())) {
                    term.voters.add(event.node());
                    term.lastBefore = event.entry();
                }
            }
            case "send" -> {
                elect(event, event.term());
                JsonNode log = event.json().get("log");
                create(event, Entry.of(log.get(log.size() - 1)));
                Term term = term(event.term());
                if (event.at() == term.lastSendAt) {
                    // Entries that it created, but never sent.
                    create(event, new Entry(event.term(), term.lastInVotes));
                }
            }
            case "confirm" -> {
                elect(event, event.term());
                Entry disk = event.json().has("disk") ? event.entry("disk") : event.entry();
                add(
                        event,
                        "receive",
                        event.node(),
                        term(event.term(), entry(event.entry())) + ", disk |-> " + text(disk));
                add(event, "write", event.node(), entry(event.entry()));
                commit(event);
            }
            case "install" -> {
                elect(event, event.term());
                add(event, "install", event.node(), term(event.term(), entry(event.entry())));
            }
            case "apply", "members" -> {
                Entry entry = event.entry();
                if (entry.term() > 0) {
                    lastApplied.put(event.node(), entry);
                }
                Long known = appliedTerms.put(entry.index(), entry.term());
                if (entry.term() > 0 && (known == null || !known.equals(entry.term()))) {
                    commitWithoutConfirmation(event, entry);
                    add(event, "apply", event.node(), entry(entry));
                }
            }
            default -> throw new IllegalArgumentException("unknown event in a trace: " + event.json());
        }
    }

    private void take(Event event) {
        elect(event, event.term());
        Members members = new Members(event.names("previous"), event.names("members"));
        add(
                event,
                "take",
                event.node(),
                term(event.term(), entry(event.entry())) + ", members |-> " + members.text() + ", origin |-> "
                        + event.json().get("origin").longValue() + ", applied |-> "
                        + text(lastApplied.getOrDefault(event.node(), Entry.NOTHING)));
    }

    /** Adds the election of the leader before the first event of its term. */
    private void elect(Event event, long number) {
        Term term = term(number);
        if (!term.lastCreated.equals(Entry.NOTHING)) {
            return;
        }
        if (term.leader.isEmpty()) {
            throw new IllegalArgumentException("no trace shows who led term " + number + ": " + event.json());
        }
        if (term.lastBefore.term() > 0) {
            // An earlier leader can have lost its role before it sent its last entries.
            elect(event, term.lastBefore.term());
            createCommands(event, term.lastBefore);
        }
        term.voters.add(term.leader);
        String last = entry(term.lastBefore);
        add(event, "has", term.leader, last);
        add(event, "write", term.leader, last);
        add(event, "elect", term.leader, term(number, last) + ", voters |-> " + set(term.voters));
        term.lastCreated = new Entry(number, term.lastBefore.index() + 1);
    }

    /** Adds the entries that a leader has created before it sends them. */
    private void create(Event event, Entry last) {
        create(event, event.term(), last);
    }

    private void create(Event event, long number, Entry last) {
        Term term = term(number);
        if (last.term() != number || last.index() <= term.lastCreated.index()) {
            return;
        }
        configurations.subMap(term.lastCreated, false, last, true).forEach((entry, members) -> {
            if (entry.term() == number && isChange(entry)) {
                createCommands(event, new Entry(entry.term(), entry.index() - 1));
                Map.Entry<Entry, Members> before = configurations.lowerEntry(entry);
                if (before != null && before.getValue().isOnly(term.leader)) {
                    commitOwnLog(event, term);
                }
                add(event, "change", term.leader, ", members |-> " + members.text());
                term.lastCreated = entry;
            }
        });
        createCommands(event, last);
    }

    private void createCommands(Event event, Entry last) {
        Term term = term(last.term());
        if (last.index() > term.lastCreated.index()) {
            add(event, "create", term.leader, entry(last));
            term.lastCreated = last;
        }
    }

    private boolean isChange(Entry entry) {
        Map.Entry<Entry, Members> before = configurations.lowerEntry(entry);
        return before != null && !before.getValue().equals(configurations.get(entry));
    }

    /** Adds the commit of what a follower has just confirmed, unless no node ever applied it. */
    private void commit(Event event) {
        Term term = term(event.term());
        long index = Math.min(event.entry().index(), term.lastApplied);
        if (event.entry().term() != event.term() || index < 0) {
            return;
        }
        String entry = entry(new Entry(event.term(), index));
        if (index > term.lastWritten) {
            add(event, "write", term.leader, entry);
            term.lastWritten = index;
        }
        // With more than three members, the majority can include a follower that has confirmed less.
        long before = term.confirmed.getOrDefault(event.node(), -1L);
        for (long lower : new TreeSet<>(term.confirmed.values())) {
            if (lower > before && lower < index) {
                add(event, "commit", term.leader, entry(new Entry(event.term(), lower)));
            }
        }
        term.confirmed.put(event.node(), index);
        add(event, "commit", term.leader, entry);
    }

    /**
     * Adds a commit that no confirmation has caused. A leader that is the only member gets no confirmations. And when a
     * leader creates the entry that ends a change of members, a majority of the new members becomes enough, so it can
     * commit earlier entries with the confirmations that it has already.
     */
    private void commitWithoutConfirmation(Event event, Entry applied) {
        Term term = term(applied.term());
        Map.Entry<Entry, Members> latest = configurations.lowerEntry(applied);
        boolean isChanging = latest != null && !latest.getValue().previous().isEmpty();
        if (isChanging) {
            latest = configurations.ceilingEntry(applied);
        }
        if (latest == null || latest.getKey().term() != applied.term()) {
            return;
        }
        if (latest.getValue().isOnly(term.leader)) {
            create(event, applied.term(), latest.getKey());
            create(event, applied.term(), applied);
            commitOwnLog(event, term);
        } else if (isChanging) {
            create(event, applied.term(), latest.getKey());
            add(event, "commit", term.leader, entry(applied));
        }
    }

    /** The specification ignores this commit unless the leader has a majority. */
    private void commitOwnLog(Event event, Term term) {
        if (term.lastCreated.index() > term.lastWritten) {
            add(event, "write", term.leader, entry(term.lastCreated));
            term.lastWritten = term.lastCreated.index();
        }
        add(event, "commit", term.leader, entry(term.lastCreated));
    }

    private void add(Event event, String what, String node, String fields) {
        steps.add(new Step(
                "[do |-> \"" + what + "\", node |-> \"" + node + "\"" + fields + "]",
                event.node() + " " + event.json()));
    }

    private String term(long number, String fields) {
        return ", term |-> " + term(number).number + fields;
    }

    private String entry(Entry entry) {
        return ", entry |-> " + text(entry);
    }

    private String text(Entry entry) {
        int term = entry.term() == 0 ? 0 : term(entry.term()).number;
        return "[term |-> " + term + ", index |-> " + entry.index() + "]";
    }

    static String set(Set<String> names) {
        return names.stream().map(name -> '"' + name + '"').collect(Collectors.joining(", ", "{", "}"));
    }

    /** {@return the steps in their order} */
    List<Step> steps() {
        return steps;
    }

    /** {@return the number of events} */
    int eventCount() {
        return events.size();
    }

    int termCount() {
        return terms.size();
    }

    /** {@return all nodes that are named} */
    Set<String> nodes() {
        Set<String> nodes = new HashSet<>();
        events.forEach(event -> nodes.add(event.node()));
        configurations.values().forEach(it -> nodes.addAll(it.members()));
        return new TreeSet<>(nodes);
    }

    /** {@return the members at the start of the cluster} */
    Set<String> firstMembers() {
        return configurations.isEmpty()
                ? nodes()
                : configurations.firstEntry().getValue().members();
    }
}
