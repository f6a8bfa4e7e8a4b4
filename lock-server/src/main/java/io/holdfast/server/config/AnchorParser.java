package io.holdfast.server.config;

import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.io.Reader;
import java.util.Optional;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.events.NodeEvent;

/** Jackson's parser for YAML, which here also reports the anchor of a single value. */
final class AnchorParser extends YAMLParser {
    private AnchorParser(IOContext context, int parserFeatures, int yamlFeatures, Reader reader) {
        super(context, parserFeatures, yamlFeatures, new LoaderOptions(), null, reader);
    }

    static AnchorParser of(String text) throws IOException {
        return (AnchorParser) new Factory().createParser(text);
    }

    /** {@return the anchor of the value, list or group that begins at the present token} */
    Optional<String> anchor() {
        return _lastEvent instanceof NodeEvent node ? Optional.ofNullable(node.getAnchor()) : Optional.empty();
    }

    private static final class Factory extends YAMLFactory {
        private static final long serialVersionUID = 1L;

        @Override
        protected YAMLParser _createParser(Reader reader, IOContext context) {
            return new AnchorParser(context, _parserFeatures, _yamlParserFeatures, reader);
        }
    }
}
