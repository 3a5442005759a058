// Scripts through the splitter. What could go wrong: a statement is not a part of the script, or
// ends elsewhere when it stands alone.
#include "sql/parse/script_splitter.h"

#include "tests/fuzz/fuzz_target.h"

namespace quorate::sql {
namespace {

std::vector<std::string> split_script(std::string_view script) {
  ScriptSplitter splitter;
  std::vector<std::string> texts;
  while (!script.empty()) {
    const std::string_view line = script.substr(0, script.find('\n'));
    for (auto& statement : splitter.read(line)) texts.push_back(std::move(statement.text));
    script.remove_prefix(std::min(line.size() + 1, script.size()));
  }
  return texts;
}

}  // namespace

FUZZ_TARGET(script_splitter) {
  size_t at = 0;
  for (const std::string& text : split_script(input)) {
    at = input.find(text, at);
    CHECK(at != std::string_view::npos && split_script(text) == std::vector{text});
    at += text.size();
  }
}

FUZZ_SEEDS(script_splitter) {
  return {"-- a;\nSELECT ';', \";\", E'\\';''', $a$;$$\n$a$ /* ; /* ; */ */; SELECT (;);",
          "CREATE FUNCTION f() RETURNS int\nBEGIN ATOMIC SELECT CASE WHEN a THEN 1 END; END; END;"};
}

}  // namespace quorate::sql
