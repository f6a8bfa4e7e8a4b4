package io.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.HoldfastClient;
import io.holdfast.transaction.LockedTransactions;
import io.holdfast.transaction.TransactionSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The nested calls of {@link LockedTransactions}, as far as they need no database. */
@ExtendWith(InMemoryHoldfastExtension.class)
class NestedTransactionTest {
    /** Records the steps of the work and the end of the transaction. */
    private record Recording(List<String> session) implements TransactionSource.Open<List<String>> {
        @Override
        public void run(TransactionSource.Statements statements) {}

        @Override
        public void commit() {
            session.add("commit");
        }

        @Override
        public void close() {
            session.add("close");
        }
    }

    @Test
    void a_nested_call_does_not_run_after_the_failure_of_another_one(HoldfastClient client) {
        List<String> steps = new ArrayList<>();
        LockedTransactions<List<String>> transactions = LockedTransactions.from(client, () -> new Recording(steps));
        IOException failure = new IOException();

        assertThatIllegalStateException()
                .isThrownBy(() -> transactions.run("stock", _ -> {
                    transactions.run("stock", it -> it.add("before"));
                    assertThatThrownBy(() -> transactions.run("stock", _ -> {
                                throw failure;
                            }))
                            .isSameAs(failure);
                    transactions.run("stock", it -> it.add("after"));
                }))
                .withCause(failure);

        assertThat(steps).containsExactly("before", "close");
    }
}
