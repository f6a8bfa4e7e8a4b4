package io.holdfast.cli.doctor;

import io.holdfast.cli.output.Durations;
import io.holdfast.client.Clients;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.UnknownRecipes;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Reports programs whose requests are unsupported, or whose locks may not exclude other protocols. Both are notes,
 * because only a person can tell whether a program needs that.
 */
final class ProgramsCheck {
    private static final String MANUAL = "see docs/developers/ports.md";

    private ProgramsCheck() {}

    static List<Finding> check(HoldfastClient client) throws InterruptedException {
        List<Finding> findings = new ArrayList<>();
        try {
            note("requests", describe(client.inspect().unsupportedRequests())).ifPresent(findings::add);
            note("recipes", describe(client.inspect().unknownRecipes())).ifPresent(findings::add);
        } catch (HoldfastException e) {
            // Other checks report the missing permission or answer.
        }
        return findings;
    }

    private static Optional<Finding> note(String subject, List<String> messages) {
        List<String> shown = messages.stream().map(InvisibleCharacters::escape).toList();
        return shown.isEmpty()
                ? Optional.empty()
                : Optional.of(new Finding(subject, Finding.State.NOTE, shown, List.of(MANUAL)));
    }

    /** {@return one line for each kind, with the requests of all nodes} */
    private static List<String> describe(List<Clients.Unsupported> requests) {
        Map<String, List<Clients.Unsupported>> byKind = requests.stream()
                .collect(Collectors.groupingBy(
                        it -> "unsupported at the " + it.origin().protocol() + " port: " + it.kind(),
                        TreeMap::new,
                        Collectors.toList()));
        List<String> lines = new ArrayList<>();
        byKind.forEach((kind, ofNodes) -> {
            Clients.Unsupported latest = Collections.min(ofNodes, Comparator.comparing(Clients.Unsupported::ago));
            long count = ofNodes.stream().mapToLong(Clients.Unsupported::count).sum();
            lines.add(kind + " (" + (count == 1 ? "once, " : count + " times, last ") + Durations.text(latest.ago())
                    + " ago from " + latest.origin().address() + " at " + latest.node() + ")");
        });
        return lines;
    }

    private static List<String> describe(UnknownRecipes found) {
        List<String> lines = new ArrayList<>();
        found.uses()
                .forEach(it -> lines.add(
                        "two protocols may not exclude each other at " + it.name() + ": " + it.description()));
        if (found.isCut()) {
            lines.add("only a part of the locks was searched for unknown recipes");
        }
        return lines;
    }
}
