package io.holdfast.cli.doctor;

import java.util.List;

/**
 * The result of one check.
 *
 * @param check what was checked, in one word
 * @param state the result in one word
 * @param messages what was found, one sentence each, the worst first
 * @param next the next commands to type, or what to do; empty if there is nothing to do
 */
public record Finding(String check, State state, List<String> messages, List<String> next) {
    /** The result in one word. */
    public enum State {
        /** Nothing is wrong. */
        OK,
        /** Nothing is wrong, but the messages may be of interest. */
        NOTE,
        /** Something needs attention. */
        PROBLEM,
        /** The check was not possible. */
        UNKNOWN
    }

    /** Copies the lists. */
    public Finding {
        messages = List.copyOf(messages);
        next = List.copyOf(next);
    }

    /** {@return whether it is a problem, or a result that stays unknown until the operator acts} */
    boolean needsAttention() {
        return state == State.PROBLEM || (state == State.UNKNOWN && !next.isEmpty());
    }

    static Finding ok(String check, String message) {
        return new Finding(check, State.OK, List.of(message), List.of());
    }

    static Finding note(String check, String message) {
        return new Finding(check, State.NOTE, List.of(message), List.of());
    }

    static Finding problem(String check, String message, String... next) {
        return new Finding(check, State.PROBLEM, List.of(message), List.of(next));
    }

    static Finding unknown(String check, String message) {
        return new Finding(check, State.UNKNOWN, List.of(message), List.of());
    }

    /** {@return the problems as one finding, or a finding without a problem if there are none} */
    static Finding of(String check, List<String> problems, List<String> next, String otherwise) {
        return problems.isEmpty()
                ? ok(check, otherwise)
                : new Finding(
                        check, State.PROBLEM, problems, next.stream().distinct().toList());
    }
}
