package io.holdfast.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class InvisibleCharactersTest {
    @Test
    void invisible_characters_at_the_start_and_end_are_removed() {
        assertThat(InvisibleCharacters.strip("\uFEFFworker-7")).isEqualTo("worker-7");
        assertThat(InvisibleCharacters.strip("worker-7\r\n")).isEqualTo("worker-7");
        assertThat(InvisibleCharacters.strip("\u200B\u00A0worker 7\u200D")).isEqualTo("worker 7");
        assertThat(InvisibleCharacters.strip("\uFEFF")).isEmpty();
    }

    @Test
    void visible_text_stays_as_it_is() {
        String family = "\uD83D\uDC69\u200D\uD83D\uDC67"; // two emoji, joined into one
        for (String text : new String[] {"", " a b ", "Größe", "❤\uFE0F", family}) {
            assertThat(InvisibleCharacters.strip(text)).isEqualTo(text);
            assertThat(InvisibleCharacters.findIn(text)).isEmpty();
            assertThat(InvisibleCharacters.escape(text)).isEqualTo(text);
        }
    }

    @Test
    void a_name_shows_its_spaces_only_where_nobody_would_see_them() {
        assertThat(InvisibleCharacters.showName(" a b\u00A0c\u200D ")).isEqualTo("\\u0020a b\\u00a0c\\u200d\\u0020");
        assertThat(InvisibleCharacters.showName("\uD83D\uDC69\u200D\uD83D\uDC67"))
                .doesNotContain("\\u");
    }

    @Test
    void an_invisible_character_inside_is_named_and_shown() {
        assertThat(InvisibleCharacters.findIn("a\uFEFFb")).contains("U+FEFF (byte-order mark)");
        assertThat(InvisibleCharacters.findIn("a\u200Bb")).contains("U+200B (zero width space)");
        assertThat(InvisibleCharacters.escape("a\uFEFFb")).isEqualTo("a\\ufeffb");
    }
}
