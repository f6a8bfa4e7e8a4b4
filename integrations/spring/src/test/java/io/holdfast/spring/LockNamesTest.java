package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Two calls for the same thing must get the same name, or fail. */
class LockNamesTest {
    public record Show(long id, int freeSeats) {}

    private static List<String> names(String template, Object argument) throws NoSuchMethodException {
        return new LockNames(Object.class.getMethod("equals", Object.class), new String[] {template})
                .of(new Object[] {argument});
    }

    @Test
    void a_simple_value_is_part_of_the_name() throws Exception {
        for (Object it : List.of("{a}", 7L, true, new UUID(1, 2), DayOfWeek.MONDAY, LocalDate.of(2027, 1, 2))) {
            assertThat(names("shows/#{#p0}", it)).containsExactly("shows/" + it);
        }
        assertThat(names("shows/#{#p0.id}", new Show(7, 20))).containsExactly("shows/7");
        assertThat(names("#{{'a/' + #p0, 'b'}}", 7)).containsExactly("a/7", "b");
    }

    @Test
    void an_object_is_refused_because_its_text_can_contain_its_identity_or_its_state() {
        for (Object it : List.of(new Object(), new Show(7, 20))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> names("shows/#{#p0}", it))
                    .withMessageContaining(it.getClass().getName());
            assertThatIllegalArgumentException().isThrownBy(() -> names("#{#p0}", List.of(it)));
        }
    }

    @Test
    void a_variable_without_its_sign_is_not_the_name_of_the_method() {
        assertThatThrownBy(() -> names("accounts/#{name}", "ann")).hasMessageContaining("'name'");
    }

    @Test
    void the_placeholder_of_another_annotation_is_not_a_constant_name() {
        for (String template : List.of("shows/#id", "shows/{id}", "shows/${id}")) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> names(template, 7))
                    .withMessageContaining("shows/#{#id}");
        }
    }
}
