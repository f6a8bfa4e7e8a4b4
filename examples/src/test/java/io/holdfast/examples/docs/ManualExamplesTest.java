package io.holdfast.examples.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Election;
import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.testing.InMemoryHoldfastExtension;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the examples of docs/compatibility.md, and of the pages "Getting started" and "Elect a leader". */
@ExtendWith(InMemoryHoldfastExtension.class)
class ManualExamplesTest {
    private final List<String> done = new ArrayList<>();

    @Test
    void the_first_program_gives_its_lock_back(HoldfastClient client) throws Exception {
        FirstLock.hold(client);

        assertThat(client.get("orders/42", false)).isEmpty();
    }

    @Test
    void a_default_branch_handles_every_answer_that_is_not_a_grant(HoldfastClient client) throws Exception {
        workUnderLock(client);
        try (HeldLock other = client.locks().hold(LockRequest.of("orders/42"))) {
            assertThat(other.isHeld()).isTrue();
            workUnderLock(client);
        }

        assertThat(done).containsExactly("work", "try again later");
    }

    @Test
    void a_leader_publishes_its_address_and_resigns_after_its_jobs(HoldfastClient client) throws Exception {
        List<Job> jobs = List.of(token -> client.get("scheduler", false).orElseThrow().holders().stream()
                .filter(holder -> holder.token() == token)
                .forEach(holder -> done.add(holder.terms().value())));
        // docs:begin elect
        Election election = client.locks().election("scheduler");
        try (HeldLock leadership = election.campaign("worker-7:8080")) {
            for (Job job : jobs) {
                leadership.check(); // throws LeaseLost if another worker can be the leader
                job.run(leadership.token());
            }
        }
        // docs:end

        assertThat(done).containsExactly("worker-7:8080");
        assertThat(client.get("scheduler", false)).isEmpty();
    }

    private interface Job {
        void run(long token) throws InterruptedException;
    }

    private void workUnderLock(HoldfastClient client) throws InterruptedException {
        // docs:begin default
        switch (client.acquire(LockRequest.of("orders/42"))) {
            case Acquisition.Granted granted -> work(client, granted.grant());
            default -> tryAgainLater(); // held, or a result that a later version adds
        }
        // docs:end
    }

    private void work(HoldfastClient client, Grant grant) throws InterruptedException {
        done.add("work");
        client.release(grant);
    }

    private void tryAgainLater() {
        done.add("try again later");
    }
}
