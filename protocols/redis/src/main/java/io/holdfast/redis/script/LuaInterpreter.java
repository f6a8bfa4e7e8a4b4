package io.holdfast.redis.script;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.script.LuaClosure.Cell;
import io.holdfast.redis.script.LuaNode.Expression;
import io.holdfast.redis.script.LuaNode.Statement;
import io.holdfast.redis.value.RedisNumbers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs one script once. Values are {@code null}, {@link Boolean}, {@link Double}, {@link String}, {@link LuaTable},
 * {@link LuaFunction}, {@link LuaClosure} and {@link CjsonDecoder#NULL}.
 */
final class LuaInterpreter extends ScriptMeter {

    /** Digits of a number that becomes a string. */
    static final int DIGITS = 14;

    /** The units of work for writing a number that is no small integer. */
    private static final int WORK_PER_DECIMAL = 100;

    /** The depth that a call takes, besides its statements and expressions. */
    private static final int CALL_DEPTH = 2;

    /** The units of work for each level that an error leaves. */
    private static final int WORK_PER_ERROR = 20;

    /** What follows a statement. */
    private enum Flow {
        NEXT,
        BREAK,
        RETURN
    }

    /** The variables and further arguments of one call of a function, or of the script itself. */
    private static final class Frame {
        /** The value of each variable, or its {@link Cell} after a closure has captured it. */
        final @Nullable Object[] slots;

        final List<Cell> upvalues;
        final List<@Nullable Object> varargs;
        List<@Nullable Object> results = List.of();

        /** The function that a final {@code return f(...)} calls, with {@link #results} as its arguments. */
        @Nullable
        LuaClosure tailCall;

        Frame(int slots, List<Cell> upvalues, List<@Nullable Object> varargs) {
            this.slots = new Object[slots];
            this.upvalues = upvalues;
            this.varargs = varargs;
        }
    }

    final LuaDialect dialect;
    final CommandCaller caller;
    private final LuaTable keys;
    private final LuaTable arguments;
    private final Frame main;
    private Frame frame;

    /** The line of each call that has not returned; 0 for a tail call, and for a call by a library function. */
    private final List<Integer> callLines = new ArrayList<>();

    /** The iterators of the running loops. */
    private final List<List<@Nullable Object>> iterators = new ArrayList<>();

    /** The tables and functions that the script has converted to strings, in the order of their numbers. */
    private final List<@Nullable Object> numbered = new ArrayList<>(0);

    /** Whether the script has called {@code redis.setresp(3)}. */
    boolean usesResp3;

    /** The state of {@code math.random}; negative until it is used. */
    long randomState = -1;

    /**
     * The exact values of fencing tokens, by the object that the script holds. Lua's numbers have 53 bits, and tokens
     * can have more. A token that is passed on stays the same object; the result of arithmetic is a new one.
     */
    private final IdentityHashMap<Object, Long> tokens = new IdentityHashMap<>(0);

    /** Line of the last call or operation that can fail. */
    int line = 1;

    LuaInterpreter(
            LuaDialect dialect,
            int slots,
            List<String> keys,
            List<String> arguments,
            CommandCaller caller,
            long maxSteps,
            Budget budget) {
        super(maxSteps, dialect == LuaDialect.FULL ? MAX_DEPTH : Integer.MAX_VALUE, budget);
        this.dialect = dialect;
        this.main = new Frame(slots, List.of(), List.of());
        this.frame = main;
        this.keys = LuaTable.of(keys);
        this.arguments = LuaTable.of(arguments);
        this.caller = caller;
    }

    /** Runs the script and returns its first result. */
    @Nullable
    Object evaluate(LuaNode.Block script) {
        run(script);
        return first(main.results);
    }

    /** {@return all values that the script can use between two statements outside of functions} */
    private List<@Nullable Object> roots() {
        List<@Nullable Object> roots = new ArrayList<>(List.of(keys, arguments));
        roots.addAll(Arrays.asList(main.slots));
        iterators.forEach(roots::addAll);
        roots.addAll(numbered);
        return roots;
    }

    // ---- statements ----

    private Flow run(Statement statement) {
        // Inside a function, its callers hold intermediate results that a measurement would not find.
        if (isMeasurementDue() && callLines.isEmpty()) {
            releaseGarbage(roots());
        }
        count(0);
        enter(1);
        Flow flow = execute(statement);
        leave(1);
        return flow;
    }

    private Flow execute(Statement statement) {
        return switch (statement) {
            case LuaNode.Block block -> runBlock(block);
            case LuaNode.Declaration declaration -> {
                List<@Nullable Object> values = all(declaration.values());
                budget.chargeWork(declaration.count());
                for (int i = 0; i < declaration.count(); i++) {
                    frame.slots[declaration.firstSlot() + i] = i < values.size() ? values.get(i) : null;
                }
                yield Flow.NEXT;
            }
            case LuaNode.Assignment assignment -> {
                assign(assignment);
                yield Flow.NEXT;
            }
            case LuaNode.CallStatement call -> {
                results(call.call());
                yield Flow.NEXT;
            }
            case LuaNode.If choice -> {
                for (int i = 0; i < choice.conditions().size(); i++) {
                    if (isTrue(value(choice.conditions().get(i)))) {
                        yield runBlock(choice.blocks().get(i));
                    }
                }
                yield runBlock(choice.otherwise());
            }
            case LuaNode.While loop -> {
                while (isTrue(value(loop.condition()))) {
                    Flow flow = run(loop.body());
                    if (flow != Flow.NEXT) {
                        yield flow == Flow.BREAK ? Flow.NEXT : flow;
                    }
                }
                yield Flow.NEXT;
            }
            case LuaNode.Repeat loop -> {
                do {
                    Flow flow = run(loop.body());
                    if (flow != Flow.NEXT) {
                        yield flow == Flow.BREAK ? Flow.NEXT : flow;
                    }
                } while (!isTrue(value(loop.condition())));
                yield Flow.NEXT;
            }
            case LuaNode.NumericFor loop -> runLoop(loop);
            case LuaNode.GenericFor loop when dialect == LuaDialect.FULL -> runLoop(loop);
            case LuaNode.GenericFor loop -> {
                long outer = pinnedBytes;
                Flow flow = runLoopOfSubset(loop);
                pinnedBytes = outer;
                yield flow;
            }
            case LuaNode.Return end -> {
                boolean isTailCall = !callLines.isEmpty()
                        && end.values().size() == 1
                        && isCall(end.values().getFirst());
                List<@Nullable Object> values = isTailCall ? call(end.values().getFirst(), true) : all(end.values());
                frame.results = values;
                yield Flow.RETURN;
            }
            case LuaNode.Break ignored -> Flow.BREAK;
        };
    }

    private Flow runBlock(LuaNode.Block block) {
        for (Statement statement : block.statements()) {
            Flow flow = run(statement);
            if (flow != Flow.NEXT) {
                return flow;
            }
        }
        return Flow.NEXT;
    }

    private Flow runLoop(LuaNode.NumericFor loop) {
        double index = loopNumber(loop.start(), "initial value", loop.line());
        double limit = loopNumber(loop.limit(), "limit", loop.line());
        double step = loop.step() == null ? 1 : loopNumber(loop.step(), "step", loop.line());
        for (; step > 0 ? index <= limit : limit <= index; index += step) {
            frame.slots[loop.slot()] = index;
            Flow flow = run(loop.body());
            if (flow != Flow.NEXT) {
                return flow == Flow.BREAK ? Flow.NEXT : flow;
            }
        }
        return Flow.NEXT;
    }

    private double loopNumber(Expression expression, String what, int atLine) {
        Double number = toNumber(value(expression));
        if (number == null) {
            throw error(atLine, "'for' " + what + " must be a number");
        }
        return number;
    }

    private Flow runLoop(LuaNode.GenericFor loop) {
        List<@Nullable Object> given = all(loop.iterator());
        List<@Nullable Object> iterator = Arrays.asList(at(given, 0), at(given, 1), at(given, 2));
        Object function = iterator.get(0);
        if (!isFunction(function)) {
            throw error(loop.line(), "attempt to call a " + typeOf(function) + " value");
        }
        iterators.add(iterator);
        Flow flow = Flow.NEXT;
        while (flow == Flow.NEXT) {
            List<@Nullable Object> values =
                    invoke(function, new ArrayList<>(iterator.subList(1, 3)), "(for generator)", loop.line(), false);
            if (first(values) == null) {
                break;
            }
            iterator.set(2, values.getFirst());
            budget.chargeWork(loop.count());
            for (int i = 0; i < loop.count(); i++) {
                frame.slots[loop.firstSlot() + i] = at(values, i);
            }
            flow = runBlock(loop.body());
        }
        iterators.removeLast();
        return flow == Flow.RETURN ? flow : Flow.NEXT;
    }

    /** Runs a loop over {@code pairs} or {@code ipairs}: the subset has no other iterators. */
    private Flow runLoopOfSubset(LuaNode.GenericFor loop) {
        List<@Nullable Object> iterator = all(loop.iterator());
        Object function = iterator.isEmpty() ? null : iterator.getFirst();
        if (!(function instanceof LuaFunction)) {
            throw error(loop.line(), "attempt to call a " + typeOf(function) + " value");
        }
        boolean ordered = function == LuaLibrary.IPAIRS_ITERATOR;
        if (!ordered && function != LuaLibrary.NEXT) {
            throw new ScriptRefusedException("Holdfast supports 'for ... in' only with pairs and ipairs");
        }
        LuaTable table = new LuaArguments(this, "for iterator", iterator, loop.line(), false).table(1);
        List<Map.Entry<Object, Object>> entries = ordered ? List.of() : entries(table);
        pinHeldBytes();
        for (int i = 0; ordered || i < entries.size(); i++) {
            Object key = ordered ? (Object) (double) (i + 1) : entries.get(i).getKey();
            budget.chargeWork(loop.count());
            chargeComparison(key);
            Object value = table.get(key); // the body may have changed it
            if (value == null && ordered) {
                break;
            }
            if (value != null) {
                for (int variable = 0; variable < loop.count(); variable++) {
                    frame.slots[loop.firstSlot() + variable] = variable == 0 ? key : variable == 1 ? value : null;
                }
                Flow flow = run(loop.body());
                if (flow != Flow.NEXT) {
                    return flow == Flow.BREAK ? Flow.NEXT : flow;
                }
            }
        }
        return Flow.NEXT;
    }

    /** Copies the fields of a table. */
    List<Map.Entry<Object, Object>> entries(LuaTable table) {
        budget.chargeWork(table.slots());
        allocate((long) VALUE_BYTES * table.slots());
        return table.entries();
    }

    private void assign(LuaNode.Assignment assignment) {
        List<Expression> targets = assignment.targets();
        budget.chargeWork(targets.size());
        // Lua evaluates the table and key of each target before the values. The subset does so when it assigns.
        boolean isEarly = dialect == LuaDialect.FULL;
        @Nullable Object[] places = new Object[isEarly ? 2 * targets.size() : 0];
        for (int i = 0; isEarly && i < targets.size(); i++) {
            if (targets.get(i) instanceof LuaNode.Index index) {
                places[2 * i] = value(index.target());
                places[2 * i + 1] = value(index.key());
            }
        }
        List<@Nullable Object> values = all(assignment.values());
        for (int i = targets.size() - 1; i >= 0; i--) {
            Object value = at(values, i);
            switch (targets.get(i)) {
                case LuaNode.Local local when frame.slots[local.slot()] instanceof Cell cell -> cell.value = value;
                case LuaNode.Local local -> frame.slots[local.slot()] = value;
                case LuaNode.Upvalue upvalue -> frame.upvalues.get(upvalue.index()).value = value;
                case LuaNode.Index index -> {
                    Object target = isEarly ? places[2 * i] : value(index.target());
                    if (!(target instanceof LuaTable table)) {
                        throw typeError(assignment.line(), "index", index.target(), target);
                    }
                    store(table, isEarly ? places[2 * i + 1] : value(index.key()), value, assignment.line());
                }
                default -> throw error(assignment.line(), "Attempt to modify a readonly table"); // a global variable
            }
        }
    }

    /** Sets a field, after the checks of Lua. */
    void store(LuaTable table, @Nullable Object key, @Nullable Object value, int atLine) {
        if (table.isReadOnly()) {
            throw error(atLine, "Attempt to modify a readonly table");
        }
        table.set(checkKey(key, atLine), value);
    }

    private Object checkKey(@Nullable Object key, int atLine) {
        if (key == null || (key instanceof Double number && Double.isNaN(number))) {
            throw error(atLine, "table index is " + (key == null ? "nil" : "NaN"));
        }
        chargeComparison(key);
        return key;
    }

    // ---- calls ----

    /** Evaluates expressions; the last one gives all its results. */
    private List<@Nullable Object> all(List<Expression> expressions) {
        List<@Nullable Object> values = new ArrayList<>(expressions.size());
        for (int i = 0; i < expressions.size(); i++) {
            if (i < expressions.size() - 1) {
                values.add(value(expressions.get(i)));
            } else {
                values.addAll(results(expressions.get(i)));
            }
        }
        return values;
    }

    private List<@Nullable Object> results(Expression expression) {
        if (isCall(expression)) {
            return call(expression, false);
        }
        if (expression instanceof LuaNode.Varargs) {
            budget.chargeWork(frame.varargs.size());
            allocate((long) VALUE_BYTES * frame.varargs.size());
            return frame.varargs;
        }
        return Collections.singletonList(value(expression));
    }

    private static boolean isCall(Expression expression) {
        return expression instanceof LuaNode.Call || expression instanceof LuaNode.MethodCall;
    }

    /** Evaluates a call. For the tail call of a closure, it only notes the function and returns the arguments. */
    private List<@Nullable Object> call(Expression expression, boolean isTailCall) {
        enter(1);
        Object function;
        Expression source;
        int atLine;
        List<Expression> parameters;
        List<@Nullable Object> values = new ArrayList<>();
        if (expression instanceof LuaNode.MethodCall call) {
            values.add(value(call.target()));
            function = index(values.getFirst(), call.name(), call.target(), call.line());
            source = call;
            atLine = call.line();
            parameters = call.arguments();
        } else {
            LuaNode.Call call = (LuaNode.Call) expression;
            function = value(call.function());
            source = call.function();
            atLine = call.line();
            parameters = call.arguments();
        }
        boolean isMethod = !values.isEmpty();
        if (dialect == LuaDialect.FULL || isFunction(function)) {
            values.addAll(all(parameters));
        }
        String name = isMethod ? ((LuaNode.MethodCall) source).name() : nameOf(source);
        if (!isFunction(function)) {
            throw isMethod
                    ? error(atLine, "attempt to call method '" + name + "' (a " + typeOf(function) + " value)")
                    : typeError(atLine, "call", source, function);
        }
        leave(1);
        if (isTailCall && function instanceof LuaClosure closure) {
            frame.tailCall = closure;
            return values;
        }
        return invoke(function, values, name, atLine, isMethod);
    }

    private List<@Nullable Object> invoke(
            @Nullable Object function, List<@Nullable Object> values, String name, int atLine, boolean isMethod) {
        count(0);
        line = atLine > 0 ? atLine : line;
        // Each function can visit its arguments once, and each caller its results. Functions charge all other work.
        budget.chargeWork(values.size());
        enter(CALL_DEPTH);
        int calls = callLines.size();
        callLines.add(atLine);
        List<@Nullable Object> results = switch (function) {
            case LuaClosure closure -> run(closure, values);
            case LuaFunction library
            when dialect == LuaDialect.SUBSET ->
                library.body().call(new LuaArguments(this, library.name(), values, atLine, false));
            case LuaFunction library -> library.body().call(new LuaArguments(this, name, values, atLine, isMethod));
            case null, default -> throw error(0, "attempt to call a " + typeOf(function) + " value");
        };
        shorten(callLines, calls);
        leave(CALL_DEPTH);
        budget.chargeWork(results.size());
        return results;
    }

    /** Runs a function of the script, and then the functions of its tail calls, which need no further depth. */
    private List<@Nullable Object> run(LuaClosure first, List<@Nullable Object> firstValues) {
        Frame outer = frame;
        List<@Nullable Object> values = firstValues;
        for (LuaClosure closure = first; closure != null; closure = frame.tailCall) {
            LuaNode.Definition definition = closure.definition;
            count((long) Long.BYTES * definition.slots());
            int named = Math.min(definition.parameters(), values.size());
            frame = new Frame(definition.slots(), closure.upvalues, values.subList(named, values.size()));
            for (int i = 0; i < named; i++) {
                frame.slots[i] = values.get(i);
            }
            if (definition.hasArgTable()) {
                allocate(TABLE_BYTES + (long) VALUE_BYTES * frame.varargs.size());
                LuaTable table = LuaTable.of("n", (double) frame.varargs.size());
                frame.varargs.forEach(table::add);
                frame.slots[definition.parameters()] = table;
            }
            runBlock(definition.body());
            values = frame.results;
            callLines.add(0);
        }
        frame = outer;
        return values;
    }

    /** Calls a function for a library function. */
    List<@Nullable Object> callBack(@Nullable Object function, List<@Nullable Object> values) {
        return invoke(function, values, "?", 0, false);
    }

    /**
     * Calls a function as {@code pcall} does. A refusal and the end of the budget are not caught.
     *
     * @param onError makes the results from the value of an error
     * @return true and the results of the function, or else the results of {@code onError}
     */
    List<@Nullable Object> callProtected(
            @Nullable Object function,
            List<@Nullable Object> values,
            Function<@Nullable Object, List<@Nullable Object>> onError) {
        Frame outer = frame;
        int calls = callLines.size();
        int loops = iterators.size();
        int outerDepth = depth();
        try {
            List<@Nullable Object> results = new ArrayList<>(List.of(true));
            results.addAll(callBack(function, values));
            return results;
        } catch (LuaException e) {
            budget.chargeWork(WORK_PER_ERROR * (long) (depth() - outerDepth + 1));
            frame = outer;
            shorten(callLines, calls);
            shorten(iterators, loops);
            leave(depth() - outerDepth);
            count(e.value instanceof String message ? message.length() : 0);
            return onError.apply(e.value);
        }
    }

    private static void shorten(List<?> list, int size) {
        while (list.size() > size) {
            list.removeLast();
        }
    }

    /** {@return the line of the running call for level 1, of its caller for level 2, and so on; 0 if there is none} */
    int lineOfCall(int level) {
        return level >= 1 && level <= callLines.size() ? callLines.get(callLines.size() - level) : 0;
    }

    private LuaClosure close(LuaNode.Definition definition) {
        count((long) VALUE_BYTES * definition.captures().size());
        List<Cell> cells = new ArrayList<>(definition.captures().size());
        for (Expression captured : definition.captures()) {
            if (captured instanceof LuaNode.Local local) {
                Cell cell =
                        frame.slots[local.slot()] instanceof Cell shared ? shared : new Cell(frame.slots[local.slot()]);
                frame.slots[local.slot()] = cell;
                cells.add(cell);
            } else {
                cells.add(frame.upvalues.get(((LuaNode.Upvalue) captured).index()));
            }
        }
        return new LuaClosure(definition, cells);
    }

    // ---- expressions ----

    private @Nullable Object value(Expression expression) {
        count(0);
        enter(1);
        Object value = switch (expression) {
            case LuaNode.Constant constant -> constant.value();
            case LuaNode.Local local ->
                frame.slots[local.slot()] instanceof Cell cell ? cell.value : frame.slots[local.slot()];
            case LuaNode.Global global -> global(global);
            case LuaNode.Index index -> index(value(index.target()), value(index.key()), index.target(), index.line());
            case LuaNode.Single single -> value(single.inner());
            case LuaNode.Call call -> first(call(call, false));
            case LuaNode.MethodCall call -> first(call(call, false));
            case LuaNode.TableConstructor constructor ->
                dialect == LuaDialect.FULL ? construct(constructor) : constructInSubset(constructor);
            case LuaNode.Unary unary -> unary(unary);
            case LuaNode.Binary binary -> binary(binary);
            case LuaNode.Upvalue upvalue -> frame.upvalues.get(upvalue.index()).value;
            case LuaNode.Varargs ignored -> first(frame.varargs);
            case LuaNode.Definition definition -> close(definition);
        };
        leave(1);
        return value;
    }

    private static @Nullable Object first(List<@Nullable Object> values) {
        return at(values, 0);
    }

    private static @Nullable Object at(List<@Nullable Object> values, int index) {
        return index < values.size() ? values.get(index) : null;
    }

    private @Nullable Object global(LuaNode.Global global) {
        chargeComparison(global.name());
        Object value = switch (global.name()) {
            case "KEYS" -> keys;
            case "ARGV" -> arguments;
            default -> dialect.globals().get(global.name());
        };
        if (value == null && LuaLibrary.UNSUPPORTED.contains(global.name())) {
            throw new ScriptRefusedException("Holdfast does not support " + global.name() + " in scripts");
        }
        if (value == null) {
            throw error(
                    global.line(), "Script attempted to access nonexistent global variable '" + global.name() + "'");
        }
        return value;
    }

    private @Nullable Object index(@Nullable Object target, @Nullable Object key, Expression source, int atLine) {
        chargeComparison(key);
        if (target instanceof LuaTable table) {
            return table.get(key);
        }
        if (target instanceof String) {
            return dialect.strings().get(key);
        }
        throw typeError(atLine, "index", source, target);
    }

    /** Builds a table. A positional field takes precedence over a field with the same number as its key. */
    private LuaTable construct(LuaNode.TableConstructor constructor) {
        allocate(TABLE_BYTES);
        LuaTable table = new LuaTable();
        List<@Nullable Object> keyed = new ArrayList<>();
        List<LuaNode.Field> fields = constructor.fields();
        for (int i = 0; i < fields.size(); i++) {
            LuaNode.Field field = fields.get(i);
            if (field.key() != null) {
                Object key = value(field.key());
                Object value = value(field.value());
                keyed.add(checkKey(key, line));
                keyed.add(value);
            } else if (i < fields.size() - 1) {
                table.add(value(field.value()));
            } else {
                results(field.value()).forEach(table::add);
            }
        }
        int positions = table.slots();
        for (int i = 0; i < keyed.size(); i += 2) {
            Object key = Objects.requireNonNull(keyed.get(i));
            if (!(key instanceof Double number && number >= 1 && number <= positions && number == Math.rint(number))) {
                table.set(key, keyed.get(i + 1));
            }
        }
        return table;
    }

    private LuaTable constructInSubset(LuaNode.TableConstructor constructor) {
        LuaTable table = new LuaTable();
        List<LuaNode.Field> fields = constructor.fields();
        for (int i = 0; i < fields.size(); i++) {
            LuaNode.Field field = fields.get(i);
            if (field.key() != null) {
                Object key = value(field.key());
                if (key == null) {
                    throw error(line, "table index is nil");
                }
                chargeComparison(key);
                table.set(key, value(field.value()));
            } else if (i < fields.size() - 1) {
                table.add(value(field.value()));
            } else {
                results(field.value()).forEach(table::add);
            }
        }
        return table;
    }

    private @Nullable Object unary(LuaNode.Unary unary) {
        Object operand = value(unary.operand());
        switch (unary.operator()) {
            case "not" -> {
                return !isTrue(operand);
            }
            case "-" -> {
                Double number = toNumber(operand);
                if (number == null) {
                    throw typeError(unary.line(), "perform arithmetic on", unary.operand(), operand);
                }
                return -number;
            }
            default -> { // the length
                if (operand instanceof String text) {
                    return (double) text.length();
                }
                if (operand instanceof LuaTable table) {
                    return (double) table.length();
                }
                throw typeError(unary.line(), "get length of", unary.operand(), operand);
            }
        }
    }

    private @Nullable Object binary(LuaNode.Binary binary) {
        Object left = value(binary.left());
        if (binary.operator().equals("and")) {
            return isTrue(left) ? value(binary.right()) : left;
        }
        if (binary.operator().equals("or")) {
            return isTrue(left) ? left : value(binary.right());
        }
        Object right = value(binary.right());
        return switch (binary.operator()) {
            case "==" -> isEqual(left, right);
            case "~=" -> !isEqual(left, right);
            case "<" -> compare(binary.line(), left, right) < 0;
            case "<=" -> compare(binary.line(), left, right) <= 0;
            case ">" -> compare(binary.line(), right, left) < 0;
            case ">=" -> compare(binary.line(), right, left) <= 0;
            case ".." -> concatenate(binary, left, right);
            default -> arithmetic(binary, left, right);
        };
    }

    boolean isEqual(@Nullable Object left, @Nullable Object right) {
        if (left instanceof String a && right instanceof String b && a.length() == b.length()) {
            chargeComparison(a);
        }
        if (left instanceof Double a && right instanceof Double b) {
            return compareNumbers(a, b) == 0;
        }
        return left == null ? right == null : left.equals(right);
    }

    /** Compares two numbers or two strings. "Not a number" is neither less than nor equal to anything. */
    int compare(int atLine, @Nullable Object left, @Nullable Object right) {
        if (left instanceof Double a && right instanceof Double b) {
            return compareNumbers(a, b);
        }
        if (left instanceof String a && right instanceof String b) {
            budget.chargeScan(Math.min(a.length(), b.length()));
            return a.compareTo(b);
        }
        String leftType = typeOf(left);
        String rightType = typeOf(right);
        throw error(
                atLine,
                leftType.equals(rightType)
                        ? "attempt to compare two " + leftType + " values"
                        : "attempt to compare " + leftType + " with " + rightType);
    }

    private int compareNumbers(Double a, Double b) {
        Long leftToken = exactToken(a);
        Long rightToken = exactToken(b);
        if (leftToken != null && rightToken != null) {
            return leftToken.compareTo(rightToken);
        }
        return a < b ? -1 : (double) a == b ? 0 : 1;
    }

    private String concatenate(LuaNode.Binary binary, @Nullable Object left, @Nullable Object right) {
        String before = toText(left);
        String after = toText(right);
        if (before == null || after == null) {
            boolean leftIsWrong = before == null;
            throw typeError(
                    binary.line(),
                    "concatenate",
                    leftIsWrong ? binary.left() : binary.right(),
                    leftIsWrong ? left : right);
        }
        checkLength(before.length() + (long) after.length());
        return before + after;
    }

    private Object arithmetic(LuaNode.Binary binary, @Nullable Object left, @Nullable Object right) {
        Double a = toNumber(left);
        Double b = toNumber(right);
        if (a == null || b == null) {
            boolean leftIsWrong = a == null;
            throw typeError(
                    binary.line(),
                    "perform arithmetic on",
                    leftIsWrong ? binary.left() : binary.right(),
                    leftIsWrong ? left : right);
        }
        return switch (binary.operator()) {
            case "+" -> a + b;
            case "-" -> a - b;
            case "*" -> a * b;
            case "/" -> a / b;
            case "%" -> a - Math.floor(a / b) * b;
            default -> StrictMath.pow(a, b); // the same on every machine
        };
    }

    static boolean isTrue(@Nullable Object value) {
        return value != null && !Boolean.FALSE.equals(value);
    }

    @Nullable
    Double toNumber(@Nullable Object value) {
        if (value instanceof Double number) {
            return number;
        }
        if (value instanceof String text) {
            budget.chargeWork(RedisNumbers.workOfReading(text));
            OptionalDouble number = RedisNumbers.decimal(LuaLibrary.trim(text, " \t\n\u000b\f\r"));
            return number.isPresent() ? (Double) number.getAsDouble() : null;
        }
        return null;
    }

    /** {@return a string or number as a string; null for other values} */
    @Nullable
    String toText(@Nullable Object value) {
        return value instanceof Double number ? text(number, DIGITS) : value instanceof String s ? s : null;
    }

    /** {@return a number that keeps all digits of a token} */
    Object token(long token) {
        Object number = (double) token;
        if (!RedisNumbers.isSmallInteger((double) token)) {
            tokens.put(number, token);
        }
        return number;
    }

    /** {@return the exact value of a number that is a large token; otherwise null} */
    @Nullable
    Long exactToken(Object number) {
        return tokens.isEmpty() ? null : tokens.get(number);
    }

    /** Writes a number with at most this many digits, and a token with all. */
    String text(Double number, int digits) {
        Long token = exactToken(number);
        if (token != null) {
            return token.toString();
        }
        if (!RedisNumbers.isSmallInteger(number)) {
            budget.chargeWork(WORK_PER_DECIMAL);
        }
        return RedisNumbers.text(number, digits);
    }

    static String typeOf(@Nullable Object value) {
        return switch (value) {
            case null -> "nil";
            case Boolean ignored -> "boolean";
            case Double ignored -> "number";
            case String ignored -> "string";
            case LuaTable ignored -> "table";
            default -> isFunction(value) ? "function" : "userdata";
        };
    }

    static boolean isFunction(@Nullable Object value) {
        return value instanceof LuaFunction || value instanceof LuaClosure;
    }

    /** Converts any value to a string. Tables and functions get numbers, because addresses differ between nodes. */
    String describe(@Nullable Object value) {
        if (!(value instanceof LuaTable) && !isFunction(value)) {
            return value instanceof Double number ? text(number, DIGITS) : Objects.toString(value, "nil");
        }
        budget.chargeWork(numbered.size());
        if (!numbered.contains(value)) {
            numbered.add(value);
        }
        return typeOf(value) + ": 0x" + HexFormat.of().toHexDigits(numbered.indexOf(value) + 1);
    }

    /** Makes an error with the position of a line, or without a position for line 0. */
    LuaException error(int atLine, String message) {
        line = atLine > 0 ? atLine : line;
        return new LuaException(position(atLine) + message);
    }

    static String position(int atLine) {
        return atLine > 0 ? "user_script:" + atLine + ": " : "";
    }

    /** {@return the name of the variable or field that an expression reads; a question mark if it has none} */
    private String nameOf(Expression source) {
        return switch (withoutParentheses(source)) {
            case LuaNode.Local local -> local.name();
            case LuaNode.Upvalue upvalue -> upvalue.name();
            case LuaNode.Global global -> global.name();
            case LuaNode.Index index when index.key() instanceof LuaNode.Constant(String key) -> key;
            default -> "?";
        };
    }

    private Expression withoutParentheses(Expression source) {
        Expression inner = source;
        while (dialect == LuaDialect.FULL && inner instanceof LuaNode.Single single) {
            inner = single.inner();
        }
        return inner;
    }

    /** An error such as {@code attempt to index local 'a' (a nil value)}. */
    private LuaException typeError(int atLine, String action, Expression source, @Nullable Object value) {
        String kind = switch (withoutParentheses(source)) {
            case LuaNode.Local ignored -> "local";
            case LuaNode.Upvalue ignored -> "upvalue";
            case LuaNode.Global ignored -> "global";
            case LuaNode.Index ignored -> "field";
            default -> "";
        };
        String type = "a " + typeOf(value) + " value";
        return error(
                atLine,
                "attempt to " + action + " "
                        + (kind.isEmpty() ? type : kind + " '" + nameOf(source) + "' (" + type + ")"));
    }
}
