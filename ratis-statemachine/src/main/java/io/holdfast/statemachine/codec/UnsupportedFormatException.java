package io.holdfast.statemachine.codec;

import io.holdfast.core.model.FeatureLevel;
import java.io.Serial;

/**
 * A newer version of Holdfast wrote a log entry or snapshot record, and this version cannot read it. The bytes are not
 * damaged.
 */
final class UnsupportedFormatException extends UnreadableRecordException {
    @Serial
    private static final long serialVersionUID = 1L;

    private UnsupportedFormatException(String what, int newest) {
        super(what + " is not supported: this node supports up to " + newest + ". Start a newer version of Holdfast");
    }

    static UnsupportedFormatException ofLogFormat(int format) {
        return new UnsupportedFormatException(
                "log format " + Integer.toUnsignedString(format), EntryCodec.NEWEST_FORMAT);
    }

    static UnsupportedFormatException ofFeatureLevel(int level) {
        return new UnsupportedFormatException("feature level " + level, FeatureLevel.NEWEST);
    }
}
