package io.holdfast.acceptance.ports;

/** Runs the rules of all ports with TLS, and with programs that are known only by their certificates. */
class CertificateContractIT extends PortContractIT {
    @Override
    boolean usesCertificates() {
        return true;
    }
}
