package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.folder.MetaSeal.Fingerprint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects the two files of Ratis that have no checksum: {@code raft-meta} (term and vote) and {@code raft-meta.conf}
 * (members). With wrong content a node could vote twice in a term, or count a majority of the wrong members.
 *
 * <p>While the node runs, {@link #poll} saves the content of both files with a checksum ({@link MetaSeal}) shortly
 * after each change. The next start then checks:
 *
 * <ul>
 *   <li>A file with the saved size and time must have the saved content.
 *   <li>Otherwise the term must not be lower than the saved one, a vote in the same term must be the same, and the
 *       members must come from the same or a later log entry, unless the log contains the later ones.
 *   <li>Both files must have the format of Ratis, and the term must not be lower than that of the log.
 * </ul>
 *
 * <p>Two kinds of damage cannot be detected: a change after the last save that looks like one of Ratis (such as another
 * digit in a higher term), and an older copy of the whole folder. Thread safe.
 */
public final class MetaGuard {
    private static final Logger LOG = LoggerFactory.getLogger(MetaGuard.class);

    // File systems measure time in steps of some milliseconds, so two versions of a file can have the same time. A file
    // is therefore saved only after it has not changed for this time.
    private static final Duration MIN_AGE = Duration.ofMillis(100);

    // More elections than are possible in the fraction of a second between the last save and the failure.
    private static final long SKIPPED_TERMS = 1_000_000;

    private final GroupFolder folder;
    private final LongSupplier nanoTime;

    // Guards the fields below and the file of MetaSeal.
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable Fingerprints saved;
    private @Nullable Fingerprints seen;
    private long seenNanos;
    private long logStart;
    private boolean isFailing;
    private boolean isClosed;

    /** Time and size of both files. The second file need not exist. The start of the log is saved with them. */
    private record Fingerprints(Fingerprint meta, Optional<Fingerprint> configuration, long logStart) {}

    /**
     * Creates a guard that has saved nothing yet.
     *
     * @param folder the folder with the files
     * @param nanoTime a monotonic clock, in ns
     */
    public MetaGuard(GroupFolder folder, LongSupplier nanoTime) {
        this.folder = folder;
        this.nanoTime = nanoTime;
    }

    /**
     * Checks both files before Ratis reads them, and repairs empty ones if possible.
     *
     * @param folder the folder with the files
     * @param log the first and last entry in the log
     * @throws DamagedDataException if a file is damaged
     * @throws IOException if a file cannot be read or written
     */
    static void check(GroupFolder folder, LogCheck.Extent log) throws IOException {
        Path file = folder.meta();
        if (Files.notExists(file)) {
            throw new DamagedDataException(file, -1, "the file is missing, but there is a log or a snapshot");
        }
        Optional<MetaSeal> seal = MetaSeal.read(folder.root());
        repairEmptyFiles(folder, seal, log);
        byte[] bytes = Files.readAllBytes(file);
        RaftMeta meta = RaftMeta.parse(file, bytes);
        if (meta.term() < log.lastTerm()) {
            throw new DamagedDataException(
                    file, -1, "it has term " + meta.term() + ", but the log has entries of term " + log.lastTerm());
        }
        if (seal.isPresent()) {
            checkContent(seal.get().metaPrint(), seal.get().metaChecksum(), file, bytes);
            checkTermAndVote(seal.get().meta(), meta, file);
        }
        if (Files.exists(folder.configuration()) || log.firstIndex() > 0) {
            checkConfiguration(folder.configuration(), seal.flatMap(MetaSeal::configuration), log);
        }
    }

    /**
     * Replaces files that a full disk has emptied: if Ratis 3.3.1 cannot write a new file, it replaces the old one with
     * an empty file.
     */
    private static void repairEmptyFiles(GroupFolder folder, Optional<MetaSeal> seal, LogCheck.Extent log)
            throws IOException {
        if (isEmpty(folder.meta())) {
            repairMeta(folder.meta(), seal.map(MetaSeal::meta), log);
        }
        if (isEmpty(folder.configuration())) {
            repairConfiguration(folder, seal.flatMap(MetaSeal::configuration), log);
        }
    }

    private static boolean isEmpty(Path file) throws IOException {
        return Files.exists(file) && Files.size(file) == 0;
    }

    private static DamagedDataException emptyFile(Path file) {
        return new DamagedDataException(file, -1, "the file is empty, perhaps because the disk was full");
    }

    /** Continues in a term in which this node cannot have voted, because its last vote is unknown. */
    private static void repairMeta(Path file, Optional<RaftMeta> saved, LogCheck.Extent log) throws IOException {
        if (saved.isEmpty()) {
            throw emptyFile(file);
        }
        RaftMeta meta = new RaftMeta(Math.max(saved.get().term(), log.lastTerm()) + SKIPPED_TERMS, "");
        LOG.warn(
                "{} is empty, because the disk was full. Continuing in term {}, in which this node has not voted",
                file,
                meta.term());
        Folders.write(file, meta.bytes());
    }

    /**
     * Uses the saved members if the log contains all later changes. Without a file Ratis reads the members from the
     * log.
     */
    private static void repairConfiguration(
            GroupFolder folder, Optional<MetaSeal.Configuration> saved, LogCheck.Extent log) throws IOException {
        Path file = folder.configuration();
        if (log.firstIndex() == 0) {
            LOG.warn("Deleting {}, which is empty because the disk was full. The log contains the members", file);
            Files.delete(file);
            Folders.force(folder.current());
        } else if (saved.isPresent() && saved.get().isContinuedBy(log)) {
            LOG.warn(
                    "{} is empty, because the disk was full. Continuing with the members of entry {} and later changes"
                            + " in the log",
                    file,
                    saved.get().index());
            Folders.write(file, saved.get().bytes());
        } else {
            throw emptyFile(file);
        }
    }

    private static void checkContent(Fingerprint saved, long checksum, Path file, byte[] bytes) throws IOException {
        if (Fingerprint.of(file).equals(saved) && Fingerprint.checksum(bytes) != checksum) {
            throw new DamagedDataException(
                    file, -1, "the content has changed, but the time and size of the file have not");
        }
    }

    private static void checkTermAndVote(RaftMeta saved, RaftMeta meta, Path file) throws DamagedDataException {
        if (meta.term() < saved.term()) {
            throw new DamagedDataException(
                    file, -1, "it has term " + meta.term() + ", but this node was already in term " + saved.term());
        }
        if (meta.term() == saved.term()
                && !saved.votedFor().isEmpty()
                && !saved.votedFor().equals(meta.votedFor())) {
            throw new DamagedDataException(
                    file,
                    -1,
                    "it has a vote for '" + meta.votedFor() + "' in term " + meta.term() + ", but this node voted for '"
                            + saved.votedFor() + "'");
        }
    }

    private static void checkConfiguration(Path file, Optional<MetaSeal.Configuration> saved, LogCheck.Extent log)
            throws IOException {
        if (Files.notExists(file)) {
            if (saved.isPresent()) {
                throw new DamagedDataException(file, -1, "the file is missing");
            }
            return;
        }
        byte[] bytes = Files.readAllBytes(file);
        long index = ConfigurationFile.parse(file, bytes).getIndex();
        if (saved.isPresent()) {
            checkContent(saved.get().print(), saved.get().checksum(), file, bytes);
            // After a start Ratis applies the log again and writes each list of members in it once more, the oldest
            // first. A node that is killed then has an older list, but the log contains the later ones.
            boolean hasLaterInLog = log.firstIndex() <= index + 1 && saved.get().index() <= log.lastIndex();
            if (index < saved.get().index() && !hasLaterInLog) {
                throw new DamagedDataException(
                        file,
                        -1,
                        "it has the members of entry " + index + ", but this node already had those of entry "
                                + saved.get().index());
            }
        }
    }

    /**
     * Sets the start of the log that the next save contains. Without it, the copy of the members would be useless as
     * soon as their log entry is deleted.
     *
     * @param index log index of the first entry; negative for an empty log, which is ignored
     */
    public void setLogStart(long index) {
        lock.lock();
        try {
            logStart = Math.max(logStart, index);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Saves the content of changed files. Must be called regularly, at best every 100 ms or more. Without a change it
     * only reads the times and sizes.
     */
    public void poll() {
        runLocked(this::saveIfUnchanged);
    }

    private void saveIfUnchanged() throws IOException {
        Fingerprints now = fingerprints();
        if (now.equals(saved)) {
            return;
        }
        long nanos = nanoTime.getAsLong();
        if (!now.equals(seen)) {
            seen = now;
            seenNanos = nanos;
            // Ratis syncs a file before it renames it, but does not sync the new name.
            Folders.force(folder.current());
        } else if (nanos - seenNanos >= MIN_AGE.toNanos()) {
            save(now);
        }
    }

    /**
     * Saves the content of both files a last time after Ratis has stopped. Another node can use the folder afterwards.
     */
    public void close() {
        runLocked(() -> {
            isClosed = true;
            save(fingerprints());
        });
    }

    private void runLocked(FileAction action) {
        lock.lock();
        try {
            if (!isClosed && Files.exists(folder.meta())) {
                action.run();
                isFailing = false;
            }
        } catch (IOException e) {
            if (!isFailing) {
                LOG.warn("Cannot save a copy of term and members in {}: {}", folder.root(), e.toString());
            }
            isFailing = true;
        } finally {
            lock.unlock();
        }
    }

    private interface FileAction {
        void run() throws IOException;
    }

    private Fingerprints fingerprints() throws IOException {
        Path configuration = folder.configuration();
        return new Fingerprints(
                Fingerprint.of(folder.meta()),
                Files.exists(configuration) ? Optional.of(Fingerprint.of(configuration)) : Optional.empty(),
                logStart);
    }

    private void save(Fingerprints prints) throws IOException {
        byte[] meta = Files.readAllBytes(folder.meta());
        Optional<MetaSeal.Configuration> configuration = Optional.empty();
        if (prints.configuration().isPresent()) {
            byte[] bytes = Files.readAllBytes(folder.configuration());
            configuration = Optional.of(new MetaSeal.Configuration(
                    prints.configuration().get(),
                    Fingerprint.checksum(bytes),
                    ConfigurationFile.parse(folder.configuration(), bytes).getIndex(),
                    HexFormat.of().formatHex(bytes),
                    prints.logStart()));
        }
        if (fingerprints().equals(prints)) { // otherwise Ratis has replaced a file while it was read
            new MetaSeal(prints.meta(), Fingerprint.checksum(meta), RaftMeta.parse(folder.meta(), meta), configuration)
                    .write(folder.root());
            saved = prints;
        }
    }
}
