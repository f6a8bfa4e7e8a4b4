package io.holdfast.bench.report;

import picocli.CommandLine.Option;

/** The option for the form of a result. */
public final class ResultFormat {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Form of the result.")
    private Form form = Form.text;

    /** The two forms. */
    enum Form {
        text,
        json
    }

    /** {@return whether the result must be JSON} */
    public boolean isJson() {
        return form == Form.json;
    }
}
