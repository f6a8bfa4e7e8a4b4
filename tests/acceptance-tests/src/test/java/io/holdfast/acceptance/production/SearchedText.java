package io.holdfast.acceptance.production;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** A page of the manual, a part of it, or the answer of a program, from which the test takes what it needs. */
public record SearchedText(String text) {
    public static SearchedText read(Path file) throws IOException {
        return new SearchedText(Files.readString(file));
    }

    /** Returns the text between a heading below the title and the next such heading. */
    public SearchedText section(String heading) {
        return new SearchedText(all("(?ms)^##+ " + Pattern.quote(heading) + "\n(.*?)(?=^##|\\z)")
                .getFirst());
    }

    /** Returns the first fenced block with Java code. */
    String javaBlock() {
        return all("(?ms)^```java\n(.*?)^```$").getFirst();
    }

    /** Returns the fenced blocks in a shell language or in none, without the indentation that they have in a list. */
    public List<String> shellBlocks() {
        return Pattern.compile("(?ms)^( *)```(\\w*)\n(.*?)^ *```$")
                .matcher(text)
                .results()
                .filter(it -> it.group(2).matches("|sh|bash|shell|console"))
                .map(it -> it.group(3).replaceAll("(?m)^" + it.group(1), ""))
                .toList();
    }

    /** Returns the commands that follow a prompt. */
    List<String> prompted() {
        return all("(?m)^\\$ (.*)$");
    }

    /** Returns the code within sentences and tables that begins with a text. */
    List<String> inline(String start) {
        return all("`(" + Pattern.quote(start) + "[^`\n]*)`");
    }

    /** Returns the first group of each match. Fails if there is none, so that a changed page cannot empty a test. */
    public List<String> all(String regex) {
        List<String> found = Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(it -> it.group(1))
                .toList();
        assertThat(found).as("matches of %s", regex).isNotEmpty();
        return found;
    }
}
