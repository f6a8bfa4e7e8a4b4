package io.holdfast.jepsen.support;

import java.util.UUID;

/** Lock names that no other test uses. */
public final class Names {
    private Names() {}

    public static String fresh(String about) {
        return "it/" + about + "/" + UUID.randomUUID();
    }
}
