package io.holdfast.redis.script;

import io.holdfast.redis.script.LuaLexer.Kind;
import io.holdfast.redis.script.LuaNode.Block;
import io.holdfast.redis.script.LuaNode.Expression;
import io.holdfast.redis.script.LuaNode.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Makes a syntax tree of a script. Each local variable gets a slot in the frame of its function. */
final class LuaParser {
    /** Most blocks, parentheses and the like inside each other. The tree is walked recursively on every node. */
    private static final int MAX_LEVELS = 100;

    /** Most operators, calls and indexes in one expression of the subset, which has no other limit on its depth. */
    private static final int MAX_OPERATORS = 500;

    private static final int MAX_LOCALS = 200;
    private static final int MAX_UPVALUES = 60;
    private static final int UNARY_PRIORITY = 8;

    private final LuaLexer lexer;
    private final LuaDialect dialect;
    private Scope scope = new Scope(null, 0);

    /** The number of visible variables with each name, in all functions. A global name then needs no search. */
    private final Map<String, Integer> declared = new TreeMap<>();

    private int levels;

    private int expressionLevels;
    private int operators;

    /** A script's statements and the number of slots that its local variables need. */
    record Chunk(Block block, int slots) {}

    /** A local variable, and the slot of the variable with the same name that it hides; -1 if there is none. */
    private record Variable(String name, int hiddenSlot) {}

    /** The variables of the function that is being parsed. */
    private static final class Scope {
        final @Nullable Scope enclosing;
        final int line;
        final List<Variable> locals = new ArrayList<>();

        /**
         * The slots of the visible variables. The budget does not cover a search through all variables for each name.
         */
        final Map<String, Integer> visible = new TreeMap<>();

        final Map<String, LuaNode.Upvalue> upvalues = new TreeMap<>();
        final List<Expression> captures = new ArrayList<>();
        int slots;
        int loops;
        boolean hasVarargs = true;
        boolean usesVarargs;

        Scope(@Nullable Scope enclosing, int line) {
            this.enclosing = enclosing;
            this.line = line;
        }
    }

    private LuaParser(String source, LuaDialect dialect) {
        this.dialect = dialect;
        lexer = new LuaLexer(source);
    }

    static Chunk parse(String source, LuaDialect dialect) {
        LuaParser parser = new LuaParser(source, dialect);
        Block block = parser.block();
        if (parser.lexer.kind != Kind.END) {
            throw parser.lexer.errorNear("'<eof>' expected");
        }
        return new Chunk(block, parser.scope.slots);
    }

    private Block block() {
        enter();
        int outerLocals = scope.locals.size();
        List<Statement> statements = new ArrayList<>();
        boolean last = false;
        while (!last && !endOfBlock()) {
            last = lexer.is("return") || lexer.is("break");
            statements.add(statement());
            accept(";");
        }
        endScope(outerLocals);
        levels--;
        return new Block(statements);
    }

    private boolean endOfBlock() {
        return lexer.kind == Kind.END || lexer.is("end") || lexer.is("else") || lexer.is("elseif") || lexer.is("until");
    }

    private Statement statement() {
        int line = lexer.line;
        if (lexer.kind == Kind.SYMBOL) {
            switch (lexer.text) {
                case "if" -> {
                    return ifStatement(line);
                }
                case "while" -> {
                    lexer.advance();
                    Expression condition = expression();
                    expect("do");
                    Block body = loopBody();
                    expectEnd("while", line);
                    return new LuaNode.While(condition, body);
                }
                case "do" -> {
                    lexer.advance();
                    Block body = block();
                    expectEnd("do", line);
                    return body;
                }
                case "for" -> {
                    return forStatement(line);
                }
                case "repeat" -> {
                    return repeatStatement(line);
                }
                case "local" -> {
                    return declaration();
                }
                case "return" -> {
                    lexer.advance();
                    boolean empty = endOfBlock() || lexer.is(";");
                    return new LuaNode.Return(empty ? List.of() : expressions());
                }
                case "break" -> {
                    lexer.advance();
                    if (scope.loops == 0) {
                        throw lexer.errorNear("no loop to break");
                    }
                    return new LuaNode.Break();
                }
                case "function" -> {
                    return functionStatement(line);
                }
                default -> {} // an expression
            }
        }
        return assignmentOrCall();
    }

    private Statement ifStatement(int line) {
        List<Expression> conditions = new ArrayList<>();
        List<Block> blocks = new ArrayList<>();
        do {
            lexer.advance();
            conditions.add(expression());
            expect("then");
            blocks.add(block());
        } while (lexer.is("elseif"));
        Block otherwise = accept("else") ? block() : new Block(List.of());
        expectEnd("if", line);
        return new LuaNode.If(conditions, blocks, otherwise);
    }

