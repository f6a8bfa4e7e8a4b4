// For all JavaScript outside of integrations/node. .ci/check-scripts uses it from the root of the repository.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["tests/acceptance-tests/**"], languageOptions: { globals: globals.node } },
  { files: ["lock-server/**"], languageOptions: { globals: globals.browser } },
  // The script in the report of a fault run.
  { files: ["report.js"], languageOptions: { globals: { ...globals.browser, echarts: "readonly" } } },
];
