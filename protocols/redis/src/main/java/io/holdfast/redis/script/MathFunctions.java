package io.holdfast.redis.script;

import static io.holdfast.redis.script.LuaLibrary.add;
import static io.holdfast.redis.script.LuaLibrary.list;

import java.util.HexFormat;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntBinaryOperator;
import org.jspecify.annotations.Nullable;

/** The libraries {@code math} and {@code bit} of the full dialect. {@link StrictMath} gives each node the same bits. */
final class MathFunctions {
    private static final int WORK_PER_FUNCTION = 20;

    /** The generator of {@code lrand48}, with which a seed gives the same numbers as in Redis. */
    private static final long MULTIPLIER = 0x5DEECE66DL;

    private static final long INCREMENT = 0xB;
    private static final long STATE_MASK = (1L << 48) - 1;
    private static final long SEED_SUFFIX = 0x330E;

    private MathFunctions() {}

    static LuaTable math() {
        LuaTable math = LuaLibrary.math();
        addUnary(math, "sqrt", StrictMath::sqrt);
        addUnary(math, "exp", StrictMath::exp);
        addUnary(math, "log", StrictMath::log);
        addUnary(math, "log10", StrictMath::log10);
        addUnary(math, "sin", StrictMath::sin);
        addUnary(math, "cos", StrictMath::cos);
        addUnary(math, "tan", StrictMath::tan);
        addUnary(math, "asin", StrictMath::asin);
        addUnary(math, "acos", StrictMath::acos);
        addUnary(math, "atan", StrictMath::atan);
        addUnary(math, "sinh", StrictMath::sinh);
        addUnary(math, "cosh", StrictMath::cosh);
        addUnary(math, "tanh", StrictMath::tanh);
        addUnary(math, "deg", x -> x / (Math.PI / 180));
        addUnary(math, "rad", x -> x * (Math.PI / 180));
        add(math, "pow", a -> list(StrictMath.pow(a.number(0), a.number(1))));
        add(math, "atan2", a -> list(StrictMath.atan2(a.number(0), a.number(1))));
        add(math, "ldexp", a -> list(StrictMath.scalb(a.number(0), a.integer(1))));
        math.set("mod", math.get("fmod"));
        add(math, "modf", a -> {
            double x = a.number(0);
            double whole = x < 0 ? Math.ceil(x) : Math.floor(x);
            return Double.isNaN(x) ? list(x, x) : list(whole, Math.copySign(Double.isInfinite(x) ? 0 : x - whole, x));
        });
        add(math, "frexp", a -> {
            double x = a.number(0);
            if (x == 0 || !Double.isFinite(x)) {
                return list(x, 0.0);
            }
            int shift = Math.abs(x) < Double.MIN_NORMAL ? Double.PRECISION : 0;
            int exponent = Math.getExponent(StrictMath.scalb(x, shift)) + 1 - shift;
            return list(StrictMath.scalb(x, -exponent), (double) exponent);
        });
        add(math, "random", MathFunctions::random);
        add(math, "randomseed", a -> {
            a.interpreter.randomState = (Integer.toUnsignedLong((int) (long) a.number(0)) << 16) | SEED_SUFFIX;
            return list();
        });
        return math;
    }

    private static void addUnary(LuaTable library, String name, DoubleUnaryOperator function) {
        add(library, name, a -> {
            a.interpreter.budget.chargeWork(WORK_PER_FUNCTION);
            return list(function.applyAsDouble(a.number(0)));
        });
    }

    private static List<@Nullable Object> random(LuaArguments a) {
        LuaInterpreter script = a.interpreter;
        long state = script.randomState < 0 ? script.caller.randomSeed() : script.randomState;
        script.randomState = (state * MULTIPLIER + INCREMENT) & STATE_MASK;
        double fraction = (double) ((script.randomState >> 17) % Integer.MAX_VALUE) / Integer.MAX_VALUE;
        if (a.count() == 0) {
            return list(fraction);
        }
        if (a.count() > 2) {
            throw a.error("wrong number of arguments");
        }
        double low = a.count() == 1 ? 1 : a.integer(0);
        double high = a.integer(a.count() - 1);
        if (low > high) {
            throw a.bad(a.count() - 1, "interval is empty");
        }
        return list(Math.floor(fraction * (high - low + 1)) + low);
    }

    static LuaTable bit() {
        LuaTable bit = new LuaTable();
        add(bit, "tobit", a -> list((double) bits(a, 0)));
        add(bit, "bnot", a -> list((double) ~bits(a, 0)));
        add(bit, "bswap", a -> list((double) Integer.reverseBytes(bits(a, 0))));
        addFolding(bit, "band", (x, y) -> x & y);
        addFolding(bit, "bor", (x, y) -> x | y);
        addFolding(bit, "bxor", (x, y) -> x ^ y);
        addShift(bit, "lshift", (x, n) -> x << n);
        addShift(bit, "rshift", (x, n) -> x >>> n);
        addShift(bit, "arshift", (x, n) -> x >> n);
        addShift(bit, "rol", Integer::rotateLeft);
        addShift(bit, "ror", Integer::rotateRight);
        add(bit, "tohex", a -> {
            int value = bits(a, 0);
            long digits = a.count() < 2 ? 8 : bits(a, 1);
            String text = (digits < 0 ? HexFormat.of().withUpperCase() : HexFormat.of()).toHexDigits(value);
            return list(text.substring(8 - (int) Math.min(8, Math.abs(digits))));
        });
        return bit;
    }

    private static void addFolding(LuaTable library, String name, IntBinaryOperator operator) {
        add(library, name, a -> {
            int result = bits(a, 0);
            for (int i = a.count() - 1; i > 0; i--) {
                result = operator.applyAsInt(result, bits(a, i));
            }
            return list((double) result);
        });
    }

    private static void addShift(LuaTable library, String name, IntBinaryOperator operator) {
        add(library, name, a -> list((double) operator.applyAsInt(bits(a, 0), bits(a, 1))));
    }

    /** {@return the lowest 32 bits of an argument, after rounding} */
    private static int bits(LuaArguments a, int index) {
        return (int) Double.doubleToLongBits(a.number(index) + 0x1.8p52);
    }
}
