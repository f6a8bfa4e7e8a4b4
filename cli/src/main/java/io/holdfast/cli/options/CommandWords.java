package io.holdfast.cli.options;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Stack;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Makes all words from CMD on part of the command of {@code run} and {@code elect}, including options, as {@code env}
 * and {@code timeout} do.
 */
public final class CommandWords implements IParameterConsumer {
    @Override
    @SuppressWarnings("JdkObsolete") // picocli's signature
    public void consumeParameters(Stack<String> arguments, ArgSpec parameter, CommandSpec command) {
        List<String> words = new ArrayList<>(arguments);
        Collections.reverse(words); // the top of the stack is the next word
        arguments.clear();
        parameter.setValue(words);
    }
}
