package io.holdfast.redis.script;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The syntax tree of a script. Each local variable has a slot; line numbers are those that Lua reports in errors. */
interface LuaNode {
    /** An expression. */
    sealed interface Expression extends LuaNode {}

    record Constant(@Nullable Object value) implements Expression {}

    record Local(String name, int slot) implements Expression {}

    /** A variable of an enclosing function. */
    record Upvalue(String name, int index) implements Expression {}

    /** The expression {@code ...}. */
    record Varargs() implements Expression {}

    /**
     * The definition of a function. Its parameters have the first slots.
     *
     * @param parameters the number of named parameters
     * @param hasArgTable whether the next slot gets the further arguments as the table {@code arg}
     * @param captures for each upvalue, the {@link Local} or {@link Upvalue} of the enclosing function
     * @param slots the number of slots that its variables need
     * @param body its statements
     */
    record Definition(int parameters, boolean hasArgTable, List<Expression> captures, int slots, Block body)
            implements Expression {}

    record Global(String name, int line) implements Expression {}

    record Index(Expression target, Expression key, int line) implements Expression {}

    record Call(Expression function, List<Expression> arguments, int line) implements Expression {}

    /** A call such as {@code text:sub(1, 3)}. */
    record MethodCall(Expression target, String name, List<Expression> arguments, int line) implements Expression {}

    /** An expression in parentheses: of a call with several results, only the first. */
    record Single(Expression inner) implements Expression {}

    record TableConstructor(List<Field> fields) implements Expression {}

    /** One field of a table constructor; without a key, the next positional one. */
    record Field(@Nullable Expression key, Expression value) {}

    record Unary(String operator, Expression operand, int line) implements Expression {}

    record Binary(String operator, Expression left, Expression right, int line) implements Expression {}

    /** A statement. */
    sealed interface Statement extends LuaNode {}

    /** Declares local variables in consecutive slots. */
    record Declaration(int firstSlot, int count, List<Expression> values) implements Statement {}

    record Assignment(List<Expression> targets, List<Expression> values, int line) implements Statement {}

    record CallStatement(Expression call) implements Statement {}

    /** An {@code if} statement: one block for each condition, then that of {@code else}, which may be empty. */
    record If(List<Expression> conditions, List<Block> blocks, Block otherwise) implements Statement {}

    record While(Expression condition, Block body) implements Statement {}

    record Repeat(Block body, Expression condition) implements Statement {}

    record NumericFor(
            int slot,
            Expression start,
            Expression limit,
            @Nullable Expression step,
            Block body,
            int line) implements Statement {}

    record GenericFor(int firstSlot, int count, List<Expression> iterator, Block body, int line) implements Statement {}

    record Return(List<Expression> values) implements Statement {}

    record Break() implements Statement {}

    /** Statements that run one after the other. */
    record Block(List<Statement> statements) implements Statement {}
}