    private Statement repeatStatement(int line) {
        lexer.advance();
        enter();
        int outerLocals = scope.locals.size();
        scope.loops++;
        // The condition sees the local variables of the body, so they are parsed in one scope.
        List<Statement> statements = new ArrayList<>();
        boolean last = false;
        while (!last && !endOfBlock()) {
            last = lexer.is("return") || lexer.is("break");
            statements.add(statement());
            accept(";");
        }
        scope.loops--;
        expectClosing("until", "repeat", line);
        Expression condition = expression();
        endScope(outerLocals);
        levels--;
        return new LuaNode.Repeat(new Block(statements), condition);
    }

    private Statement forStatement(int line) {
        lexer.advance();
        List<String> names = new ArrayList<>(List.of(name()));
        if (accept("=")) {
            Expression start = expression();
            expect(",");
            Expression limit = expression();
            Expression step = accept(",") ? expression() : null;
            expect("do");
            int slot = declare(names);
            Block body = loopBody();
            endScope(slot);
            expectEnd("for", line);
            return new LuaNode.NumericFor(slot, start, limit, step, body, line);
        }
        while (accept(",")) {
            names.add(name());
        }
        if (!lexer.is("in")) {
            throw lexer.errorNear("'=' or 'in' expected");
        }
        lexer.advance();
        List<Expression> iterator = expressions();
        expect("do");
        int slot = declare(names);
        Block body = loopBody();
        endScope(slot);
        expectEnd("for", line);
        return new LuaNode.GenericFor(slot, names.size(), iterator, body, line);
    }

    private Block loopBody() {
        scope.loops++;
        Block body = block();
        scope.loops--;
        return body;
    }

    private Statement declaration() {
        lexer.advance();
        if (lexer.is("function")) {
            int line = lexer.line;
            beginFunction();
            String name = name();
            int slot = declare(List.of(name)); // before the body, which can call the function
            return new Block(List.of(
                    new LuaNode.Declaration(slot, 1, List.of()),
                    new LuaNode.Assignment(
                            List.of(new LuaNode.Local(name, slot)), List.of(functionBody(false, line)), line)));
        }
        List<String> names = new ArrayList<>(List.of(name()));
        while (accept(",")) {
            names.add(name());
        }
        List<Expression> values = accept("=") ? expressions() : List.of();
        return new LuaNode.Declaration(declare(names), names.size(), values);
    }

    private Statement functionStatement(int line) {
        beginFunction();
        Expression target = variable();
        while (accept(".")) {
            target = new LuaNode.Index(target, new LuaNode.Constant(name()), line);
        }
        boolean isMethod = accept(":");
        if (isMethod) {
            target = new LuaNode.Index(target, new LuaNode.Constant(name()), line);
        }
        return new LuaNode.Assignment(List.of(target), List.of(functionBody(isMethod, line)), line);
    }

    private void beginFunction() {
        checkFull("function definitions");
        lexer.advance();
    }

    /** Parses the parameters and statements of a function. */
    private Expression functionBody(boolean isMethod, int line) {
        Scope enclosing = scope;
        Scope function = new Scope(enclosing, line);
        scope = function;
        function.hasVarargs = false;
        List<String> names = new ArrayList<>(isMethod ? List.of("self") : List.of());
        expect("(");
        if (!lexer.is(")")) {
            do {
                function.hasVarargs = accept("...");
                if (!function.hasVarargs && lexer.kind != Kind.NAME) {
                    throw lexer.errorNear("<name> or '...' expected");
                }
                names.add(function.hasVarargs ? "arg" : name());
            } while (!function.hasVarargs && accept(","));
        }
        expect(")");
        declare(names);
        Block body = block();
        expectEnd("function", line);
        endScope(0);
        scope = enclosing;
        return new LuaNode.Definition(
                names.size() - (function.hasVarargs ? 1 : 0),
                function.hasVarargs && !function.usesVarargs,
                List.copyOf(function.captures),
                function.slots,
                body);
    }

    private Expression varargs() {
        checkFull("'...'");
        if (!scope.hasVarargs) {
            throw lexer.errorNear("cannot use '...' outside a vararg function");
        }
        scope.usesVarargs = true;
        lexer.advance();
        return new LuaNode.Varargs();
    }

    private Expression variable() {
        int line = lexer.line;
        String name = name();
        Expression found = declared.containsKey(name) ? find(name, scope) : null;
        return found != null ? found : new LuaNode.Global(name, line);
    }

