package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The name of a log file, which contains the log indexes of its entries.
 *
 * @param path path of the file
 * @param start log index of its first entry
 * @param end log index of its last entry; −1 for the open file, to which Ratis appends
 */
public record SegmentFile(Path path, long start, long end) {
    private static final Pattern NAME = Pattern.compile("log_(?:(\\d{1,18})-(\\d{1,18})|inprogress_(\\d{1,18}))");

    boolean isOpen() {
        return end < 0;
    }

    /** {@return the path that this file has when it is closed, and ends with this log index} */
    Path closedAt(long lastIndex) {
        return path.resolveSibling("log_" + start + "-" + lastIndex);
    }

    /**
     * Lists the log files.
     *
     * @param current the folder with the log
     * @return the files, sorted by log index
     * @throws DamagedDataException if the name of a log file is invalid
     */
    public static List<SegmentFile> in(Path current) throws IOException {
        List<SegmentFile> files = new ArrayList<>();
        if (Files.notExists(current)) {
            return files;
        }
        try (Stream<Path> paths = Files.list(current)) {
            for (Path path : (Iterable<Path>) paths::iterator) {
                String name = path.getFileName().toString();
                if (name.startsWith("log_") && !Truncation.isMark(name)) {
                    files.add(of(path, name));
                }
            }
        }
        files.sort(Comparator.comparingLong(SegmentFile::start).thenComparing(SegmentFile::path));
        return files;
    }

    private static SegmentFile of(Path path, String name) throws DamagedDataException {
        Matcher matcher = NAME.matcher(name);
        if (!matcher.matches() || !Files.isRegularFile(path)) {
            throw new DamagedDataException(path, -1, "the name is not that of a log file");
        }
        return matcher.group(3) == null
                ? new SegmentFile(path, Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)))
                : new SegmentFile(path, Long.parseLong(matcher.group(3)), -1);
    }
}
