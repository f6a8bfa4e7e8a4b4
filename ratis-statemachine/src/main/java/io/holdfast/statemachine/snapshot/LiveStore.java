package io.holdfast.statemachine.snapshot;

import io.holdfast.core.LockTable;
import io.holdfast.core.image.Changes;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Limits;
import io.holdfast.statemachine.codec.ImageCodec;
import io.holdfast.statemachine.codec.KeyCodec;
import io.holdfast.statemachine.codec.UnreadableRecordException;
import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.BiFunction;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.CompressionType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The open RocksDB, to which a node writes changed records and from which it creates checkpoints.
 *
 * <p>It shares its large files with the checkpoints. It has no write-ahead log, so its content is useless after a
 * crash. The node then creates a new one from the latest checkpoint. For one thread at a time.
 */
final class LiveStore implements AutoCloseable {
    private static final long MEGABYTE = 1 << 20;
    private static final long MAX_BATCH_BYTES = 32 << 10;
    private static final long BYTES_PER_HEAP_CHECK = 256 << 10;

    /** After this many records, other threads get the processor if all cores are busy. */
    private static final int RECORDS_PER_TURN = 128;

    private final Path folder;
    private final LRUCache cache;
    private final Options options;
    private final WriteOptions withoutLog;
    private final RocksDB db;