    /** {@return the variable with a name as a function sees it; null if it is global} */
    private @Nullable Expression find(String name, Scope function) {
        Integer slot = function.visible.get(name);
        if (slot != null) {
            return new LuaNode.Local(name, slot);
        }
        LuaNode.Upvalue upvalue = function.upvalues.get(name);
        Expression outer = upvalue != null || function.enclosing == null ? null : find(name, function.enclosing);
        if (outer != null) {
            if (function.captures.size() == MAX_UPVALUES) {
                throw lexer.error("function at line " + function.line + " has more than " + MAX_UPVALUES + " upvalues");
            }
            upvalue = new LuaNode.Upvalue(name, function.captures.size());
            function.captures.add(outer);
            function.upvalues.put(name, upvalue);
        }
        return upvalue;
    }

    /** Gives variables the next slots; they are visible from now to the end of the block. */
    private int declare(List<String> names) {
        int first = scope.locals.size();
        for (String name : names) {
            scope.locals.add(new Variable(name, scope.visible.getOrDefault(name, -1)));
            scope.visible.put(name, scope.locals.size() - 1);
            declared.merge(name, 1, Integer::sum);
        }
        if (scope.locals.size() > MAX_LOCALS) {
            throw lexer.error("too many local variables (limit is " + MAX_LOCALS + ") in "
                    + (scope.enclosing == null ? "main function" : "function at line " + scope.line) + " near '"
                    + lexer.text + "'");
        }
        scope.slots = Math.max(scope.slots, scope.locals.size());
        return first;
    }

    /** Forgets the variables from a slot on. */
    private void endScope(int firstSlot) {
        while (scope.locals.size() > firstSlot) {
            Variable ended = scope.locals.removeLast();
            declared.computeIfPresent(ended.name, (name, count) -> count == 1 ? null : count - 1);
            scope.visible.compute(ended.name, (name, slot) -> ended.hiddenSlot < 0 ? null : ended.hiddenSlot);
        }
    }

    private Statement assignmentOrCall() {
        Expression first = target();
        if (!lexer.is("=") && !lexer.is(",")) {
            if (first instanceof LuaNode.Call || first instanceof LuaNode.MethodCall) {
                return new LuaNode.CallStatement(first);
            }
            throw lexer.errorNear("'=' expected");
        }
        List<Expression> targets = new ArrayList<>(List.of(first));
        while (accept(",")) {
            targets.add(target());
        }
        for (Expression target : targets) {
            if (!(target instanceof LuaNode.Local
                    || target instanceof LuaNode.Upvalue
                    || target instanceof LuaNode.Global
                    || target instanceof LuaNode.Index)) {
                throw lexer.errorNear("syntax error");
            }
        }
        expect("=");
        List<Expression> values = expressions();
        return new LuaNode.Assignment(targets, values, lexer.previousLine);
    }

    /** Parses an expression at the start of a statement: a call, or what a value is assigned to. */
    private Expression target() {
        operators = 0;
        expressionLevels++;
        Expression expression = suffixedExpression();
        expressionLevels--;
        return expression;
    }

    private List<Expression> expressions() {
        List<Expression> expressions = new ArrayList<>(List.of(expression()));
        while (accept(",")) {
            expressions.add(expression());
        }
        return expressions;
    }

    private Expression expression() {
        if (expressionLevels++ == 0) {
            operators = 0;
        }
        Expression expression = operation(0);
        expressionLevels--;
        return expression;
    }

    /** Parses operators that bind more tightly than the limit. */
    private Expression operation(int limit) {
        enter();
        Expression left;
        if (lexer.is("not") || lexer.is("-") || lexer.is("#")) {
            String operator = lexer.text;
            lexer.advance();
            Expression operand = operation(UNARY_PRIORITY);
            left = new LuaNode.Unary(operator, operand, lexer.previousLine);
        } else {
            left = simpleExpression();
        }
        while (lexer.kind == Kind.SYMBOL && leftPriority(lexer.text) > limit) {
            String operator = lexer.text;
            lexer.advance();
            countOperator();
            boolean rightAssociative = operator.equals("..") || operator.equals("^");
            Expression right = operation(leftPriority(operator) - (rightAssociative ? 1 : 0));
            left = new LuaNode.Binary(operator, left, right, lexer.previousLine);
        }
        levels--;
        return left;
    }

    private static int leftPriority(String operator) {
        return switch (operator) {
            case "or" -> 1;
            case "and" -> 2;
            case "<", ">", "<=", ">=", "~=", "==" -> 3;
            case ".." -> 5;
            case "+", "-" -> 6;
            case "*", "/", "%" -> 7;
            case "^" -> 10;
            default -> 0;
        };
    }

