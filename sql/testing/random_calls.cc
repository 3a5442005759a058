#include "sql/testing/random_calls.h"

#include <map>
#include <vector>

#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

using Texts = std::vector<std::string>;

// By PostgreSQL's typname.
const std::map<std::string_view, Texts>& texts() {
  static const std::map<std::string_view, Texts> all = {
      {"bool", {"t", "f"}},
      {"int2", {"0", "1", "-1", "7", "32767", "-32768"}},
      {"int4", {"0", "1", "-1", "3", "100", "2147483647", "-2147483648"}},
      {"int8", {"0", "1", "-1", "10", "9223372036854775807", "-9223372036854775808"}},
      {"oid", {"0", "23", "1259", "16384", "4294967295"}},
      {"numeric",
       {"0", "1", "-1.50", "0.0001", "12345678901234567890.123456789", "1e100", "-1e-100", "NaN",
        "Infinity", "-Infinity"}},
      {"float4", {"0", "1.5", "-0", "3.4e38", "1e-45", "NaN", "Infinity", "-Infinity"}},
      {"float8", {"0", "0.1", "-0", "1.7976931348623157e308", "5e-324", "NaN", "-Infinity"}},
      {"text",
       {"",
        "a",
        "Ümläut 漢字 \xF0\x9D\x84\x9E",
        "%_\\",
        "a\nb\tc",
        "(",
        "[a-z",
        "a|b*",
        "{1,2}",
        "2024-02-29",
        "YYYY-MM-DD HH24:MI:SS.US",
        "999D99",
        "-12",
        "day",
        "Europe/Berlin",
        "$1",
        "UTF8",
        "public.every",
        "12345678901234567890",
        "base64",
        "  x  "}},
      {"name", {"", "every", "pg_class"}},
      {"char", {"", "x"}},
      {"bytea", {"\\x", "\\x00", "\\xdeadbeef00ff"}},
      {"date", {"2024-02-29", "infinity", "-infinity", "4713-01-01 BC", "5874897-12-31"}},
      {"time", {"00:00:00", "12:34:56.789", "24:00:00"}},
      {"timetz", {"00:00:00+00", "24:00:00-15:59", "12:00:00+15:59"}},
      {"timestamp",
       {"2024-02-29 12:34:56.789", "infinity", "-infinity", "4713-01-01 00:00:00 BC",
        "294276-12-31 23:59:59.999999"}},
      {"timestamptz",
       {"2024-10-27 02:30:00+02", "infinity", "-infinity", "4713-01-02 00:00:00+00 BC",
        "294276-12-31 23:59:59.999999+00"}},
      {"interval",
       {"0", "1 mon -1 day", "1.5 hours", "-00:00:00.000001", "178000000 years", "-178000000 years",
        "2147483647 days", "2562047788 hours"}},
      {"json", {"null", "[]", "{}", "{\"a\": [1, {\"b\": null}], \"a\": 2}", "\"x\"", "1e400"}},
      {"jsonpath",
       {"$", "strict $.a[last]", "$.** ? (@ > 1)", "-$.*.double() / 0", "$.datetime()"}},
      {"jsonb", {"null", "[]", "{}", "{\"a\": [1, {\"b\": null}], \"c\": 2}", "\"x\"", "-0.0"}},
      {"uuid", {"00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff"}},

      {"regclass", {"pg_class", "every", "0", "99999"}},
      {"regtype", {"int4", "0"}},
  };
  return all;
}

// "array_", and "record" of a function's table, stand for nothing that a value can be written for.
bool has_literals(const TypeInfo& t) { return !t.is_pseudo() && t.oid != oid::kUnknown; }

const std::vector<const TypeInfo*>& value_types() {
  static const std::vector<const TypeInfo*> all = [] {
    std::vector<const TypeInfo*> out;
    for (const TypeInfo& t : all_types())
      if (has_literals(t)) out.push_back(&t);
    return out;
  }();
  return all;
}

