package io.holdfast.core.history;

import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FinishedRequest;
import java.util.List;

/**
 * Converts a value to two numbers and back, so that it can be kept in memory without an object.
 *
 * @param <V> the type of the values
 */
public interface ValuePacking<V> {
    /** Packs the answer to a finished request. */
    ValuePacking<FinishedRequest> FINISHED_REQUEST = new ValuePacking<>() {
        private final List<FinishedRequest.Answer> answers = List.of(FinishedRequest.Answer.values());

        @Override
        public int kind(FinishedRequest value) {
            return value.content() * answers.size() + answers.indexOf(value.answer());
        }

        @Override
        public long number(FinishedRequest value) {
            return value.token();
        }

        @Override
        public FinishedRequest unpack(int kind, long number) {
            return new FinishedRequest(answers.get(kind % answers.size()), number, kind / answers.size());
        }
    };

    /** Packs the reason why a session ended. */
    ValuePacking<EndReason> END_REASON = new ValuePacking<>() {
        private final List<EndReason> reasons = List.of(EndReason.values());

        @Override
        public int kind(EndReason value) {
            return reasons.indexOf(value);
        }

        @Override
        public long number(EndReason value) {
            return 0;
        }

        @Override
        public EndReason unpack(int kind, long number) {
            return reasons.get(kind);
        }
    };

    /** {@return the first number, at least 0 and below {@link Integer#MAX_VALUE}} */
    int kind(V value);

    /** {@return the second number} */
    long number(V value);

    /** {@return the value with these numbers} */
    V unpack(int kind, long number);
}
