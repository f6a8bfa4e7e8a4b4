package io.holdfast.acceptance.guards;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An entity with converted and embedded attributes. Hibernate writes all its columns at each change. */
@Entity
@Table(name = "accounts")
class Account {
    @Id
    int id;

    int balance;

    @Enumerated(EnumType.STRING)
    State state = State.OPEN;

    @Convert(converter = TagsAsText.class)
    Tags tags = new Tags(List.of());

    @Embedded
    Price price = new Price(0, "EUR");

    // docs:begin mapping
    @Column(name = "last_fencing_token", insertable = false, updatable = false)
    @Nullable
    Long lastFencingToken;
    // docs:end

    enum State {
        OPEN,
        PAID
    }

    @Embeddable
    record Price(int cents, String currency) {}

    record Tags(List<String> all) {}

    static final class TagsAsText implements AttributeConverter<Tags, String> {
        @Override
        public String convertToDatabaseColumn(Tags tags) {
            return String.join(",", tags.all);
        }

        @Override
        public Tags convertToEntityAttribute(String text) {
            return new Tags(List.of(text.split(",", -1)));
        }
    }

    /** The same row. Its converted attribute has no {@code equals}, so Hibernate writes it at each flush. */
    @Entity(name = "WithoutEquals")
    @Table(name = "accounts")
    static class WithoutEquals {
        @Id
        int id;

        int balance;

        @Convert(converter = NoteAsText.class)
        Note tags = new Note("");
    }

    static final class Note {
        final String text;

        Note(String text) {
            this.text = text;
        }
    }

    static final class NoteAsText implements AttributeConverter<Note, String> {
        @Override
        public String convertToDatabaseColumn(Note tags) {
            return tags.text;
        }

        @Override
        public Note convertToEntityAttribute(String text) {
            return new Note(text);
        }
    }
}
