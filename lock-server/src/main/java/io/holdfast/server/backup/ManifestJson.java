package io.holdfast.server.backup;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.server.backup.BackupManifest.Facts;
import io.holdfast.server.backup.BackupManifest.Item;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * Converts manifests to and from JSON, with 64-bit numbers as strings. Refuses a manifest with missing, unknown or
 * invalid fields.
 */
final class ManifestJson {
    private static final JsonMapper MAPPER = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .defaultSetterInfo(JsonSetter.Value.construct(Nulls.FAIL, Nulls.FAIL))
            .withConfigOverride(long.class, it -> it.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING)))
            .build();

    private static final Pattern STATE_DIGEST = Pattern.compile("([0-9a-f]{16})?");
    private static final Pattern SHA256 = Pattern.compile("[0-9a-f]{64}");

    /** The only optional field. */
    private static final String IDENTITY_FIELD = "identity";

    private static final Pattern IDENTITY = Pattern.compile("[0-9a-f]{16}");

    /** Without separators and leading dots, so that no name leads out of the folder on any operating system. */
    private static final Pattern FILE_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,127}");

    private ManifestJson() {}

    /** The content of the file. The names of its fields, and those of {@link Item}, are part of the format. */
    record Stored(
            int format,
            String product,
            String cluster,
            long term,
            long index,
            long leaseTime,
            long lastToken,
            @JsonFormat(shape = JsonFormat.Shape.STRING) int featureLevel,
            String digest,
            String createdAt,
            List<Item> files) {}

    static byte[] write(BackupManifest manifest) throws IOException {
        Facts facts = manifest.facts();
        Stored stored = new Stored(
                BackupManifest.FORMAT,
                manifest.product(),
                facts.cluster(),
                facts.term(),
                facts.index(),
                facts.leaseTimeNanos(),
                facts.lastToken(),
                facts.featureLevel(),
                facts.digest(),
                manifest.createdAt().toString(),
                manifest.files());
        ObjectNode json = MAPPER.valueToTree(stored);
        manifest.identity().ifPresent(it -> json.put(IDENTITY_FIELD, it));
        return MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(json);
    }

    /**
     * Reads a manifest.
     *
     * @throws IOException if it is not JSON, or if a field is missing, unknown or not valid
     * @throws java.time.DateTimeException if its time is not valid
     */
    static BackupManifest read(byte[] bytes) throws IOException {
        JsonNode json = MAPPER.readTree(bytes);
        // First, because all other fields depend on the format.
        require(
                json.path("format").asInt(0) == BackupManifest.FORMAT,
                "it has format " + json.path("format").asText("none") + "; this version of Holdfast reads format "
                        + BackupManifest.FORMAT);
        Optional<String> identity =
                Optional.ofNullable(((ObjectNode) json).remove(IDENTITY_FIELD)).map(JsonNode::asText);
        if (identity.isPresent()) {
            requireForm(IDENTITY_FIELD, identity.get(), IDENTITY);
        }
        Stored it = MAPPER.treeToValue(json, Stored.class);
        require(
                LongStream.of(it.term, it.index, it.leaseTime, it.lastToken, it.featureLevel)
                        .allMatch(n -> n >= 0),
                "term, index, leaseTime, lastToken or featureLevel is negative");
        requireForm("digest", it.digest, STATE_DIGEST);
        require(!it.files.isEmpty(), "it names no files");
        Set<String> names = new HashSet<>();
        for (Item file : it.files) {
            requireForm("name", file.name(), FILE_NAME);
            requireForm("sha256", file.sha256(), SHA256);
            require(file.bytes() >= 0, "the size of " + file.name() + " is negative");
            require(names.add(file.name()), "it names the file " + file.name() + " twice");
        }
        Facts facts = new Facts(it.cluster, it.term, it.index, it.leaseTime, it.lastToken, it.featureLevel, it.digest);
        return new BackupManifest(it.product, facts, Instant.parse(it.createdAt), it.files, identity);
    }

    private static void requireForm(String field, String text, Pattern form) throws IOException {
        require(form.matcher(text).matches(), field + " is \"" + text + "\"; it must match " + form);
    }

    private static void require(boolean isValid, String problem) throws IOException {
        if (!isValid) {
            throw new IOException(problem);
        }
    }
}
