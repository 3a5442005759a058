// ESLint for tests/lint.py. The scripts of a page share one scope, so they are checked as one text.
const fs = require("node:fs");
const { Linter } = require("eslint");
const globals = require("globals");

const rules = {
  ...require("@eslint/js").configs.recommended.rules,
  eqeqeq: "error", "no-var": "error", "prefer-const": "error", "no-eval": "error", "no-implied-eval": "error",
  "no-restricted-properties": ["error", { property: "innerHTML" }, { property: "insertAdjacentHTML" }, { object: "document", property: "write" }],
};

function lint(files, languageOptions) {
  const lines = files.flatMap((file) => fs.readFileSync(file, "utf8").split("\n").map((text, i) => ({ text, place: `${file}:${i + 1}` })));
  for (const m of new Linter().verify(lines.map((l) => l.text).join("\n"), { rules, languageOptions })) {
    console.log(`${lines[m.line - 1].place}:${m.column}: ${m.message} (${m.ruleId})`);
    process.exitCode = 1;
  }
}

for (const page of ["live", "sim"]) {
  const included = [...fs.readFileSync(`page/${page}/page.html`, "utf8").matchAll(/@include (\S+\.js)/g)];
  lint(included.map((m) => "page/" + m[1]), { sourceType: "script", globals: globals.browser });
}
for (const file of fs.readdirSync(__dirname).filter((f) => f.endsWith(".js"))) {
  lint([`${__dirname}/${file}`], { sourceType: "commonjs", globals: globals.node });
}
