package io.holdfast.redis.script;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.redis.script.LuaNode.Expression;
import io.holdfast.redis.script.LuaNode.Statement;
import io.holdfast.redis.value.RedisNumbers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/**
 * Runs one script once. Values are {@code null}, {@link Boolean}, {@link Double}, {@link String}, {@link LuaTable} and
 * {@link LuaFunction}.
 */
final class LuaInterpreter {
    /** Digits of a number that becomes a string. */
    static final int DIGITS = 14;

    /** Longest string that a script may make. */
    private static final int MAX_STRING = 1 << 20;

    /** Bytes that are copied for the price of one step. */
    private static final int BYTES_PER_STEP = 64;

    /** The units of work of one step. */
    private static final int WORK_PER_STEP = 3;

    /** The units of work for writing a number that is no small integer. */
    private static final int WORK_PER_DECIMAL = 100;

    /** The bytes of a value in a table or a list of results, without the characters of a string. */
    static final int VALUE_BYTES = 32;

    /** The size of a region of the default heap. */
    private static final long REGION_BYTES = 1 << 20;

    /** The bytes that a script allocates between two measurements of what it still holds. */
    private static final long MEASURE_AFTER = 8L << 20;

    /** What follows a statement. */
    private enum Flow {
        NEXT,
        BREAK,
        RETURN
    }

    final CommandCaller caller;
    final Budget budget;
    private final LuaTable keys;
    private final LuaTable arguments;
    private final @Nullable Object[] slots;
    private final long maxSteps;
    private long steps;

    /** The memory that this script has charged and not released. */
    private long heldBytes;

    /** The memory that was held when the innermost {@code for ... in} began. That loop can keep all of it alive. */
    private long pinnedBytes;

    private long measureAtBytes = MEASURE_AFTER;
    private int measurements;

    /**
     * The exact values of fencing tokens, by the object that the script holds. Lua's numbers have 53 bits, and tokens
     * can have more. A token that is passed on stays the same object; the result of arithmetic is a new one.
     */
    private final IdentityHashMap<Object, Long> tokens = new IdentityHashMap<>(0);

    private @Nullable Object result;

    /** Line of the last call or operation that can fail. */
    int line = 1;

    LuaInterpreter(
            int slots, List<String> keys, List<String> arguments, CommandCaller caller, long maxSteps, Budget budget) {
        this.budget = budget;
        this.slots = new Object[slots];
        this.keys = LuaTable.of(keys);
        this.arguments = LuaTable.of(arguments);
        this.caller = caller;
        this.maxSteps = maxSteps;
    }

    /** Runs the script and returns its first result. */
    @Nullable
    Object evaluate(LuaNode.Block script) {
        run(script);
        return result;
    }

    /** Counts steps and the bytes that they copy, so that every script ends. */
    void count(long bytes) {
        long added = 1 + bytes / BYTES_PER_STEP;
        steps += added;
        if (steps > maxSteps) {
            throw new ScriptRefusedException("the script took more than " + maxSteps + " steps");
        }
        budget.chargeWork(WORK_PER_STEP);
        allocate(added * BYTES_PER_STEP);
    }

    /** Charges memory that the script is going to allocate. Costs no steps. */
    void allocate(long bytes) {
        budget.chargeMemory(inHeap(bytes));
        heldBytes += inHeap(bytes);
    }

    /** The collector gives whole regions to an array of more than half a region. */
    private static long inHeap(long bytes) {
        return bytes < REGION_BYTES / 2 - VALUE_BYTES
                ? bytes
                : Math.ceilDiv(bytes + VALUE_BYTES, REGION_BYTES) * REGION_BYTES;
    }

    /** Charges the comparison of a value with another one, as in a lookup. */
    void chargeComparison(@Nullable Object value) {
        if (value instanceof String text) {
            budget.chargeScan(text.length());
        }
    }

    /** Returns the memory of the script to the budget, because the script has ended. */
    void releaseAll() {
        budget.releaseMemory(heldBytes);
        heldBytes = 0;
    }

