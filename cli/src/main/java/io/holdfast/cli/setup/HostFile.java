package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * The file that brings a node's configuration to its host. It is a ZIP archive with {@code node.yaml} and the files
 * that this configuration names, without folders.
 *
 * @param files the content of each file by its name
 */
record HostFile(Map<String, byte[]> files) {
    static final String ENDING = ".holdfast";
    static final String CONFIGURATION = "node.yaml";

    /** The last entry. It tells this archive from others, and shows that no entry is missing. */
    private static final String MARK = "holdfast-host-file-1";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,220}");
    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_FILES = 16;

    /** {@return the names of the files beside a configuration that it refers to, such as its certificate} */
    static List<String> namedBy(ServerConfig config) {
        return config.values().entrySet().stream()
                .filter(it -> !it.getKey().equals(ConfigKeys.AUDIT_FILE.name()))
                .filter(it -> !it.getKey().equals(ConfigKeys.BACKUP_FOLDER.name()))
                .flatMap(it -> it.getValue() instanceof Optional<?> value && value.orElse(null) instanceof Path file
                        ? Stream.of(file)
                        : Stream.empty())
                .filter(it -> it.equals(config.file().resolveSibling(it.getFileName())))
                .map(it -> it.getFileName().toString())
                .distinct()
                .sorted()
                .toList();
    }

    byte[] toBytes() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            for (Map.Entry<String, byte[]> file : new TreeMap<>(files).entrySet()) {
                add(zip, file.getKey(), file.getValue());
            }
            add(zip, MARK, new byte[0]);
        }
        return bytes.toByteArray();
    }

    private static void add(ZipOutputStream zip, String name, byte[] content) throws IOException {
        ZipEntry entry = new ZipEntry(name);
        entry.setTime(0); // equal files give an equal archive
        zip.putNextEntry(entry);
        zip.write(content);
    }

    /**
     * Reads an archive into memory, and refuses one that {@code init} cannot have written.
     *
     * @param title what an error calls the archive
     */
    static HostFile read(InputStream in, String title) {
        Map<String, byte[]> files = new TreeMap<>();
        try (ZipInputStream zip = new ZipInputStream(in)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                String name = entry.getName();
                byte[] content = zip.readNBytes(MAX_BYTES + 1);
                if (name.equals(MARK) && files.containsKey(CONFIGURATION)) {
                    return new HostFile(files);
                }
                if (!NAME.matcher(name).matches()
                        || content.length > MAX_BYTES
                        || files.put(name, content) != null
                        || files.size() > MAX_FILES) {
                    break;
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            throw unusable(title, "is damaged (" + e.getMessage() + ")");
        }
        throw unusable(title, "is not a host's file, or is incomplete");
    }

    static CommandFailure unusable(String title, String problem) {
        return CommandFailure.usage(
                "file",
                title + " " + problem + ", so nothing was changed. Use the file HOST" + ENDING
                        + " that 'holdfast init' has made, and copy it as binary data");
    }
}
