package io.holdfast.zookeeper.protocol;

import io.holdfast.core.model.Bytes;

/** The rules for the paths of nodes. A path has one byte of its UTF-8 in each character. */
public final class ZnodePaths {
    public static final String ROOT = "/";

    /** The most bytes of a path. */
    public static final int MAX_BYTES = 4_096;

    private ZnodePaths() {}

    /** {@return whether a node can have this path} */
    public static boolean isValid(String path) {
        if (path.equals(ROOT)) {
            return true;
        }
        if (!path.startsWith("/") || path.length() > MAX_BYTES) {
            return false;
        }
        String closed = path + "/";
        if (closed.contains("//") || closed.contains("/./") || closed.contains("/../")) {
            return false;
        }
        String text = Bytes.decodeUtf8(path);
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            // Invalid UTF-8 is decoded as U+FFFD, which is in the last range.
            if (Character.isISOControl(c) || (c >= 0xD800 && c <= 0xF8FF) || c >= 0xFFF0) {
                return false;
            }
        }
        return true;
    }

    /** {@return the path before the last slash; the root if that is empty} */
    public static String parentOf(String path) {
        int slash = path.lastIndexOf('/');
        return slash <= 0 ? ROOT : path.substring(0, slash);
    }

    /** {@return the path after the last slash} */
    public static String nameOf(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }
}
