// describe.mjs INDEX: prints the public names and parameters of the client for Node.js, for the script `check`.
import console from "node:console";
import { createRequire } from "node:module";
import { dirname, resolve } from "node:path";
import process from "node:process";
import { URL, fileURLToPath } from "node:url";

const client = fileURLToPath(new URL("../../integrations/node/", import.meta.url));
/** @type {typeof import("typescript")} */
const ts = createRequire(client)("typescript");
const index = resolve(process.argv[2]);
const { options } = ts.convertCompilerOptionsFromJson(
  ts.readConfigFile(client + "tsconfig.json", ts.sys.readFile).config.compilerOptions,
  client,
);
const program = ts.createProgram([index], { ...options, typeRoots: [client + "node_modules/@types"] });
const checker = program.getTypeChecker();

/** @param {import("typescript").Declaration | undefined} declaration */
function isPublic(declaration) {
  return (
    declaration?.getSourceFile().fileName.startsWith(dirname(index)) &&
    !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) &&
    !ts.getNameOfDeclaration(declaration)?.getText().startsWith("#") &&
    !ts.getJSDocTags(declaration).some((tag) => tag.tagName.text === "internal")
  );
}

/**
 * @param {string} name
 * @param {import("typescript").Type} type
 * @param {boolean} isArgument whether a program provides values of this type
 * @param {number} depth how many further levels of members and parameters are described
 */
function describe(name, type, isArgument, depth) {
  console.log(name);
  if (depth === 0) return;
  for (const part of type.isUnion() ? type.types : [type]) {
    if (part.flags & ts.TypeFlags.Intrinsic || part.isLiteral()) console.log(`${name} can be ${checker.typeToString(part)}`);
    const members = checker.getPropertiesOfType(part).filter((it) => isPublic(it.declarations?.[0]));
    for (const member of members) {
      const key = checker.symbolToString(member);
      if (isArgument && !part.isClass() && !(member.flags & ts.SymbolFlags.Optional)) console.log(`${name} needs ${key}`);
      describe(`${name}.${key}`, checker.getTypeOfSymbol(member), false, part.isClass() && isArgument ? 0 : depth - 1);
    }
    const signatures = [...part.getCallSignatures(), ...part.getConstructSignatures()].filter((it) =>
      isPublic(it.declaration),
    );
    for (const signature of signatures) {
      signature.parameters.forEach((it, i) => describe(`${name}(${i + 1})`, checker.getTypeOfSymbol(it), true, depth - 1));
      describe(`${name}()`, checker.getAwaitedType(signature.getReturnType()) ?? signature.getReturnType(), false, Math.min(1, depth - 1));
    }
    const fewest = Math.min(...signatures.map((it) => it.minArgumentCount));
    for (let i = 1; signatures.length > 0 && i <= fewest; i++) console.log(`${name} needs argument ${i}`);
  }
}

for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(index)))) {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  if (symbol.flags & ts.SymbolFlags.Value) describe(exported.name, checker.getTypeOfSymbol(symbol), false, 3);
  if (symbol.flags & ts.SymbolFlags.Type) {
    const type = checker.getDeclaredTypeOfSymbol(symbol);
    describe(`type ${exported.name}`, type, false, 4);
    type.getBaseTypes()?.forEach((base) => console.log(`type ${exported.name} extends ${base.symbol.name}`));
  }
}
