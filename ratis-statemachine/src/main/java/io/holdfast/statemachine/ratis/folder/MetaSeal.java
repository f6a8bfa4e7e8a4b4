package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A copy of the two files of Ratis that have no checksum, as this node last saw them. It is stored next to their folder
 * in {@code raft-meta.seal}.
 *
 * @param metaPrint time and size of {@code raft-meta}
 * @param metaChecksum CRC32C of this file
 * @param meta content of this file
 * @param configuration the copy of {@code raft-meta.conf}; empty if there was no such file
 */
public record MetaSeal(Fingerprint metaPrint, long metaChecksum, RaftMeta meta, Optional<Configuration> configuration) {
    private static final String FILE = "raft-meta.seal";
    private static final String NUMBER = "([0-9]{1,19})";
    private static final String PRINT = NUMBER + " " + NUMBER + " ([0-9a-f]{8}) ";
    private static final Pattern TEXT = Pattern.compile("raft-meta " + PRINT + NUMBER + " (" + RaftPeers.ID + ")?\\n"
            + "(?:raft-meta\\.conf " + PRINT + NUMBER + " ([0-9a-f]*)\\n(?:log-start " + NUMBER + "\\n)?)?");

    /**
     * Time and size of a file, which change when the file is replaced.
     *
     * @param modifiedNanos modification time, in ns since 1970 by the clock of the file system
     * @param size number of bytes
     */
    record Fingerprint(long modifiedNanos, long size) {
        static Fingerprint of(Path file) throws IOException {
            return new Fingerprint(Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS), Files.size(file));
        }

        static long checksum(byte[] bytes) {
            CRC32C crc = new CRC32C();
            crc.update(bytes);
            return crc.getValue();
        }
    }

    /**
     * The copy of {@code raft-meta.conf}.
     *
     * @param print time and size of the file
     * @param checksum CRC32C of the file
     * @param index log index of the list of members in it
     * @param content the bytes of the file, in hexadecimal
     * @param logStart log index of the first log entry while the file had this content; 0 if it is unknown
     */
    record Configuration(Fingerprint print, long checksum, long index, String content, long logStart) {
        /**
         * Whether a log contains all changes of the members that this copy lacks. Ratis deletes an entry only after it
         * has written the members in it to the file.
         */
        boolean isContinuedBy(LogCheck.Extent log) {
            return log.firstIndex() <= Math.max(index + 1, logStart);
        }

        byte[] bytes() {
            return HexFormat.of().parseHex(content);
        }
    }

    /** {@return the copy in this folder; empty if there is none or it is damaged} */
    public static Optional<MetaSeal> read(Path folder) throws IOException {
        Path file = folder.resolve(FILE);
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        String all = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        int end = all.lastIndexOf("checksum ");
        if (end < 0 || !all.equals(withChecksum(all.substring(0, end)))) {
            return Optional.empty();
        }
        Matcher matcher = TEXT.matcher(all.substring(0, end));
        return matcher.matches() ? Optional.of(of(matcher)) : Optional.empty();
    }

    private static MetaSeal of(Matcher text) {
        String votedFor = text.group(5);
        return new MetaSeal(
                new Fingerprint(Long.parseLong(text.group(1)), Long.parseLong(text.group(2))),
                Long.parseLong(text.group(3), 16),
                new RaftMeta(Long.parseLong(text.group(4)), votedFor == null ? "" : votedFor),
                text.group(6) == null
                        ? Optional.empty()
                        : Optional.of(new Configuration(
                                new Fingerprint(Long.parseLong(text.group(6)), Long.parseLong(text.group(7))),
                                Long.parseLong(text.group(8), 16),
                                Long.parseLong(text.group(9)),
                                text.group(10),
                                text.group(11) == null ? 0 : Long.parseLong(text.group(11)))));
    }

    /** Writes the file. After a failure it has either the old or the new content. */
    void write(Path folder) throws IOException {
        Folders.write(folder.resolve(FILE), withChecksum(text()).getBytes(StandardCharsets.UTF_8));
    }

    private String text() {
        return "raft-meta " + text(metaPrint, metaChecksum) + meta.term() + " " + meta.votedFor() + "\n"
                + configuration
                        .map(it -> "raft-meta.conf " + text(it.print(), it.checksum()) + it.index() + " " + it.content()
                                + "\nlog-start " + it.logStart() + "\n")
                        .orElse("");
    }

    private static String text(Fingerprint print, long checksum) {
        return print.modifiedNanos() + " " + print.size() + " " + hex(checksum) + " ";
    }

    private static String withChecksum(String text) {
        return text + "checksum " + hex(Fingerprint.checksum(text.getBytes(StandardCharsets.UTF_8))) + "\n";
    }

    private static String hex(long checksum) {
        return HexFormat.of().toHexDigits((int) checksum);
    }
}
