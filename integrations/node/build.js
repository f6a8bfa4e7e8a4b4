// Builds the package as CommonJS, which `import`, `require` and Jest all load. By default, Jest cannot load ES modules.
import { execSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";

const run = (command) => execSync(command, { stdio: ["ignore", 2, 2] });

// `npm pack` and `npm install FOLDER` do not install the compiler.
if (!existsSync("node_modules/typescript")) {
  run("npm ci --prefix . --global=false --dry-run=false --include=dev --ignore-scripts --no-audit --no-fund --silent");
}
run("node node_modules/typescript/bin/tsc --module commonjs --moduleResolution bundler --declaration");
writeFileSync("target/src/package.json", '{ "type": "commonjs" }\n');