// Those that only wait, or whose work is as long as their argument says.
bool takes_long(const FunctionInfo& f) {
  return f.name.starts_with("pg_sleep") || f.name == "generate_series";
}

const TypeInfo* column_type(std::string_view name) {
  for (const TypeInfo& t : all_types())
    if (t.name == name) return &t;
  return nullptr;
}

}  // namespace

std::string RandomCalls::table() {
  std::string columns = "id int PRIMARY KEY", rows[3];
  int id = 0;
  for (std::string& row : rows) row = std::to_string(++id);
  for (const auto& [name, list] : texts()) {
    if (name.starts_with("reg") || name == "char") continue;
    columns += ", c_" + std::string(name) + " " + std::string(column_type(name)->sql_name);
    rows[0] += ", " + quoted_literal(list.front());
    rows[1] += ", " + quoted_literal(list.back());
    rows[2] += ", NULL";
  }
  std::string out = "CREATE TABLE every (" + columns + "); INSERT INTO every VALUES ";
  for (const std::string& row : rows) out += (&row == rows ? "(" : ", (") + row + ")";
  return out;
}

std::string RandomCalls::literal(Oid type) {
  const TypeInfo& t = type_info(type);
  if (one_in(8)) return "NULL::" + std::string(t.sql_name);
  std::string text;
  if (t.is_array() && t.element != 0) {
    const size_t n = random_.below(4);
    for (size_t i = 0; i < n; ++i) {
      const auto found = texts().find(type_info(t.element).name);
      const std::string element =
          one_in(6) ? "NULL" : any(found != texts().end() ? found->second : texts().at("text"));
      text += text.empty() ? "" : ",";
      if (element == "NULL") {
        text += element;
        continue;
      }
      text += '"';
      for (char c : element)
        text += c == '"' || c == '\\' ? std::string("\\") + c : std::string(1, c);
      text += '"';
    }
    text =
        (one_in(6) ? "[-1:" + std::to_string(static_cast<int>(n) - 2) + "]={" : "{") + text + "}";
  } else {
    const auto found = texts().find(t.name);
    text = any(found != texts().end() && !one_in(30) ? found->second : texts().at("text"));
  }
  // Without its type now and then: then resolution decides.
  return one_in(5) ? quoted_literal(text) : quoted_literal(text) + "::" + std::string(t.sql_name);
}

std::string RandomCalls::value(Oid type, int depth) {
  const TypeInfo* t = find_type(type);
  if (t == nullptr || !has_literals(*t) || one_in(30)) {
    // Of any type: a polymorphic parameter's, or a wrong one.
    t = any(value_types());
    if (type == oid::kAnyArray) t = &type_info(t->array != 0 ? t->array : t->oid);
  }
  if (columns_ && one_in(2) && texts().contains(t->name) && !t->name.starts_with("reg") &&
      t->name != "char")
    return "c_" + std::string(t->name);
  if (depth > 0 && one_in(3)) {
    for (int tries = 0; tries < 40; ++tries) {
      const FunctionInfo& f = *any(all_functions());
      if (f.result == t->oid && !f.returns_set() && !takes_long(f)) return call(f, depth - 1);
    }
  }
  return literal(t->oid);
}

std::string RandomCalls::arguments(const TypeList& types, int depth) {
  std::string out;
  for (Oid type : types) out += (out.empty() ? "" : ", ") + value(type, depth);
  return out;
}

std::string RandomCalls::call(const FunctionInfo& f, int depth) {
  std::string list = arguments(f.args, depth);
  if (f.variadic != 0 && one_in(2)) list += ", " + value(f.variadic, depth);
  return "pg_catalog.\"" + std::string(f.name) + "\"(" + list + ")";
}

std::string RandomCalls::operation(const OperatorInfo& o, int depth) {
  const std::string left = o.left == 0 ? "" : value(o.left, depth) + " ";
  return "(" + left + std::string(o.name) + " " + value(o.right, depth) + ")";
}

