package io.holdfast.cli.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.tls.CertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The certificates of Holdfast and of its manual pass the strict verification of OpenSSL. */
class AuthorityCheckIT {
    private static final String VERIFY = "openssl verify -x509_strict -CAfile ca.pem ca.pem lock-1.pem shop.pem";
    private static final String ALL_OK = "ca.pem: OK\nlock-1.pem: OK\nshop.pem: OK\n";

    @TempDir
    Path folder;

    private String run(String script) throws Exception {
        Process shell = new ProcessBuilder("bash", "-ec", script)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        return new String(shell.getInputStream().readAllBytes(), UTF_8);
    }

    private Path file(String name) {
        return folder.resolve(name);
    }

    private void issue(CertificateAuthority authority) throws Exception {
        authority.issue("lock-1", List.of("lock-1"), file("lock-1.pem"), file("lock-1.key"));
        authority.issue("shop", List.of(), file("shop.pem"), file("shop.key"));
    }

    @Test
    void the_certificates_of_holdfast_are_accepted() throws Exception {
        issue(CertificateAuthority.create(file("ca.pem"), file("ca.key")));

        assertThat(run(VERIFY)).isEqualTo(ALL_OK);
        assertThat(AuthorityCheck.check(file("ca.pem"))).isEmpty();
    }

    @Test
    void the_certificates_of_the_manual_are_accepted() throws Exception {
        run(Stream.of(Files.readString(Path.of("../docs/operators/security.md")).split("```\n", -1))
                .filter(block -> block.startsWith("openssl req"))
                .collect(Collectors.joining())
                .replace("rsa:3072", "rsa:2048"));

        assertThat(run(VERIFY)).isEqualTo(ALL_OK);
    }

    @Test
    void the_command_of_doctor_repairs_an_authority_without_a_key_usage() throws Exception {
        run(
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=old -keyout ca.key -out ca.pem");
        issue(CertificateAuthority.open(file("ca.pem"), file("ca.key")));
        assertThat(run(VERIFY)).contains("does not include key usage");

        run(AuthorityCheck.check(file("ca.pem")).orElseThrow().next().getFirst());

        assertThat(run(VERIFY)).isEqualTo(ALL_OK);
        assertThat(AuthorityCheck.check(file("ca.pem"))).isEmpty();
    }
}
