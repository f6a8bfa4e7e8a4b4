package io.holdfast.cli.cluster;

import static io.holdfast.client.internal.shared.ClientVariables.CLUSTER_IDENTITY;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.MemberInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code holdfast auth endpoints}: the endpoints in the files of applications. */
@Command(
        name = "endpoints",
        description = "Updates the endpoints and cluster identity in applications' files.",
        footer = {
            "",
            "Run it after a change of the hosts, and give each application its file again. Its token stays valid.",
            "It writes the members, or $HOLDFAST_APPLICATION_ENDPOINTS, which 'holdfast init --shared-name' sets.",
            "With -o json: endpoints, files[].",
            "",
            "Examples:",
            "  holdfast auth endpoints shop/shop.env"
        })
public final class ApplicationEndpoints extends ClientCommand {
    /** The operator's variable for addresses that applications use instead of those of the members. */
    public static final String VARIABLE = "HOLDFAST_APPLICATION_ENDPOINTS";

    private static final Pattern LINE = Pattern.compile("(?m)^((?:export +)?HOLDFAST_ENDPOINTS=)(.*)$");
    private static final Pattern IDENTITY_LINE = Pattern.compile("(?m)^((?:export +)?)" + CLUSTER_IDENTITY + "=.*$");
    private static final Pattern HTTP_LINE = Pattern.compile("(?m)^(export +)?HOLDFAST_HTTP_ENDPOINTS=");

    @Parameters(arity = "1..*", paramLabel = "FILE", description = "A file NAME.env of 'holdfast auth create --dir'.")
    private List<Path> files = List.of();

    /** {@return the endpoints that applications should have} */
    static String of(HoldfastClient client) throws InterruptedException {
        String given = System.getenv().getOrDefault(VARIABLE, "").strip();
        return given.isEmpty()
                ? client.admin().members().members().stream()
                        .map(MemberInfo::endpoint)
                        .collect(Collectors.joining(","))
                : given;
    }

    /** {@return the files of applications in the folders of a folder, if they have other endpoints than these} */
    public static List<Path> outdatedIn(Path folder, String endpoints) throws IOException {
        List<Path> outdated = new ArrayList<>();
        try (Stream<Path> all = Files.list(folder.toAbsolutePath())) {
            for (Path name : all.map(Path::getFileName).sorted().toList()) {
                Path file = folder.resolve(name).resolve(name + ".env");
                Matcher line = LINE.matcher(Files.isReadable(file) ? Files.readString(file, ISO_8859_1) : "");
                if (line.find() && !line.group(2).equals(ShellWords.quoted(endpoints))) {
                    outdated.add(file);
                }
            }
        }
        return outdated;
    }

    /**
     * {@return the text of an application's file with the present cluster identity and endpoints} If the file sets
     * {@code HOLDFAST_HTTP_ENDPOINTS}, only the identity is updated, and both lists of endpoints stay as they are.
     */
    static String renewed(String text, HoldfastClient client) throws InterruptedException {
        return withIdentity(
                HTTP_LINE.matcher(text).find() ? text : withEndpoints(text, of(client)), identityOf(client));
    }

    /** {@return the identity of the cluster; empty if no node reports it} */
    static Optional<String> identityOf(HoldfastClient client) throws InterruptedException {
        return Optional.of(client.admin().identity()).filter(it -> !it.isEmpty());
    }

    /**
     * Sets the cluster identity in the text of an application's file. If the file has no such line, the line is added
     * after the endpoints, and the variable is added to those that the file exports in a shell.
     */
    static String withIdentity(String text, Optional<String> identity) {
        if (identity.isEmpty()) {
            return text;
        }
        String assignment = CLUSTER_IDENTITY + "=" + identity.get();
        if (IDENTITY_LINE.matcher(text).find()) {
            return IDENTITY_LINE.matcher(text).replaceAll("$1" + assignment);
        }
        return text.replaceAll("(?m)^(FOR_SHELLS=1; export )", "$1" + CLUSTER_IDENTITY + " ")
                .replaceAll("(?m)(; unset FOR_SHELLS.*) " + CLUSTER_IDENTITY, "$1")
                .replaceAll("(?m)^((?:export +)?)HOLDFAST_ENDPOINTS=.*$", "$0\n$1" + assignment);
    }

    private static String withEndpoints(String text, String endpoints) {
        return LINE.matcher(text).replaceAll("$1" + Matcher.quoteReplacement(ShellWords.quoted(endpoints)));
    }

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        try {
            Map<Path, String> texts = new LinkedHashMap<>();
            for (Path file : files) {
                texts.put(file, read(file));
            }
            String endpoints = of(client);
            Optional<String> identity = identityOf(client);
            for (Map.Entry<Path, String> it : texts.entrySet()) {
                Files.writeString(
                        it.getKey(), withIdentity(withEndpoints(it.getValue(), endpoints), identity), ISO_8859_1);
            }
            List<String> names = files.stream().map(Path::toString).toList();
            return print(
                    new JsonObject().put("endpoints", endpoints).put("files", names),
                    "wrote " + endpoints + " into " + String.join(" ", names));
        } catch (IOException e) {
            throw CommandFailure.usage("file", "cannot change a file: " + e);
        }
    }

    /** ISO 8859-1 keeps each byte, so the rest of the file stays as it is. */
    private static String read(Path file) throws IOException {
        String text = Files.readString(file, ISO_8859_1);
        if (!LINE.matcher(text).find()) {
            throw CommandFailure.usage("file", file + " has no line HOLDFAST_ENDPOINTS=, so nothing was changed");
        }
        if (HTTP_LINE.matcher(text).find()) {
            throw CommandFailure.usage(
                    "file",
                    file
                            + " also sets HOLDFAST_HTTP_ENDPOINTS, so nothing was changed; edit both lines yourself, and set "
                            + CLUSTER_IDENTITY + " to the identity that 'holdfast cluster status' shows");
        }
        return text;
    }
}
