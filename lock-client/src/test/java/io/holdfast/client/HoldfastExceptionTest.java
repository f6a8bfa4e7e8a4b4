package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HoldfastExceptionTest {
    /** The comment in the method has the reason. The fault of the JVM needs a new process and compiled code. */
    @Test
    void no_subclass_overrides_whether_a_request_may_have_had_an_effect() throws NoSuchMethodException {
        for (Class<?> type : HoldfastException.class.getPermittedSubclasses()) {
            assertThat(type.getMethod("mayHaveTakenEffect").getDeclaringClass()).isEqualTo(HoldfastException.class);
        }
    }
}