    /**
     * Returns the memory of values that no variable leads to any more. Called between statements, where no intermediate
     * results exist. A string counts each time that it is found, because nodes differ in which strings they share.
     */
    private void releaseGarbage() {
        measurements++;
        long reachable = pinnedBytes;
        Deque<LuaTable> tables = new ArrayDeque<>();
        reachable += measure(keys, tables) + measure(arguments, tables);
        for (Object value : slots) {
            reachable += measure(value, tables);
        }
        while (!tables.isEmpty()) {
            LuaTable table = tables.remove();
            budget.chargeWork(1L + table.slots());
            reachable += 4L * VALUE_BYTES + (long) VALUE_BYTES * table.slots();
            for (Map.Entry<Object, Object> entry : table.entries()) {
                reachable += measure(entry.getKey(), tables) + measure(entry.getValue(), tables);
            }
        }
        long garbage = Math.max(0, heldBytes - reachable);
        budget.releaseMemory(garbage);
        heldBytes -= garbage;
        measureAtBytes = heldBytes + MEASURE_AFTER;
    }

    /** Returns the bytes of a string, and queues a table that this measurement has not seen. */
    private long measure(@Nullable Object value, Deque<LuaTable> tables) {
        if (value instanceof LuaTable table && table.mark(measurements)) {
            tables.add(table);
        }
        return value instanceof String text ? VALUE_BYTES + inHeap(text.length()) : 0;
    }

