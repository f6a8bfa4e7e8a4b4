package io.holdfast.core.jobs;

import io.holdfast.core.command.JobTerms;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * Reads the stored form of commands and records about jobs: UTF-8 with one field in each line. The fields of feature
 * level 14 form an <i>extension</i> after a tab, which is left out if they all have their defaults. No field can
 * contain a tab or a line feed.
 */
final class StoredFields {
    private final Iterator<String> fields;
    private final Optional<String> extension;

    StoredFields(String stored) {
        int tab = stored.indexOf('\t');
        String own = tab < 0 ? stored : stored.substring(0, tab);
        fields = List.of(Bytes.decodeUtf8(own).split("\n", -1)).iterator();
        extension = tab < 0 ? Optional.empty() : Optional.of(stored.substring(tab + 1));
    }

    Optional<StoredFields> extension() {
        return extension.map(StoredFields::new);
    }

    boolean hasNext() {
        return fields.hasNext();
    }

    String text() {
        if (!fields.hasNext()) {
            throw new IllegalArgumentException("a field of a job is missing");
        }
        return fields.next();
    }

    /** {@return a text that can contain any character} */
    String lines() {
        return text().replace("%n", "\n").replace("%t", "\t").replace("%p", "%");
    }

    long number() {
        return Long.parseLong(text());
    }

    boolean flag() {
        return number() != 0;
    }

    JobTerms terms() {
        return new JobTerms(
                text(),
                number(),
                Optional.of(text()).filter(it -> !it.isEmpty()).map(LockName::new),
                number(),
                flag() ? Optional.of(period()) : Optional.empty());
    }

    private JobTerms.Period period() {
        return new JobTerms.Period(text(), text(), number(), number(), number(), number(), number(), flag(), text());
    }

    /** Writes the fields in the order in which they are read. */
    static final class Writer {
        private final StringJoiner fields = new StringJoiner("\n");

        Writer add(String text) {
            fields.add(text);
            return this;
        }

        Writer addLines(String text) {
            return add(text.replace("%", "%p").replace("\t", "%t").replace("\n", "%n"));
        }

        Writer add(long number) {
            return add(Long.toString(number));
        }

        Writer add(boolean flag) {
            return add(flag ? 1 : 0);
        }

        Writer add(JobTerms terms) {
            add(terms.host())
                    .add(terms.expectedMillis())
                    .add(terms.name().map(LockName::value).orElse(""))
                    .add(terms.maxTimeMillis())
                    .add(terms.period().isPresent());
            terms.period()
                    .ifPresent(it -> add(it.schedule())
                            .add(it.zone())
                            .add(it.beginMillis())
                            .add(it.endMillis())
                            .add(it.startMillis())
                            .add(it.graceMillis())
                            .add(it.toleranceMillis())
                            .add(it.repeatsFailed())
                            .add(it.marker()));
            return this;
        }

        /** {@return the bytes, one in each character} */
        String stored() {
            return Bytes.encodeUtf8(fields.toString());
        }

        String storedWith(Writer extension) {
            return stored() + "\t" + extension.stored();
        }
    }
}
