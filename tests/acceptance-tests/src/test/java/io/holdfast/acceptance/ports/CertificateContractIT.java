package io.holdfast.acceptance.ports;

import org.junit.jupiter.api.Tag;

/** Runs the rules of all ports with TLS, and with programs that are known only by their certificates. */
@Tag("nightly")
class CertificateContractIT extends PortContractIT {
    @Override
    boolean usesCertificates() {
        return true;
    }
}