    private Flow run(Statement statement) {
        if (heldBytes > measureAtBytes) {
            releaseGarbage();
        }
        count(0);
        return switch (statement) {
            case LuaNode.Block block -> runBlock(block);
            case LuaNode.Declaration declaration -> {
                List<@Nullable Object> values = all(declaration.values());
                budget.chargeWork(declaration.count());
                for (int i = 0; i < declaration.count(); i++) {
                    slots[declaration.firstSlot() + i] = i < values.size() ? values.get(i) : null;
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
            case LuaNode.GenericFor loop -> {
                long outer = pinnedBytes;
                Flow flow = runLoop(loop);
                pinnedBytes = outer;
                yield flow;
            }
            case LuaNode.Return end -> {
                List<@Nullable Object> values = all(end.values());
                result = values.isEmpty() ? null : values.getFirst();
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
            slots[loop.slot()] = index;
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

    /** Runs a loop over {@code pairs} or {@code ipairs}: there are no other iterators. */
    private Flow runLoop(LuaNode.GenericFor loop) {
        List<@Nullable Object> iterator = all(loop.iterator());
        Object function = iterator.isEmpty() ? null : iterator.getFirst();
        if (!(function instanceof LuaFunction)) {
            throw error(loop.line(), "attempt to call a " + typeOf(function) + " value");
        }
        boolean ordered = function == LuaLibrary.IPAIRS_ITERATOR;
        if (!ordered && function != LuaLibrary.NEXT) {
            throw new ScriptRefusedException("Holdfast supports 'for ... in' only with pairs and ipairs");
        }
        LuaTable table = new LuaArguments(this, "for iterator", iterator, loop.line()).table(1);
        List<Map.Entry<Object, Object>> entries = ordered ? List.of() : entries(table);
        pinnedBytes = heldBytes;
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
                    slots[loop.firstSlot() + variable] = variable == 0 ? key : variable == 1 ? value : null;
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
        budget.chargeWork(assignment.targets().size());
        List<@Nullable Object> values = all(assignment.values());
        for (int i = assignment.targets().size() - 1; i >= 0; i--) {
            Object value = i < values.size() ? values.get(i) : null;
            switch (assignment.targets().get(i)) {
                case LuaNode.Local local -> slots[local.slot()] = value;
                case LuaNode.Index index -> {
                    Object target = value(index.target());
                    if (!(target instanceof LuaTable table)) {
                        throw typeError(assignment.line(), "index", index.target(), target);
                    }
                    Object key = value(index.key());
                    if (table.isReadOnly()) {
                        throw error(assignment.line(), "Attempt to modify a readonly table");
                    }
                    if (key == null || (key instanceof Double number && Double.isNaN(number))) {
                        throw error(assignment.line(), "table index is " + (key == null ? "nil" : "NaN"));
                    }
                    chargeComparison(key);
                    table.set(key, value);
                }
                default -> throw error(assignment.line(), "Attempt to modify a readonly table"); // a global variable
            }
        }
    }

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
        return switch (expression) {
            case LuaNode.Call call -> {
                Object value = value(call.function());
                if (!(value instanceof LuaFunction function)) {
                    throw typeError(call.line(), "call", call.function(), value);
                }
                yield call(function, all(call.arguments()), call.line());
            }
            case LuaNode.MethodCall call -> {
                Object target = value(call.target());
                Object value = index(target, call.name(), call.target(), call.line());
                if (!(value instanceof LuaFunction function)) {
                    throw error(
                            call.line(),
                            "attempt to call method '" + call.name() + "' (a " + typeOf(value) + " value)");
                }
                List<@Nullable Object> values = new ArrayList<>();
                values.add(target);
                values.addAll(all(call.arguments()));
                yield call(function, values, call.line());
            }
            default -> {
                List<@Nullable Object> single = new ArrayList<>(1);
                single.add(value(expression));
                yield single;
            }
        };
    }

    private List<@Nullable Object> call(LuaFunction function, List<@Nullable Object> values, int atLine) {
        count(0);
        line = atLine;
        // Each function can visit its arguments once, and each caller its results. Functions charge all other work.
        budget.chargeWork(values.size());
        List<@Nullable Object> results = function.body().call(new LuaArguments(this, function.name(), values, atLine));
        budget.chargeWork(results.size());
        return results;
    }

    private @Nullable Object value(Expression expression) {
        count(0);
        return switch (expression) {
            case LuaNode.Constant constant -> constant.value();
            case LuaNode.Local local -> slots[local.slot()];
            case LuaNode.Global global -> global(global);
            case LuaNode.Index index -> index(value(index.target()), value(index.key()), index.target(), index.line());
            case LuaNode.Single single -> value(single.inner());
            case LuaNode.Call call -> first(results(call));
            case LuaNode.MethodCall call -> first(results(call));
            case LuaNode.TableConstructor constructor -> construct(constructor);
            case LuaNode.Unary unary -> unary(unary);
            case LuaNode.Binary binary -> binary(binary);
        };
    }

    private static @Nullable Object first(List<@Nullable Object> results) {
        return results.isEmpty() ? null : results.getFirst();
    }

    private @Nullable Object global(LuaNode.Global global) {
        chargeComparison(global.name());
        Object value = switch (global.name()) {
            case "KEYS" -> keys;
            case "ARGV" -> arguments;
            default -> LuaLibrary.GLOBALS.get(global.name());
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
            return LuaLibrary.STRING.get(key);
        }
        throw typeError(atLine, "index", source, target);
    }

    private LuaTable construct(LuaNode.TableConstructor constructor) {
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
            case "<" -> compare(binary, left, right) < 0;
            case "<=" -> compare(binary, left, right) <= 0;
            case ">" -> compare(binary, right, left) < 0;
            case ">=" -> compare(binary, right, left) <= 0;
            case ".." -> concatenate(binary, left, right);
            default -> arithmetic(binary, left, right);
        };
    }

    private boolean isEqual(@Nullable Object left, @Nullable Object right) {
        if (left instanceof String a && right instanceof String b && a.length() == b.length()) {
            chargeComparison(a);
        }
        if (left instanceof Double a && right instanceof Double b) {
            return compareNumbers(a, b) == 0;
        }
        return left == null ? right == null : left.equals(right);
    }

    /** Compares two numbers or two strings. "Not a number" is neither less than nor equal to anything. */
    private int compare(LuaNode.Binary binary, @Nullable Object left, @Nullable Object right) {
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
                binary.line(),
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

    /** Counts the bytes of a new string and refuses one that is too long. */
    void checkLength(long length) {
        count(length);
        if (length > MAX_STRING) {
            throw new ScriptRefusedException("the script made a string of more than " + MAX_STRING + " bytes");
        }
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

    private @Nullable String toText(@Nullable Object value) {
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
            default -> "function";
        };
    }

    private LuaException error(int atLine, String message) {
        line = atLine;
        return new LuaException("ERR user_script:" + atLine + ": " + message);
    }

    /** An error such as {@code attempt to index local 'a' (a nil value)}. */
    private LuaException typeError(int atLine, String action, Expression source, @Nullable Object value) {
        String name = switch (source) {
            case LuaNode.Local local -> "local '" + local.name() + "'";
            case LuaNode.Global global -> "global '" + global.name() + "'";
            case LuaNode.Index index when index.key() instanceof LuaNode.Constant(String key) -> "field '" + key + "'";
            case LuaNode.Index ignored -> "field '?'";
            default -> "";
        };
        String type = "a " + typeOf(value) + " value";
        return error(atLine, "attempt to " + action + " " + (name.isEmpty() ? type : name + " (" + type + ")"));
    }
}
