// The forms in which programs use locks and guards, with a cluster and PostgreSQL. ClientScenariosIT runs this.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { connect } from "holdfast";
import { buildSync } from "esbuild";
import "./guards.js";
import { ttlMs } from "./support.js";
import "./until.js";
import { testUsualForms } from "./usual-forms.js";

const client = () => connect([], { timeoutMs: 60_000 });
const other = client();

testUsualForms(client);

for (const form of ["require", "cjs", "esm"] as const) {
  test(`the end of a program releases its grants, but not its lease: ${form}`, async () => {
    const name = randomUUID();
    const load = form === "require" ? `const { connect } = require("holdfast")` : `import { connect } from "holdfast"`;
    const contents = `${load}; const locks = connect([], { timeoutMs: 60000 });
      locks.lockAll(["${name}/a", "${name}/b"], { ttlMs: ${ttlMs} })
        .then(() => locks.lease("${name}", { ttlMs: ${ttlMs}, value: "done" }))`;
    const stdin = { contents, resolveDir: "." };
    // As for each CommonJS package, a bundle in the format of ES modules needs `require` for the modules of Node.js.
    const js = `import { createRequire } from "node:module"; const require = createRequire(import.meta.url);`;
    const banner = { js: form === "esm" ? js : "" };
    const bundle = (format: "cjs" | "esm") =>
      buildSync({ stdin, banner, bundle: true, minify: true, platform: "node", format, write: false });
    const input = form === "require" ? contents : bundle(form).outputFiles[0]!.text;
    execFileSync(process.execPath, [`--input-type=${form === "esm" ? "module" : "commonjs"}`], { input });
    for (const part of ["a", "b"]) assert.equal(await other.get(`${name}/${part}`), null);
    assert.equal(await other.lease(name, { ttlMs }), null);
    assert.equal((await other.get(name))?.holders[0]?.value, "done");
  });
}