std::string RandomCalls::aggregate(int depth) {
  const AggregateInfo& a = any(all_aggregates());
  if (a.star) return "count(*)";
  std::string out = std::string(a.name) + "(" + (one_in(5) ? "DISTINCT " : "");
  out += arguments(a.args, depth);
  if (one_in(4)) out += " ORDER BY " + value(oid::kInt4, 0);
  out += ")";
  if (one_in(5)) out += " FILTER (WHERE " + value(oid::kBool, depth) + ")";
  return out;
}

// What the grammar has beside calls and operators.
std::string RandomCalls::construct(int depth) {
  const Oid type = any(value_types())->oid;
  const std::string a = value(type, depth), b = value(type, depth), c = value(type, depth);
  switch (random_.below(16)) {
    case 0:
      return "ROW(" + a + ", " + b + ") " + (one_in(2) ? "=" : "<") + " ROW(" + c + ", " +
             value(type, depth) + ")";
    case 1:
      return "COALESCE(" + a + ", " + b + ")";
    case 2:
      return "GREATEST(" + a + ", " + b + ", " + c + ")";
    case 3:
      return "NULLIF(" + a + ", " + b + ")";
    case 4:
      return "ARRAY[" + a + ", " + b + "]";
    case 5:
      return "(ARRAY[" + a + ", " + b + "])[" + value(oid::kInt4, 0) + ":" + value(oid::kInt4, 0) +
             "]";
    case 6:
      return a + " IN (" + b + ", " + c + ")";
    case 7:
      return a + " = ANY (ARRAY[" + b + ", " + c + "])";
    case 8:
      return a + " BETWEEN SYMMETRIC " + b + " AND " + c;
    case 9:
      return a + " IS DISTINCT FROM " + b;
    case 10:
      return "(SELECT " + a + " WHERE " + value(oid::kBool, depth) + ")";
    case 11:
      return "EXISTS (SELECT 1 FROM every e WHERE " + a + " = " + b + ")";
    case 12:
      return a + " IN (SELECT " + b + " FROM every e)";
    case 13:
      return "(ROW(" + a + ", " + b + "))::text";
    case 14:
      return "to_jsonb(" + a + ")";
    default:
      return "(" + a + ") AT TIME ZONE " + value(oid::kText, 0);
  }
}

std::string RandomCalls::expression(int depth) {
  switch (random_.below(10)) {
    case 8:
    case 9:
      return construct(depth);
    case 0:
      return "(" + value(any(value_types())->oid, depth) +
             ")::" + std::string(any(value_types())->sql_name);
    case 1:
      return "CASE WHEN " + value(oid::kBool, depth) + " THEN " + expression(depth - 1) +
             " ELSE NULL END";
    case 2:
    case 3:
    case 4:
      return operation(any(all_operators()), depth);
    default:
      for (;;) {
        const FunctionInfo& f = *any(all_functions());
        if (!takes_long(f)) return call(f, depth);
      }
  }
}

std::string RandomCalls::draw() {
  columns_ = !one_in(3);
  const std::string from = columns_ ? " FROM every" : "";
  const int depth = static_cast<int>(random_.below(3));
  switch (columns_ ? random_.below(10) : 9) {
    case 4:
      return "SELECT " + aggregate(depth) + " OVER (PARTITION BY " + expression(depth) +
             " ORDER BY " + expression(0) + ")" + from;
    case 5:
      return "SELECT * FROM every a JOIN every b ON a.id <> b.id OR a.id = " +
             value(oid::kInt4, 0) + " ORDER BY 1, 2 LIMIT 3";
    case 0:
      return "SELECT " + aggregate(depth) + ", " + aggregate(depth) + from;
    case 1:
      return "SELECT id" + from + " WHERE " + value(oid::kBool, depth + 1) + " ORDER BY " +
             expression(depth) + " LIMIT 5";
    case 2:
      return "SELECT " + aggregate(depth) + from + " GROUP BY " + expression(depth);
    case 3:
      return "SELECT DISTINCT " + expression(depth) + from + " LIMIT 5";
    default:
      return "SELECT " + expression(depth) + from + " LIMIT 5";
  }
}

}  // namespace quorate::sql
