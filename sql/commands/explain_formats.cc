#include "sql/commands/explain_formats.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/stack.h"

namespace quorate::sql::commands {
namespace {

struct PlanProperty {
  std::string_view name;   // empty for an element of an array
  std::string_view token;  // a number, a string with its quotes, "{" or "["
  std::vector<PlanProperty> parts;
  bool is_array() const { return token == "["; }
  bool is_scalar() const { return token != "{" && !is_array(); }
};

// The text is our own, so commas and colons need no checks.
std::string_view next_plan_token(std::string_view* json) {
  const size_t begin = json->find_first_not_of(" \n,:");
  CHECK(begin != std::string_view::npos);
  json->remove_prefix(begin);
  size_t end = 1;
  if (json->front() == '"') {
    while (json->at(end) != '"') end += json->at(end) == '\\' ? 2 : 1;
    ++end;
  } else if (json->find_first_of("[]{}") != 0) {
    end = json->find_first_of(" \n,]}");
  }
  const std::string_view token = json->substr(0, end);
  json->remove_prefix(token.size());
  return token;
}

PlanProperty read_plan_property(std::string_view name, std::string_view token,
                                std::string_view* json) {
  check_stack();
  PlanProperty out{name, token, {}};
  if (out.is_scalar()) return out;
  for (token = next_plan_token(json); token != "]" && token != "}"; token = next_plan_token(json)) {
    name = out.is_array() ? "" : token.substr(1, token.size() - 2);
    out.parts.push_back(
        read_plan_property(name, out.is_array() ? token : next_plan_token(json), json));
  }
  return out;
}

PlanProperty read_plan(std::string_view json) {
  const std::string_view first = next_plan_token(&json);
  return read_plan_property("", first, &json);
}

// A JSON string is a YAML string too. The first part of an array's element follows its dash.
void write_yaml_parts(const PlanProperty& whole, size_t depth, bool on_same_line,
                      std::string* out) {
  check_stack();
  for (const PlanProperty& part : whole.parts) {
    if (!std::exchange(on_same_line, false)) out->append("\n").append(2 * depth, ' ');
    out->append(whole.is_array() ? "-" : std::string(part.name) + ":").append(" ");
    if (part.is_scalar()) out->append(part.token);
    write_yaml_parts(part, depth + 1, whole.is_array(), out);
  }
}

void write_xml_text(std::string_view token, std::string* out) {
  if (token.front() == '"') token = token.substr(1, token.size() - 2);
  for (size_t i = 0; i < token.size(); ++i) {
    char c = token[i];
    if (c == '\\' && token[++i] == 'u') {  // a control character
      c = static_cast<char>(std::stoi(std::string(token.substr(i + 1, 4)), nullptr, 16));
      i += 4;
    } else if (c == '\\') {
      const size_t escape = std::string_view("bfnrt").find(token[i]);
      c = escape != std::string_view::npos ? "\b\f\n\r\t"[escape] : token[i];
    }
    *out += c == '&'    ? "&amp;"
            : c == '<'  ? "&lt;"
            : c == '>'  ? "&gt;"
            : c == '\r' ? "&#x0d;"
                        : std::string(1, c);
  }
}

// `unnamed` is the tag of a part without a name.
void write_xml_parts(const PlanProperty& whole, std::string_view unnamed, size_t depth,
                     std::string* out) {
  check_stack();
  for (const PlanProperty& part : whole.parts) {
    std::string tag(whole.is_array() ? unnamed : part.name);
    std::ranges::replace(tag, ' ', '-');
    out->append(2 * depth, ' ').append("<" + tag + ">");
    if (part.is_scalar()) {
      write_xml_text(part.token, out);
    } else {
      out->append("\n");
      write_xml_parts(part, part.name == "Plans" ? "Plan" : "Item", depth + 1, out);
      out->append(2 * depth, ' ');
    }
    out->append("</" + tag + ">\n");
  }
}

}  // namespace

std::string plan_as_yaml(std::string_view json) {
  std::string out;
  write_yaml_parts(read_plan(json), 0, true, &out);
  return out;
}

std::string plan_as_xml(std::string_view json) {
  std::string out = "<explain xmlns=\"http://www.postgresql.org/2009/explain\">\n";
  write_xml_parts(read_plan(json), "Query", 1, &out);
  return out + "</explain>";
}

}  // namespace quorate::sql::commands
