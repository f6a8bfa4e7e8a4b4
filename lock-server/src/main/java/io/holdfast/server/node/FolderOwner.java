package io.holdfast.server.node;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The user of the service, to whom a data folder must belong. Operators often run commands as root, and the service
 * could not use the files that these create.
 */
final class FolderOwner {
    private static final String ROOT = "root";

    /** The file system creates this folder for root. A node does not use it. */
    private static final String LOST_AND_FOUND = "lost+found";

    private final Path evidence;
    private final PosixFileAttributes owner;

    private FolderOwner(Path evidence, PosixFileAttributes owner) {
        this.evidence = evidence;
        this.owner = owner;
    }

    /**
     * Finds the user for whom root works: the owner of the data folder, or for a new one that of the nearest folder
     * above it. Data in a folder of root is that of a node that root runs.
     *
     * @return empty if this process does not run as root, or that folder belongs to root
     */
    static Optional<FolderOwner> otherThanRoot(Path data) throws IOException {
        if (!ROOT.equals(System.getProperty("user.name"))) {
            return Optional.empty();
        }
        List<Path> folders = DataFolder.hasContent(data)
                ? List.of(data)
                : List.of(Folders.existing(data), Folders.existing(data.resolveSibling("")));
        for (Path folder : folders) {
            PosixFileAttributes attributes = Files.readAttributes(folder, PosixFileAttributes.class);
            if (!isRoot(attributes)) {
                return Optional.of(new FolderOwner(folder, attributes));
            }
        }
        return Optional.empty();
    }

    /**
     * Looks for a file that the node cannot use because it belongs to another user. Root looks on behalf of the user
     * that {@link #otherThanRoot} finds.
     *
     * @return the file, its owner and the command that repairs it, as a clause; empty if there is no such file
     */
    static Optional<String> problem(Path data) {
        try {
            if (!Files.isDirectory(data)) {
                return Optional.empty();
            }
            Optional<FolderOwner> service = otherThanRoot(data);
            String user = service.isPresent() ? service.get().name() : userOfProcess();
            Optional<Path> file = firstForeignFile(data.toRealPath(), user, service.isPresent());
            if (file.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(file.get() + " belongs to "
                    + Files.getOwner(file.get(), NOFOLLOW_LINKS).getName() + ", but "
                    + service.map(it -> it.evidence + " belongs to ").orElse("the node runs as ") + user
                    + ". Repair this with: sudo chown -R " + user + " " + data.toRealPath());
        } catch (IOException e) {
            return Optional.empty(); // the checks of the folder report other problems
        }
    }

    private static Optional<Path> firstForeignFile(Path file, String user, boolean isForOtherUser) throws IOException {
        boolean isUsable = !isForOtherUser && Files.isReadable(file) && Files.isWritable(file);
        if (!isUsable && !Files.getOwner(file, NOFOLLOW_LINKS).getName().equals(user)) {
            return Optional.of(file);
        }
        for (Path child : children(file)) {
            Optional<Path> found = firstForeignFile(child, user, isForOtherUser);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** {@return the name of the user, or its number if it has no name, as in many containers} */
    private static String userOfProcess() throws IOException {
        Path process = Path.of("/proc/self");
        return Files.exists(process) ? Files.getOwner(process).getName() : System.getProperty("user.name");
    }

    String name() {
        return owner.owner().getName();
    }

    /** Gives the folder, and each file in it that belongs to root, to this user. Follows no link inside the folder. */
    void receive(Path folder) throws IOException {
        try {
            changeOwner(folder.toRealPath());
        } catch (IOException e) {
            throw new IOException(
                    "the files cannot be given to user " + name() + " (" + e.getMessage() + "); run: chown -R " + name()
                            + " " + folder,
                    e);
        }
    }

    private void changeOwner(Path file) throws IOException {
        for (Path child : children(file)) {
            changeOwner(child);
        }
        PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class, NOFOLLOW_LINKS);
        if (isRoot(view.readAttributes())) {
            view.setGroup(owner.group());
            view.setOwner(owner.owner());
        }
    }

    private static List<Path> children(Path file) throws IOException {
        if (!Files.isDirectory(file, NOFOLLOW_LINKS)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(file)) {
            return files.filter(it -> !it.endsWith(LOST_AND_FOUND)).sorted().toList();
        }
    }

    private static boolean isRoot(PosixFileAttributes attributes) {
        return attributes.owner().getName().equals(ROOT);
    }
}
