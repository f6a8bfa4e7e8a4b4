package io.holdfast.acceptance.guards;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.jspecify.annotations.Nullable;

/** The entity of the manual. */
@Entity
@Table(name = "accounts")
class Account {
    @Id
    int id;

    long balance;

    // docs:begin mapping
    @Column(name = "last_fencing_token", insertable = false, updatable = false)
    @Nullable
    Long lastFencingToken;
    // docs:end
}
