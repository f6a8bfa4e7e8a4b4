package io.holdfast.distribution.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.support.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The sections of the operator's pages whose commands {@link HostsIT} runs. */
enum Procedure {
    PORTS("installation.md", "Ports"),
    INSTALL("installation.md", "Install the program"),
    MAKE_CLUSTER("installation.md", "Make the cluster"),
    APPLICATION("installation.md", "Give an application its access"),
    CHANGE_CONFIGURATION("installation.md", "Change the configuration"),
    CONFIGURE("by-hand.md", "Configure"),
    FIRST_START("by-hand.md", "First start"),
    PERMISSIONS("by-hand.md", "Permissions"),
    REPLACE_HOST("addresses.md", "Replace a host"),
    LOST_FOLDER("security.md", "A lost folder"),
    RESTART("maintenance.md", "Restart a node"),
    ADD_MEMBER("addresses.md", "Add a member"),
    REMOVE_MEMBER("addresses.md", "Remove a member"),
    UPGRADE("maintenance.md", "Upgrade"),
    GO_BACK("maintenance.md", "Go back to the old version"),
    UNINSTALL("service.md", "Uninstall"),
    BACKUP("maintenance.md", "Backup"),
    COPY_BACKUPS("maintenance.md", "Copy the backups"),
    BACKUP_FROM_STOPPED_NODE("restore.md", "Backup from a stopped node"),
    RESTORE("restore.md", "Restore"),
    LOST_DISK("recovery.md", "A lost disk"),
    DAMAGED_FILE("recovery.md", "A damaged file"),
    NEW_IP_ADDRESS("addresses.md", "A new IP address"),
    MOVE_ONE_MEMBER("addresses.md", "A new address for one member"),
    MOVE_ALL_MEMBERS("addresses.md", "New addresses for all members"),
    MOVE_SINGLE_NODE("addresses.md", "A single node"),
    RENEW_CERTIFICATES("security.md", "Replace certificates"),
    CHANGE_AUTHORITY("security.md", "Change the authority");

    private static final Path PAGES = Checkout.file("docs/operators");

    private static final Pattern BLOCK = Pattern.compile("(?ms)^( *)```(\\w*)\n(.*?)^ *```$");

    /** The starts of blocks that get the packages, are not for the Debian package, or are a message. */
    private static final List<String> OTHER_BLOCKS =
            List.of("VERSION=", "git clone", "mkdir -p /opt/holdfast", "mkdir -p /etc/holdfast", "Damaged data:");

    private final String page;
    private final String heading;

    Procedure(String page, String heading) {
        this.page = page;
        this.heading = heading;
    }

    /** {@return the blocks of commands in the section, which must be as many as the caller expects} */
    List<String> blocks(int expected) {
        List<String> blocks = blocks();
        assertThat(blocks).as("the blocks of '%s' in %s", heading, page).hasSize(expected);
        return blocks;
    }

    /** {@return the blocks of commands in the section, without those of its subsections} */
    List<String> blocks() {
        List<String> sections = Pattern.compile("(?ms)^##+ " + Pattern.quote(heading) + "\n(.*?)(?=^##|\\z)")
                .matcher(read(page))
                .results()
                .map(it -> it.group(1))
                .toList();
        assertThat(sections).as("the section '%s' of %s", heading, page).hasSize(1);
        List<String> blocks = blocksIn(sections.getFirst());
        assertThat(blocks).as("the blocks of '%s' in %s", heading, page).isNotEmpty();
        return blocks;
    }

    /** {@return the blocks of commands in a text, without the indentation that they have in a list} */
    static List<String> blocksIn(String text) {
        return BLOCK.matcher(text)
                .results()
                .filter(it -> it.group(2).matches("|sh|bash|shell"))
                .map(it -> it.group(3).replaceAll("(?m)^" + it.group(1), ""))
                .filter(block -> OTHER_BLOCKS.stream().noneMatch(block::startsWith))
                .toList();
    }

    static String read(String page) {
        try {
            return Files.readString(PAGES.resolve(page));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