    private LiveStore(Path folder, boolean isNew) throws IOException {
        this.folder = folder;
        // A small cache is enough: all records are read once, in their order.
        cache = new LRUCache(MEGABYTE);
        options = new Options()
                .setCreateIfMissing(isNew)
                .setErrorIfExists(isNew)
                .setParanoidChecks(true)
                .setUseFsync(true)
                .setWriteBufferSize(16 * MEGABYTE)
                .setMaxBackgroundJobs(2)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(MEGABYTE) // otherwise RocksDB starts a new log only when it is opened
                // RocksDB would allocate 4 MiB in advance, which can fail on a nearly full disk.
                .setAllowFAllocate(false)
                .setMaxManifestFileSize(4 * MEGABYTE)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(cache)
                        .setBlockSize(16 << 10)
                        .setFormatVersion(5));
        withoutLog = new WriteOptions().setDisableWAL(true);
        try {
            db = RocksDB.open(options, folder.toString());
        } catch (RocksDBException e) {
            closeOptions();
            throw failure("opened", e);
        }
    }

    /**
     * Creates a store.
     *
     * @param folder its folder, whose current content is deleted
     * @param from the checkpoint with its first content; empty for an empty store
     * @throws DamagedDataException if RocksDB finds damage in the checkpoint
     * @throws IOException if the store cannot be created
     */
    static LiveStore open(Path folder, Optional<Checkpoint> from) throws IOException {
        Folders.delete(folder);
        Files.createDirectories(folder);
        if (from.isEmpty()) {
            return new LiveStore(folder, true);
        }
        for (Path file : from.get().dataFiles()) {
            Path target = folder.resolve(file.getFileName());
            // RocksDB never changes .sst files after it has written them, but it changes some of the others.
            if (file.getFileName().toString().endsWith(".sst")) {
                linkOrCopy(file, target, Files::createLink);
            } else {
                Files.copy(file, target);
            }
        }
        return new LiveStore(folder, false);
    }

    /** Gives an existing file a second name. */
    interface Linker {
        void link(Path name, Path existing) throws IOException;
    }

    /** Some file systems have no hard links. RocksDB then copies the files of a checkpoint too. */
    static void linkOrCopy(Path file, Path target, Linker linker) throws IOException {
        try {
            linker.link(target, file);
        } catch (FileSystemException | UnsupportedOperationException e) {
            Files.copy(file, target);
        }
    }

    /**
     * Writes changed records. They are on the disk only after {@link #checkpoint}.
     *
     * @throws IOException if writing fails. The store can contain some of the records then, and must be closed
     */
    void write(Changes changes) throws IOException {
        write(changes.present());
        try (WriteBatch batch = new WriteBatch()) {
            batch.put(KeyCodec.store(), ImageCodec.encode(changes.store()));
            for (ImageKey key : changes.gone()) {
                batch.delete(KeyCodec.encode(key));
            }
            for (Changes.Range range : changes.forgotten()) {
                batch.deleteRange(KeyCodec.encode(range.from()), KeyCodec.encode(range.to()));
            }
            db.write(withoutLog, batch);
        } catch (RocksDBException e) {
            throw failure("written", e);
        }
    }

    /** Does the same for records that are new or changed. */
    @SuppressWarnings("ThreadPriorityCheck") // a hint only: threads that answer requests are more urgent
    void write(Iterable<Image> records) throws IOException {
        try (WriteBatch batch = new WriteBatch()) {
            int count = 0;
            for (Image image : records) {
                if (++count % RECORDS_PER_TURN == 0) {
                    Thread.yield();
                }
                batch.put(KeyCodec.encode(image.key()), ImageCodec.encode(image));
                if (batch.getDataSize() > MAX_BATCH_BYTES) {
                    // There can be a million records. Writing them in parts limits the memory.
                    db.write(withoutLog, batch);
                    batch.clear();
                }
            }
            db.write(withoutLog, batch);
        } catch (RocksDBException e) {
            throw failure("written", e);
        }
    }

    /**
     * Copies the store to a new folder. Large files are not copied but get a second name there.
     *
     * @param target a path that does not exist yet
     */
    void checkpoint(Path target) throws IOException {
        try (org.rocksdb.Checkpoint checkpoint = org.rocksdb.Checkpoint.create(db)) {
            checkpoint.createCheckpoint(target.toString());
        } catch (RocksDBException e) {
            throw failure("copied to a checkpoint", e);
        }
    }

    /**
     * Creates a lock table from all records.
     *
     * @param limits the limits of the lock table
     * @param keyspaces the types of its keyspaces
     * @throws DamagedDataException if the records are invalid
     */
    LockTable restore(Limits limits, List<KeyspaceType> keyspaces) throws IOException {
        return read((store, records) -> LockTable.restore(limits, store, () -> new Images(records), keyspaces));
    }

    /** {@return the record with the state of the whole store} */
    StoreImage store() throws IOException {
        return read((store, records) -> store);
    }

    private <T> T read(BiFunction<StoreImage, RocksIterator, T> reader) throws IOException {
        try (ReadOptions verified = new ReadOptions().setVerifyChecksums(true).setFillCache(false);
                RocksIterator records = db.newIterator(verified)) {
            records.seekToFirst();
            records.status();
            if (!records.isValid() || !Arrays.equals(records.key(), KeyCodec.store())) {
                throw new IllegalArgumentException("the record of the store is missing");
            }
            StoreImage store = ImageCodec.decodeStore(records.value());
            records.next();
            T result = reader.apply(store, records);
            records.status();
            return result;
        } catch (RocksDBException e) {
            throw failure("read", e);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (UnreadableRecordException | IllegalArgumentException e) {
            throw new DamagedDataException(folder, -1, "the snapshot is invalid: " + e.getMessage());
        }
    }

    /** Iterates once over the records that follow the record of the store. */
    private static final class Images implements Iterator<Image> {
        private final RocksIterator records;
        private long uncheckedBytes;

        Images(RocksIterator records) {
            this.records = records;
        }

        @Override
        public boolean hasNext() {
            return records.isValid();
        }

        @Override
        public Image next() {
            if (!records.isValid()) {
                throw new NoSuchElementException();
            }
            byte[] key = records.key();
            byte[] value = records.value();
            records.next();
            uncheckedBytes += key.length + value.length;
            if (uncheckedBytes > BYTES_PER_HEAP_CHECK) {
                uncheckedBytes = 0;
                try {
                    HeapTooSmallException.requireRoom();
                } catch (HeapTooSmallException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return ImageCodec.decode(key, value);
        }
    }

    private IOException failure(String action, RocksDBException e) {
        Status status = e.getStatus();
        if (status != null && status.getCode() == Status.Code.Corruption) {
            return new DamagedDataException(folder, -1, String.valueOf(e.getMessage()));
        }
        return new IOException(folder + " cannot be " + action + ": " + e.getMessage(), e);
    }

    private void closeOptions() {
        withoutLog.close();
        options.close();
        cache.close();
    }

    @Override
    public void close() {
        db.close();
        closeOptions();
    }
}
