package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.protocol.Pem;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The DNS name that stands for all hosts. The operator's folder keeps it in a file, and each certificate has it. */
record SharedName(String name) {
    private static final String FILE = "shared-name";

    /**
     * {@return the name that the operator has typed, or else the one in the folder}
     *
     * @param hosts the hosts of the cluster. A node could pose as the one whose name all certificates have
     */
    static Optional<SharedName> find(Path folder, Optional<String> typed, List<String> hosts) throws IOException {
        if (typed.isEmpty() && Files.notExists(folder.resolve(FILE))) {
            return Optional.empty();
        }
        String text = typed.isPresent() ? typed.get() : Files.readString(folder.resolve(FILE));
        String name = HostNames.parse("shared-name", List.of(text)).getFirst();
        if (hosts.contains(name) || NetUtil.createByteArrayFromIpAddressString(name) != null) {
            throw CommandFailure.usage(
                    "shared-name",
                    "the shared name is '" + name + "'; it must be a DNS name, and not that of one host");
        }
        return Optional.of(new SharedName(name));
    }

    void save(Path folder) throws IOException {
        Files.writeString(folder.resolve(FILE), name + "\n");
    }

    boolean isMissingIn(Path certificate) throws IOException {
        try {
            Collection<List<?>> names = Pem.certificates(certificate).getFirst().getSubjectAlternativeNames();
            return names == null || names.stream().noneMatch(it -> it.contains(name));
        } catch (CertificateException e) {
            throw new IOException(certificate + " is no certificate", e);
        }
    }
}
