package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.ratis.folder.SegmentBytes.LogRecord;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Distinguishes an incomplete record at the end of the log, which is normal after a crash, from damage.
 *
 * <p>A record is confirmed only after it was synced to the disk. If the power fails before that, any sectors of the
 * record can be missing: they contain the zeros that were allocated in advance, or the file ends earlier. So at least
 * the part of the record in one sector is missing, and no other record follows. If no part is missing, the record is
 * damaged.
 *
 * <p>A follower that catches up syncs several records at once, so a power failure can also leave data after an
 * incomplete record. That counts as damage: a disk that has lost a sector of confirmed records leaves the same bytes.
 */
final class TornTail {
    private static final int SECTOR = 512;

    // An entry never contains so many zeros in a row. A run of this length is therefore a missing part.
    private static final int CERTAINLY_MISSING = 32;

    private static final String SEVERAL_RECORDS = ". A power failure can cause this while several entries are"
            + " written, but the node cannot tell that from a disk that has lost confirmed entries";

    private TornTail() {}

    /**
     * Checks the end of the open log file, after its last complete record.
     *
     * @param segment the content of the file, with bytes that are not zero at or after the position
     * @param position the position after the last complete record
     * @param lastIndex log index of this record
     * @return the damage; empty if a crash during writing explains the content
     */
    static Optional<String> damage(SegmentBytes segment, int position, long lastIndex) {
        Optional<LogRecord> later = segment.laterRecord(position, lastIndex);
        if (later.isPresent()) {
            return Optional.of("there is no valid record, but entry "
                    + later.get().index() + " follows at byte " + later.get().offset()
                    + possibleCause(segment, position, later.get().offset()));
        }
        if (segment.isWholeExceptSize(position)) {
            return Optional.of("the last record has a wrong size but is otherwise complete");
        }
        OptionalInt end = segment.endBySize(position);
        return end.isPresent()
                ? damageOfRecord(segment, position, end.getAsInt())
                : damageWithoutSize(segment, position);
    }

    private static Optional<String> damageOfRecord(SegmentBytes segment, int position, int end) {
        if (segment.written() > end) {
            return Optional.of("the record does not match its checksum, and other data follows it"
                    + possibleCause(segment, position, end));
        }
        if (end > segment.length()) {
            return Optional.empty();
        }
        int missing = longestMissingPart(segment, position, end);
        if (missing >= CERTAINLY_MISSING) {
            return Optional.empty();
        }
        int checksum = end - SegmentBytes.CHECKSUM_BYTES;
        if (missing == 0 || FlippedByte.explains(segment.checksumDifference(position, checksum), checksum - position)) {
            return Optional.of("the last record does not match its checksum, although no part of it is missing");
        }
        return Optional.empty();
    }

    private static String possibleCause(SegmentBytes segment, int position, int end) {
        return longestMissingPart(segment, position, end) > 0 ? SEVERAL_RECORDS : "";
    }

    private static Optional<String> damageWithoutSize(SegmentBytes segment, int position) {
        int sectorEnd = Math.min(nextSector(position), segment.length());
        if (segment.isZero(position, sectorEnd)) {
            return Optional.empty(); // the size was in the missing part
        }
        int next = Math.min(sectorEnd + SECTOR, segment.length());
        return segment.isStartOfSize(position, sectorEnd) && segment.isZero(sectorEnd, next)
                ? Optional.empty()
                : Optional.of("the size of the record is invalid");
    }

    /** {@return the length of the longest part of the record that lies in one sector and consists of zeros} */
    private static int longestMissingPart(SegmentBytes segment, int position, int end) {
        int longest = 0;
        for (int from = position; from < end; from = nextSector(from)) {
            int to = Math.min(nextSector(from), end);
            if (segment.isZero(from, to)) {
                longest = Math.max(longest, to - from);
            }
        }
        return longest;
    }

    private static int nextSector(int position) {
        return (position / SECTOR + 1) * SECTOR;
    }
}
