// Builds the package. Node.js loads CommonJS for `require` and `import`, so that a program has one copy of the client.
// Bundlers get ES modules.
import { execSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";

const run = (command) => execSync(command, { stdio: ["ignore", 2, 2] });

// `npm pack` and `npm install FOLDER` do not install the compiler.
if (!existsSync("node_modules/typescript")) {
  run("npm ci --prefix . --global=false --dry-run=false --include=dev --ignore-scripts --no-audit --no-fund --silent");
}
const tsc = "node node_modules/typescript/bin/tsc";
run(`${tsc} --noCheck`);
run(`${tsc} --module commonjs --moduleResolution bundler --declaration --outDir target`);
writeFileSync("target/src/package.json", '{ "type": "commonjs" }\n');
