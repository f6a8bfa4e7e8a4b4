package io.holdfast.acceptance.languages;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.acceptance.languages.Driver.Kind;
import io.holdfast.cli.options.ClientOptions;
import io.holdfast.client.HoldfastClient;
import io.holdfast.server.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import picocli.CommandLine;

/** The command and all clients follow one table for endpoints, certificates and access tokens in variables. */
@Tag("slow")
class ClientSecretsIT {
    private static final String SECRET = "s3cret";
    private static final String TOKEN = SECRET + "-0123456789abcdef";

    @TempDir
    static Path folder;

    @BeforeAll
    static void build() throws Exception {
        Driver.build();
        Path certificate = folder.resolve("app.pem");
        Path key = folder.resolve("app.key");
        CertificateAuthority signer = CertificateAuthority.create(folder.resolve("ca.pem"), folder.resolve("ca.key"));
        signer.issue("app", List.of(), certificate, key);
        Files.writeString(folder.resolve("both.pem"), Files.readString(key) + Files.readString(certificate));
        Files.writeString(folder.resolve("from-notepad"), "\uFEFF" + TOKEN + "\r\n");
        Files.writeString(folder.resolve("with-comment"), "# of the shop\n" + TOKEN + "\n");
    }

    /** Makes the client of a command from the variables, and sends no request. */
    static final class Command {
        public static void main(String[] arguments) {
            HoldfastClient client =
                    CommandLine.populateCommand(new ClientOptions()).client();
            client.close();
        }
    }

    @ParameterizedTest
    @CsvFileSource(resources = "/client-secrets.txt", delimiter = '|')
    void each_client_has_the_result_in_the_table(
            String endpoints, @Nullable String authority, @Nullable String token, @Nullable String allow, String result)
            throws Exception {
        Map<String, String> variables = new HashMap<>(Map.of("HOLDFAST_ENDPOINTS", endpoints, "TIMEOUT", "1"));
        variables.put("HOLDFAST_TLS_CA", authority == null ? "" : authority);
        variables.put("HOLDFAST_ALLOW_UNENCRYPTED_TOKEN", allow == null ? "" : allow);
        if ("text".equals(token)) {
            variables.put("HOLDFAST_ACCESS_TOKEN", TOKEN);
        } else if ("file".equals(token)) {
            variables.put(
                    "HOLDFAST_ACCESS_TOKEN_FILE",
                    Files.writeString(folder.resolve("token"), TOKEN + "\n").toString());
        }

        checkAll(variables, result);
    }

    @ParameterizedTest
    @CsvFileSource(resources = "/client-files.txt", delimiter = '|')
    void each_client_reads_the_files_in_the_table(String files, String result) throws Exception {
        Map<String, String> variables = new HashMap<>(Map.of("HOLDFAST_ENDPOINTS", "127.0.0.1:7401", "TIMEOUT", "1"));
        Pattern.compile("(\\w+)=(\\S+)")
                .matcher(files)
                .results()
                .forEach(it -> variables.put(
                        "HOLDFAST_" + it.group(1), folder + "/" + it.group(2).translateEscapes()));

        checkAll(variables, result);
    }

    private void checkAll(Map<String, String> variables, String result) throws IOException, InterruptedException {
        check(Driver.javaWithTestClasses().running(Command.class.getName()), variables, result);
        for (Kind kind : List.of(Kind.JAVA, Kind.THREADS, Kind.NODE, Kind.GO)) {
            check(Driver.command(kind), variables, result);
        }
    }

    private void check(List<String> command, Map<String, String> variables, String result)
            throws IOException, InterruptedException {
        Path log = folder.resolve("log");
        Process process = Driver.process(command, variables)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        process.getOutputStream().close();
        int code = process.waitFor();

        String output = Files.readString(log);
        assertThat(code == 0).as("%s: %s", command.getLast(), output).isEqualTo(result.equals("accepted"));
        assertThat(output)
                .as(command.getLast())
                .contains(code == 0 ? "" : result)
                .doesNotContain(SECRET);
    }
}
