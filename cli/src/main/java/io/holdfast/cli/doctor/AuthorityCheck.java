package io.holdfast.cli.doctor;

import io.holdfast.protocol.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Finds certificate authorities that clients with strict verification refuse. */
final class AuthorityCheck {
    /** Keeps the key, the name and the dates, so that all certificates of the authority stay valid. */
    static final String REPAIR = "echo keyUsage=critical,keyCertSign,cRLSign | openssl x509 -in ca.pem -key ca.key"
            + " -preserve_dates -extfile /dev/stdin -out ca.new && mv ca.new ca.pem";

    private AuthorityCheck() {}

    /** {@return a note if the file contains an authority without a key usage} */
    static Optional<Finding> check(Path file) {
        List<String> messages;
        try {
            messages = Pem.certificates(file).stream()
                    .filter(it -> it.getBasicConstraints() >= 0 && it.getKeyUsage() == null)
                    .map(it -> it.getSubjectX500Principal() + " in " + file + " has no key usage, so Python 3.13 and"
                            + " other strict clients refuse it; repair it in the folder with ca.key, and give them"
                            + " the new ca.pem")
                    .toList();
        } catch (IOException e) {
            return Optional.empty(); // the check of the certificates reports this
        }
        return messages.isEmpty()
                ? Optional.empty()
                : Optional.of(new Finding("authority", Finding.State.NOTE, messages, List.of(REPAIR)));
    }
}
