package io.holdfast.statemachine.snapshot;

import io.holdfast.statemachine.disk.DamagedDataException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The list of all files in a checkpoint, with their checksums. It is written last, so a folder without it is an
 * incomplete checkpoint.
 *
 * <p>It is a text file. The last line is a checksum of all lines before it. The format of the first line never changes,
 * so that a node can distinguish a newer format from damage.
 *
 * @param cluster name of the cluster
 * @param term term of the last log entry that the state contains
 * @param index log index of that entry
 * @param featureLevel feature level of the state
 * @param files size and checksum of all other files, by name
 */
record Manifest(String cluster, long term, long index, int featureLevel, SortedMap<String, FileSeal> files) {
    /** The format that this version writes, and the newest that it reads. */
    static final int FORMAT = 1;

    static final String FILE = "checkpoint.manifest";

    /** A checkpoint has some tens of files, and each has one line. A larger manifest is damaged. */
    private static final long MAX_BYTES = 16 << 20;

    private static final String NUMBER = "(0|[1-9][0-9]{0,18})";
    private static final Pattern FIRST = Pattern.compile("holdfast checkpoint " + NUMBER);
    private static final Pattern HEAD = Pattern.compile("holdfast checkpoint 1\\ncluster (\\V+)\\nterm " + NUMBER
            + "\\nindex " + NUMBER + "\\nfeature level " + NUMBER + "\\n");
    private static final Pattern LINE = Pattern.compile("file ([A-Za-z0-9._-]+) " + NUMBER + " ([0-9a-f]{8})\\n");
    private static final String CHECKSUM = "checksum ";

    /**
     * Size and checksum of a file.
     *
     * @param size number of bytes
     * @param crc32c CRC-32C (Castagnoli) of the bytes
     */
    record FileSeal(long size, int crc32c) {
        @Override
        public String toString() {
            return size + " " + hex(crc32c);
        }
    }

    Manifest {
        files = new TreeMap<>(files);
    }

    byte[] bytes() {
        StringBuilder text = new StringBuilder("holdfast checkpoint " + FORMAT + "\ncluster " + cluster + "\nterm "
                + term + "\nindex " + index + "\nfeature level " + featureLevel + "\n");
        files.forEach((name, seal) ->
                text.append("file ").append(name).append(' ').append(seal).append('\n'));
        String body = text.toString();
        return (body + CHECKSUM + hex(crc32c(body)) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Reads the manifest of a checkpoint.
     *
     * @throws DamagedDataException if it is missing or damaged
     * @throws IOException if a newer version wrote it, or it cannot be read
     */
    static Manifest read(Path folder) throws IOException {
        Path file = folder.resolve(FILE);
        if (!Files.isRegularFile(file)) {
            throw new DamagedDataException(file, -1, "the file is missing");
        }
        if (Files.size(file) > MAX_BYTES) {
            throw new DamagedDataException(file, -1, "the file is larger than " + MAX_BYTES + " bytes");
        }
        String all = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        int end = all.lastIndexOf(CHECKSUM);
        if (end < 0 || !all.substring(end).equals(CHECKSUM + hex(crc32c(all.substring(0, end))) + "\n")) {
            throw new DamagedDataException(file, -1, "the checksum does not match the content");
        }
        requireFormat(file, all);
        return parse(file, all.substring(0, end));
    }

    private static void requireFormat(Path file, String text) throws IOException {
        Matcher first = FIRST.matcher(text);
        if (first.lookingAt() && !first.group(1).equals(Integer.toString(FORMAT))) {
            throw new IOException(file + " has checkpoint format " + first.group(1) + ", but this version of Holdfast"
                    + " reads formats up to " + FORMAT + ". Start the version that wrote it, or a newer one");
        }
    }

    private static Manifest parse(Path file, String text) throws IOException {
        Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            throw new DamagedDataException(file, -1, "the text is not a manifest of Holdfast");
        }
        SortedMap<String, FileSeal> files = new TreeMap<>();
        Matcher line = LINE.matcher(text).region(head.end(), text.length());
        while (line.lookingAt()) {
            int crc = HexFormat.fromHexDigits(line.group(3));
            if (files.put(line.group(1), new FileSeal(Long.parseLong(line.group(2)), crc)) != null) {
                break;
            }
            line.region(line.end(), text.length());
        }
        if (line.regionStart() != text.length()) {
            throw new DamagedDataException(file, line.regionStart(), "the text is not a manifest of Holdfast");
        }
        try {
            return new Manifest(
                    head.group(1),
                    Long.parseLong(head.group(2)),
                    Long.parseLong(head.group(3)),
                    Integer.parseInt(head.group(4)),
                    files);
        } catch (NumberFormatException e) {
            throw new DamagedDataException(file, -1, "a number is out of range");
        }
    }

    private static int crc32c(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return (int) crc.getValue();
    }

    private static String hex(int crc) {
        return HexFormat.of().toHexDigits(crc);
    }
}
