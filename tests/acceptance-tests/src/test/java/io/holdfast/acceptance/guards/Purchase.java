package io.holdfast.acceptance.guards;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/** The entity of {@link Payments}. */
@Entity
@Table(name = "purchases")
class Purchase {
    @Id
    int id;

    String receipt = "";
}
