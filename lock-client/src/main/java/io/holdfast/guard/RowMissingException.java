package io.holdfast.guard;

import java.util.NoSuchElementException;

/** A write was refused because no row matches its condition. */
public final class RowMissingException extends NoSuchElementException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param row the table and the condition
     */
    public RowMissingException(String row) {
        super("nothing was written: there is no " + row);
    }
}