    private Expression simpleExpression() {
        if (lexer.kind == Kind.NUMBER) {
            Expression constant = new LuaNode.Constant(lexer.number);
            lexer.advance();
            return constant;
        }
        if (lexer.kind == Kind.STRING) {
            Expression constant = new LuaNode.Constant(lexer.text);
            lexer.advance();
            return constant;
        }
        if (lexer.kind == Kind.SYMBOL) {
            switch (lexer.text) {
                case "nil", "true", "false" -> {
                    Boolean value = lexer.is("nil") ? null : (Boolean) lexer.is("true");
                    lexer.advance();
                    return new LuaNode.Constant(value);
                }
                case "{" -> {
                    return tableConstructor();
                }
                case "..." -> {
                    return varargs();
                }
                case "function" -> {
                    beginFunction();
                    return functionBody(false, lexer.line);
                }
                default -> {} // a parenthesis, or an error
            }
        }
        return suffixedExpression();
    }

    private Expression suffixedExpression() {
        Expression expression = primaryExpression();
        while (true) {
            int line = lexer.line;
            if (lexer.is(".")) {
                lexer.advance();
                expression = new LuaNode.Index(expression, new LuaNode.Constant(name()), line);
            } else if (lexer.is("[")) {
                lexer.advance();
                Expression key = expression();
                expect("]");
                expression = new LuaNode.Index(expression, key, line);
            } else if (lexer.is(":")) {
                lexer.advance();
                String method = name();
                expression = new LuaNode.MethodCall(expression, method, arguments(), line);
            } else if (lexer.is("(") || lexer.is("{") || lexer.kind == Kind.STRING) {
                expression = new LuaNode.Call(expression, arguments(), line);
            } else {
                return expression;
            }
            countOperator();
        }
    }

    private Expression primaryExpression() {
        if (lexer.kind == Kind.NAME) {
            return variable();
        }
        if (!lexer.is("(")) {
            throw lexer.errorNear("unexpected symbol");
        }
        int line = lexer.line;
        lexer.advance();
        Expression inner = expression();
        expectClosing(")", "(", line);
        return new LuaNode.Single(inner);
    }

    private List<Expression> arguments() {
        if (lexer.kind == Kind.STRING) {
            return List.of(simpleExpression());
        }
        if (lexer.is("{")) {
            return List.of(tableConstructor());
        }
        if (!lexer.is("(")) {
            throw lexer.errorNear("function arguments expected");
        }
        int line = lexer.line;
        if (line != lexer.previousLine) {
            throw lexer.errorNear("ambiguous syntax (function call x new statement)");
        }
        lexer.advance();
        if (accept(")")) {
            return List.of();
        }
        List<Expression> arguments = expressions();
        expectClosing(")", "(", line);
        return arguments;
    }

    private Expression tableConstructor() {
        int line = lexer.line;
        expect("{");
        List<LuaNode.Field> fields = new ArrayList<>();
        while (!lexer.is("}")) {
            fields.add(field());
            if (!accept(",") && !accept(";")) {
                break;
            }
        }
        expectClosing("}", "{", line);
        return new LuaNode.TableConstructor(fields);
    }

    private LuaNode.Field field() {
        if (accept("[")) {
            Expression key = expression();
            expect("]");
            expect("=");
            return new LuaNode.Field(key, expression());
        }
        Expression value = expression();
        String name = switch (value) {
            case LuaNode.Global global -> global.name();
            case LuaNode.Local local -> local.name();
            case LuaNode.Upvalue upvalue -> upvalue.name();
            default -> null;
        };

        // "name = value": the name was read as a variable.
        return name != null && accept("=")
                ? new LuaNode.Field(new LuaNode.Constant(name), expression())
                : new LuaNode.Field(null, value);
    }

    private String name() {
        if (lexer.kind != Kind.NAME) {
            throw lexer.errorNear("'<name>' expected");
        }
        String name = lexer.text;
        lexer.advance();
        return name;
    }

    private boolean accept(String symbol) {
        boolean found = lexer.is(symbol);
        if (found) {
            lexer.advance();
        }
        return found;
    }

    private void expect(String symbol) {
        if (!accept(symbol)) {
            throw lexer.errorNear("'" + symbol + "' expected");
        }
    }

    private void expectEnd(String opening, int line) {
        expectClosing("end", opening, line);
    }

    private void expectClosing(String symbol, String opening, int line) {
        if (!accept(symbol)) {
            String from = line == lexer.line ? "" : " (to close '" + opening + "' at line " + line + ")";
            throw lexer.errorNear("'" + symbol + "' expected" + from);
        }
    }

    private void enter() {
        if (++levels > MAX_LEVELS) {
            throw lexer.error("chunk has too many syntax levels");
        }
    }

    private void countOperator() {
        if (dialect == LuaDialect.SUBSET && ++operators > MAX_OPERATORS) {
            throw lexer.error("expression too long: at most " + MAX_OPERATORS + " operators and calls");
        }
    }

    private void checkFull(String syntax) {
        if (dialect == LuaDialect.SUBSET) {
            throw lexer.error("Holdfast does not support " + syntax + " in scripts");
        }
    }
}
