#include "sql/testing/random_queries.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace quorate::sql {
namespace {

// A constant stands in a marked text as `type:value`, between two of these.
constexpr char kConstantMark = '`';
constexpr int kNestingMax = 3;

std::vector<std::string_view> pieces_of(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  for (size_t at = 0; at <= text.size(); at += out.back().size() + 1)
    out.push_back(text.substr(at, text.find(separator, at) - at));
  return out;
}

const std::map<std::string_view, std::string_view> kValuesOfType = {
    {"int", "0|1|2|3|4"},
    {"bigint", "0|2|5|3000000000"},
    {"text", "|a|ab|abc|b|B"},
    {"numeric", "-1|0|1.5|2|NaN"},
    {"bool", "true|false"},
    {"date", "2021-03-13|2021-03-14|2021-03-15|2021-11-07|2021-11-08|infinity|5000000-01-01"},
    {"timestamp",
     "2021-03-14 00:00|2021-03-14 01:59|2021-03-14 02:30|2021-03-14 03:00|2021-03-14 03:30|"
     "2021-11-07 00:00|2021-11-07 01:00|2021-11-07 01:30|2021-11-07 02:00|-infinity"},
    {"timestamptz",
     "2021-03-14 05:00Z|2021-03-14 07:00Z|2021-03-14 07:15Z|2021-03-14 07:30Z|2021-03-15 04:00Z|"
     "2021-11-07 04:00Z|2021-11-07 05:30Z|2021-11-07 06:00Z|2021-11-07 06:30Z|infinity"},
};

// The alternatives of each {name}, with | between them. Beyond kNestingMax, "last NAME" stands in
// for a name. ? is one integer, the same throughout an alternative.
const std::map<std::string_view, std::string_view> kQueryGrammar = {
    {"op", "=|=|<|<=|>|>=|<>"},
    {"range op", "<|<=|>|>="},
    {"number", "a|a|b|id"},
    {"column", "id|a|b|s|n|f|d|ts|tz"},
    {"time column", "d|ts|tz"},
    {"time", "{date}|{timestamp}|{timestamptz}|{timestamptz} - interval '1 hour'"},
    {"not", "|NOT "},
    {"direction", "||| DESC| DESC| NULLS FIRST| DESC NULLS LAST"},
    {"count", "0|1|1|2|3|5|9"},
    {"comparison",
     "@.{number} {op} {int}|@.{number} = {int}|@.a = {int}|{int} {op} @.{number}|@.b {op} {bigint}|"
     "@.s {op} {text}|@.s LIKE 'a%'|@.n {op} {numeric}|@.{number} {op} ~.{number}|"
     "@.{time column} {op} {time}|{time} {op} @.{time column}|@.{time column} {op} ~.{time column}|"
     "@.{time column} BETWEEN {time} AND {time}|@.{column} IS {not}NULL|{not}@.f|"
     "@.f IS {not}TRUE|@.f IS {not}FALSE|@.f {op} {bool}|@.{number} {not}IN ({int}, {int}, {int})|"
     "@.{number} = ANY (ARRAY[{int}, {int}])|@.{number} IS {not}DISTINCT FROM {int}|"
     "10 / (@.a + 1) > {int}|10 / (@.a + 1) > {int}|@.a + @.b = {int}|@.{number} IN ({int})|"
     "textregexeq(@.s, '^ab*')|starts_with(@.s, {text})|(@.{number} {op} {int}) = "
     "{bool}|at_most(@.a, {int})|"
     "@.{number} {not}IN ({int}, {int}, {bigint}, 7, {int} + 5)|"
     "{int} {not}IN (@.a, @.{number})|~.{number} IN (@.b, @.id, {int})|"
     "@.{number}::bigint {op} {bigint}|@.{number}::bigint = ~.{number}"},
    {"constant condition",
     "{int} {op} {int}|{bool}|{int} IS {not}NULL|{text} = ''|{int} IN ({int}, {int})"},
    {"last condition", "{comparison}"},
    {"condition",
     "{comparison}|{comparison}|{comparison}|{comparison}|{special}|{special}|{special}|"
     "{condition} AND {condition}|{condition} AND {condition}|({condition} OR {condition})|"
     "NOT ({condition})|{sub-query condition}"},
    {"special",
     // Row comparisons, also as applications write them out.
     "(@.a, @.b) {op} ({int}, {int})|(@.a, @.id) {range op} ({int}, {int})|"
     "(@.b, @.a, @.id) {range op} ({int}, {int}, {int})|(@.tz, @.id) {range op} ({time}, {int})|"
     "(@.s, @.a) {range op} ({text}, {int})|(@.a, @.b) {range op} (~.b, ~.a)|"
     "(@.a {range op} ? OR @.a = ? AND @.{number} {range op} {int})|"
     "(@.b > ? OR @.b = ? AND @.a {range op} ? OR @.b = ? AND @.a = ? AND @.id {op} {int})|"
     "@.a = {int} AND @.id {range op} {int}|@.b = {int} AND (@.a, @.id) {range op} ({int}, {int})|"
     "@.{time column} {op} {time}|@.{time column} {range op} {time}|@.{number} {range op} {int}|"
     // Lists of keys.
     "(@.b, @.id) {not}IN (({int}, {int}), ({int}, {int}), ({int}, {int}))|"
     "(@.{number} = {int} OR @.{number} = {int})|(@.id = {int} AND {comparison} OR @.id = {int})|"
     "@.a IN ({int}, {int}) AND @.b {op} {int}|@.a IS NULL AND @.b {op} {int}|"
     "(@.id = {int} OR {comparison} AND (@.a = {int} OR @.{number} = {int}))|"
     "@.{number} = {int} AND @.{number} = {bigint}|"
     // Optional filters.
     "(? IS NULL OR @.{number} = ?)|({constant condition} OR {comparison})|{constant condition}|"
     "CASE WHEN {constant condition} THEN {comparison} ELSE {condition} END|"
     "@.a = coalesce({int}, @.a)|"
     // What the branches of an OR share, or imply for one table.
     "(@.a = ~.b AND {comparison} OR {comparison} AND @.a = ~.b)|(@.a = ? OR @.a = ? AND ~.f)|"
     "(@.a = {int} AND ~.b = {int} OR @.b {op} {int} AND ~.a = {int})|"
     "(@.a <> 0 AND 4 / @.a > 1 OR @.a > 0 AND ~.f AND 4 / @.a > 1) IS TRUE|"
     "@.{number} = ~.a AND ~.a = {int}|(@.a = ~.id OR @.b = ~.a)|"
     "(@.id = (SELECT min(b) FROM {table}) OR @.a = {int})"},
    {"sub-query condition",
     "{not}EXISTS (SELECT FROM {source} q WHERE q.{number} = @.{number})|"
     "{not}EXISTS (SELECT FROM {table} q WHERE q.a = @.a AND q.b {op} {int})|"
     "{not}EXISTS (SELECT count(*) FROM {table} q WHERE q.{number} = @.a GROUP BY q.b)|"
     "@.{number} {not}IN (SELECT {number} FROM {source} q)|"
     "(@.a, @.id) {range op} ((SELECT max(a) - 2 FROM {table}), {int})|"
     "@.{time column} {op} (SELECT min({time column}) FROM {table} WHERE a = {int})|"
     "@.b {op} {scalar}|~.{number} = {scalar}|@.{number} NOT IN (SELECT b FROM t0 q WHERE q.a = "
     "@.a)|"
     "EXISTS (SELECT FROM t0 q WHERE q.id = @.a AND q.b {op} @.b AND q.a = {int})|"
     "@.{number} IN (SELECT a + 1 FROM {table} WHERE id IN ({int}, {int}))|"
     "({comparison} OR {not}EXISTS (SELECT FROM {table} q WHERE q.a = @.b AND q.id = {int}))|"
     "({comparison} OR EXISTS (SELECT FROM t0 q WHERE q.a = @.a AND @.b = q.b AND q.id < 3))|"
     "@.{number} IN (SELECT b FROM {table} WHERE id = {int} UNION ALL SELECT {int})|"
     "@.{number} {not}IN (SELECT {number}::bigint FROM {table} WHERE id < {int})|"
     "@.{number} IN (SELECT (SELECT max(b) FROM t0 q WHERE q.a = p.a) FROM {table} p WHERE id < 3)|"
     "(@.a, @.{number}) {op} (SELECT a, b FROM {table} WHERE id = {int} ORDER BY a, b LIMIT 1)|"
     "@.{number} IN (SELECT max(a) FROM {source} q WHERE id IN ({int}, {int}) GROUP BY b)"},
    {"scalar",
     "(SELECT count(*) FROM {table} q WHERE q.{number} = @.{number})|"
     "(SELECT max(q.b) FROM {table} q WHERE q.a = @.b)|"
     "(SELECT q.id FROM {table} q WHERE q.a = @.a ORDER BY q.b{direction}, q.id LIMIT 1)"},
    {"table", "t0|t1|t2|t3"},
    {"last source", "{table}"},
    {"source",
     "{table}|{table}|{table}|{table}|{table}|{table}|grouped|numbered|both_tables|guarded|"
     "({derived})|({derived})|({derived})"},
    // Each of these has its own relation, `v`. {filter} is a WHERE on it, or nothing.
    {"derived",
     "SELECT * FROM {source} v{filter}|"
     "SELECT * FROM rows_with({int})|"
     "SELECT v.id, w.a, x.b, v.s, w.n, v.f, v.d, x.ts, v.tz FROM t0 v LEFT JOIN "
     "({table} w {join} t0 x ON x.id = w.b) ON w.{number} = v.b WHERE v.id IN ({int}, {int})|"
     "SELECT v.* FROM {source} v LEFT JOIN {source} w ON w.{number} = v.{number}|"
     "SELECT v.* FROM {source} v LEFT JOIN {table} w ON w.a = v.b WHERE w.{number} IS NULL|"
     "SELECT v.* FROM {table} v JOIN {table} w ON w.id = v.{number}|"
     "WITH w AS (SELECT DISTINCT * FROM {source} v{filter}) "
     "SELECT * FROM w WHERE b {op} (SELECT max(a) FROM w)|"
     "SELECT max(id) AS id, a, count(*)::int AS b, {other aggregates} FROM {source} v{filter} "
     "GROUP BY a|"
     "SELECT min(id) AS id, a, b, {other aggregates} FROM {source} v{filter} GROUP BY a, b "
     "HAVING count(*) >= {int} - 2|"
     "SELECT min(id) AS id, a, b, {other aggregates} FROM {source} v GROUP BY ROLLUP (a, b)|"
     "SELECT (rank() OVER (PARTITION BY a ORDER BY b))::int AS id, a, b, {others} "
     "FROM {source} v{filter}|"
     "SELECT (count(*) OVER (PARTITION BY a, b))::int AS id, a, max(b) OVER (PARTITION BY a) AS b, "
     "{others} FROM {source} v|"
     "SELECT (rank() OVER (ORDER BY {keys of v}))::int AS id, a, b, {others} FROM {source} v|"
     "SELECT id, a, b, {others} FROM (SELECT *, rank() OVER (ORDER BY {keys of v}) AS place "
     "FROM {source} v{filter}) w WHERE place {op} {int}|"
     "SELECT * FROM {source} v ORDER BY {number}{direction}|"
     "SELECT DISTINCT ON (a) * FROM {table} v{filter} ORDER BY a, b{direction}, id|"
     "SELECT DISTINCT 1 AS id, a, b, {others} FROM {source} v|"
     "SELECT * FROM {source} v{filter} {set operation} SELECT * FROM {source} v{filter}|"
     "SELECT * FROM {source} v{filter} ORDER BY {column}{direction} "
     "FETCH FIRST 3 ROWS WITH TIES|"
     "SELECT * FROM {table} v{filter} ORDER BY {column}{direction}, id LIMIT {count} OFFSET 1|"
     "SELECT id, a, (SELECT max(q.a) FROM {table} q WHERE q.b = v.a) AS b, {others} FROM {source} "
     "v|"
     "SELECT v.id, v.a, w.b, v.s, w.n, v.f, v.d, w.ts, v.tz FROM {source} v "
     "LEFT JOIN {table} w ON w.{number} = v.b"},
    {"keys of v", "a{direction}|b, a|id{direction}|tz, id"},
    {"others", "s, n, f, d, ts, tz"},
    {"other aggregates",
     "min(s) AS s, max(n) AS n, bool_or(f) AS f, min(d) AS d, max(ts) AS ts, max(tz) AS tz"},
    {"set operation", "UNION ALL|UNION ALL|UNION ALL|UNION|INTERSECT|EXCEPT ALL"},
    {"join", "JOIN|JOIN|JOIN|LEFT JOIN|LEFT JOIN|LEFT JOIN|RIGHT JOIN|FULL JOIN"},
    {"aggregate",
     "count(*)|count(@.{column})|sum(@.{number})|count(DISTINCT @.b)|{extreme}|{extreme}"},
    {"extreme",
     "min(@.{ordered column})|max(@.{ordered column})|min(@.{ordered column})|"
     "max(@.{ordered column})|max(@.a + @.b)|bool_or(@.f)"},
    // Their values are the same for peers.
    {"window call", "rank()|dense_rank()|count(*)|sum(@.b)|max(@.id)|cume_dist()"},
    {"frame",
     "||| GROUPS 1 PRECEDING| GROUPS BETWEEN CURRENT ROW AND 1 FOLLOWING|"
     " RANGE BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"},
    {"ordered column", "id|a|a|b|b|s|n|d|ts|tz"},
    // Orders that an index may give, wholly or in part.
    {"keys",
     "@.a|@.b|@.id|@.a,@.b|@.a,@.id|@.b,@.id|@.b,@.a,@.id|@.tz,@.id|@.s,@.a|@.a,~.b|"
     "@.a + @.b|@.a + @.b,@.id|@.{number}::bigint|@.{column}|@.{column},~.{column}"},
    {"limit",
     " LIMIT {count}| LIMIT {count}| LIMIT {count} OFFSET {count}| LIMIT {int}|"
     " LIMIT {int} OFFSET {int}| OFFSET {count}|"},
    {"index",
     "(a)|(a)|(b)|(a, b)|(a DESC, b)|(b, a DESC)|(b NULLS FIRST, a)|(b, a, id)|(a, id DESC)|(s, a)|"
     "(n)|(f)|(f, a)|(d)|(ts)|(tz)|(tz DESC, id DESC)|(a) INCLUDE (b)|((a + b))|(b) WHERE a > 1|"
     "(a) WHERE b <= 2 AND f|(id) WHERE s <> 'a'|(b) WHERE a IS NOT NULL|(a) WHERE n >= 0"},
};

constexpr std::string_view kRandomViews[] = {
    "grouped AS SELECT max(id) AS id, a, sum(b)::int AS b, {other aggregates} FROM t0 GROUP BY a",
    "numbered AS SELECT (row_number() OVER (PARTITION BY a ORDER BY id))::int AS id, a, b, "
    "{others} "
    "FROM t1",
    "both_tables AS SELECT * FROM t0 UNION ALL SELECT * FROM t3",
    // Its owner is exempt from the policy.
    "guarded WITH (security_barrier) AS SELECT * FROM t2 WHERE a IS DISTINCT FROM -1",
};

std::string as_literal(std::string_view constant) {
  const std::string_view type = constant.substr(0, constant.find(':'));
  const std::string_view value = constant.substr(type.size() + 1);
  if (value == "NULL") return fmt::format("NULL::{}", type);
  return type == "int" || type == "bool" ? std::string(value) : fmt::format("{} '{}'", type, value);
}

}  // namespace

std::string QueryText::with_literals() const {
  std::string out;
  bool constant = true;
  for (const std::string_view piece : pieces_of(marked_, kConstantMark))
    out += (constant = !constant) ? as_literal(piece) : std::string(piece);
  return out;
}

std::pair<std::string, std::string> QueryText::prepared(std::string_view name) const {
  std::vector<std::string_view> constants;
  std::string body, types, values;
  bool constant = true;
  for (const std::string_view piece : pieces_of(marked_, kConstantMark)) {
    if (!(constant = !constant)) {
      body += piece;
      continue;
    }
    const auto at = static_cast<size_t>(std::ranges::find(constants, piece) - constants.begin());
    body += fmt::format("${}", at + 1);
    if (at < constants.size()) continue;
    constants.push_back(piece);
    types += fmt::format("{}{}", at == 0 ? "(" : ", ", piece.substr(0, piece.find(':')));
    values += (at == 0 ? "(" : ", ") + as_literal(piece);
  }
  const std::string_view close = constants.empty() ? "" : ")";
  return {fmt::format("PREPARE {} {}{} AS {}", name, types, close, body),
          fmt::format("EXECUTE {} {}{}", name, values, close)};
}

std::string RandomQueries::pick(std::string_view alternatives) {
  const std::vector<std::string_view> all = pieces_of(alternatives, '|');
  return std::string(all[random_.below(all.size())]);
}

std::string RandomQueries::expand_name(std::string_view name) {
  if (const auto values = kValuesOfType.find(name); values != kValuesOfType.end())
    return fmt::format("{0}{1}:{2}{0}", kConstantMark, name,
                       random_.chance(0.04) ? "NULL" : pick(values->second));
  if (name == "filter") {
    const std::vector<std::string> around = std::exchange(scope_, {"v"});
    std::string out = expand(pick("| WHERE {condition}"));
    scope_ = around;
    return out;
  }
  const auto last = kQueryGrammar.find("last " + std::string(name));
  if (last == kQueryGrammar.end()) return expand(pick(kQueryGrammar.at(name)));
  ++depth_;
  std::string out = expand(pick(depth_ >= kNestingMax ? last->second : kQueryGrammar.at(name)));
  --depth_;
  return out;
}

std::string RandomQueries::expand(std::string_view pattern) {
  const auto relation = [this] {
    return scope_.empty() ? "" : scope_[random_.below(scope_.size())];
  };
  const std::string first = relation();
  const std::string second = relation();
  std::string out, integer;
  for (size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] == '{') {
      const size_t end = pattern.find('}', at);
      out += expand_name(pattern.substr(at + 1, end - at - 1));
      at = end;
    } else if (pattern[at] == '?') {
      if (integer.empty()) integer = expand_name("int");
      out += integer;
    } else if (pattern[at] == '@' || pattern[at] == '~') {
      out += pattern[at] == '@' ? first : second;
    } else {
      out += pattern[at];
    }
  }
  return out;
}

// --- the schema ---

// In t2, rows with a = -1 are hidden. A condition that meets one divides by zero.
std::string RandomQueries::rows(int table, int64_t count) {
  std::string out;
  for (int64_t id = 0; id < count; ++id) {
    out += fmt::format("{}({}", id > 0 ? ", " : "", id);
    int column = 0;
    for (const std::string_view type :
         pieces_of("int|int|text|numeric|bool|date|timestamp|timestamptz", '|')) {
      const bool not_null = (table == 1 && column == 0) || (table == 3 && column == 1);
      if (table == 2 && column == 0 && random_.chance(0.2))
        out += ", -1";
      else if (!not_null && random_.chance(0.15))
        out += ", NULL";
      else
        out += ", '" + pick(kValuesOfType.at(type)) + "'";
      ++column;
    }
    out += ")";
  }
  return out;
}

std::vector<std::string> RandomQueries::schema() {
  constexpr std::string_view kOthers =
      "s text, n numeric, f bool, d date, ts timestamp, tz timestamptz";
  const bool partitioned = random_.chance(0.4);
  const std::string partition_key = pick("d|ts|tz");
  std::vector<std::string> out = {
      "CREATE ROLE reader; CREATE SCHEMA keyed; CREATE SCHEMA plain; SET search_path = keyed",
      fmt::format("SET TimeZone = '{}'", kTimeZone),
      fmt::format("CREATE TABLE t0 (id int PRIMARY KEY, a int, b int, {})", kOthers),
      fmt::format("CREATE TABLE t1 (id int, a int NOT NULL, b int, {}) {}", kOthers,
                  partitioned ? "PARTITION BY RANGE (" + partition_key + ")" : ""),
      fmt::format("CREATE TABLE t2 (id int PRIMARY KEY, a int, b int, {})", kOthers),
      fmt::format("CREATE TABLE t3 (id int, a int, b int, {}, PRIMARY KEY (b, id), UNIQUE (a, id))",
                  kOthers)};
  if (partitioned)
    out.emplace_back(
        "CREATE TABLE early PARTITION OF t1 FOR VALUES FROM (MINVALUE) TO ('2021-03-14 03:00');"
        "CREATE TABLE late PARTITION OF t1 FOR VALUES FROM ('2021-03-14 03:00') TO "
        "('2021-11-07 01:30'); CREATE TABLE rest PARTITION OF t1 DEFAULT");
  for (int t = 0; t < 4; ++t) {
    for (int i = 0; i < 9; ++i)
      out.push_back(fmt::format("CREATE INDEX ON t{} {}", t, expand("{index}")));
    const std::string values = rows(t, random_.between(1, 24));
    out.push_back(fmt::format(
        "CREATE TABLE plain.t{0} (id int, a int, b int, {1}); INSERT INTO plain.t{0} VALUES {2};"
        "INSERT INTO t{0} VALUES {2}",
        t, kOthers, values));
  }
  const std::string policy = pick(
      "a IS DISTINCT FROM -1|a >= 0|a >= 0 AND b IN (SELECT b FROM t0)|"
      "EXISTS (SELECT FROM t0 WHERE t0.a = t2.a)|a IN (SELECT a FROM t0 WHERE id IN (0, 1, 2))|"
      "EXISTS (SELECT FROM t0 WHERE t0.a = t2.a AND t0.id IN (0, 1, 2))");
  for (const std::string_view schema : {"plain", "keyed"}) {
    out.push_back(fmt::format("SET search_path = {}", schema));
    out.emplace_back(
        "CREATE FUNCTION rows_with(x int) RETURNS SETOF t0 STABLE LANGUAGE sql "
        "AS 'SELECT * FROM t0 WHERE a <= x';"
        "CREATE FUNCTION at_most(x int, y int) RETURNS bool IMMUTABLE STRICT LANGUAGE sql "
        "AS 'SELECT x <= coalesce(y, 9)'");
    for (const std::string_view view : kRandomViews) out.push_back("CREATE VIEW " + expand(view));
    out.push_back(fmt::format(
        "ALTER TABLE t2 ENABLE ROW LEVEL SECURITY; CREATE POLICY shown ON t2 USING ({1});"
        "GRANT USAGE ON SCHEMA {0} TO reader; GRANT SELECT ON ALL TABLES IN SCHEMA {0} TO reader",
        schema, policy));
  }
  return out;
}

// --- queries ---

std::string RandomQueries::from_clause() {
  const auto item = [this] {
    std::string source = expand("{source}");
    scope_.push_back(fmt::format("r{}", ++names_));
    return source + " " + scope_.back();
  };
  std::string out = " FROM " + item();
  for (int64_t joins = random_.between(-2, 2); joins > 0; --joins) {
    const std::string earlier = scope_[random_.below(scope_.size())];
    const std::string join = expand("{join}");
    out += " " + join + " " + item();
    if (join != "FULL JOIN" && random_.chance(0.15))
      out += expand(" ON " + scope_.back() +
                    ".{number} = (SELECT max(q.id) FROM {table} q WHERE q.a = " + earlier + ".b)");
    else
      out += expand(" ON " + scope_.back() + ".{number} = " + earlier + ".{number}");
    if (join != "FULL JOIN" && random_.chance(0.3)) out += expand(" AND {condition}");
  }
  return out;
}

std::string RandomQueries::start() {
  scope_.clear();
  names_ = 0;
  if (random_.chance(0.6)) return from_clause();
  // One table, so that its indexes decide.
  scope_.emplace_back("r0");
  return expand(" FROM {table} r0");
}

std::string RandomQueries::select_list(std::vector<std::string>* columns) {
  for (const std::string& column : std::vector<std::string>(std::exchange(*columns, {})))
    if (std::ranges::count(*columns, column) == 0) columns->push_back(column);
  std::string out;
  for (const std::string& column : *columns) out += (out.empty() ? "" : ", ") + column;
  return out;
}

// Orders by all columns, or else by the first one with its ties.
RandomQueries::Query RandomQueries::with_order(std::string select, size_t columns) {
  std::string direction = expand("{direction}");
  select += " ORDER BY 1" + direction;
  if (random_.chance(0.15))
    return {QueryText(select + expand(" FETCH FIRST {count} ROWS WITH TIES")), false};
  for (size_t i = 2; i <= columns; ++i) {
    if (random_.chance(0.25)) direction = expand("{direction}");
    select += fmt::format(", {}{}", i, direction);
  }
  return {QueryText(select + expand("{limit}")), true};
}

RandomQueries::Query RandomQueries::ordered_query(const std::string& from_where) {
  const std::string keys = expand("{keys}");
  std::vector<std::string> columns;
  for (const std::string_view key : pieces_of(keys, ',')) columns.emplace_back(key);
  if (random_.chance(0.3)) columns.push_back(expand("@.{column}"));
  std::string select = pick("SELECT |SELECT |SELECT |SELECT DISTINCT ");
  if (select == "SELECT " && random_.chance(0.2)) {
    // Rows that are equal in all of ORDER BY have the same value of the sub-query.
    const std::string key = columns[0].substr(0, 3) + "a";
    columns.push_back(key);
    select += select_list(&columns);
    select += expand(", (SELECT count(*) FROM {table} q WHERE q.{number} = " + key + ")");
    return with_order(select + from_where, columns.size());
  }
  select += select_list(&columns);
  return with_order(select + from_where, columns.size());
}

RandomQueries::Query RandomQueries::grouped_query(const std::string& from_where) {
  const std::string keys = expand("{keys}");
  std::vector<std::string> columns;
  for (const std::string_view key : pieces_of(keys, ',')) columns.emplace_back(key);
  const std::string list = select_list(&columns);
  std::string select = "SELECT " + list + expand(", {aggregate}, {aggregate}") + from_where;
  select += " GROUP BY " + list;
  if (random_.chance(0.2)) select += expand(" HAVING count(*) {op} {int}");
  return with_order(select, columns.size());
}

RandomQueries::Query RandomQueries::windowed_query(const std::string& from_where) {
  const std::string keys = expand("{keys}");
  std::vector<std::string> columns;
  for (const std::string_view key : pieces_of(keys, ',')) columns.emplace_back(key);
  std::string select = "SELECT " + select_list(&columns);
  const auto calls = static_cast<size_t>(random_.between(1, 2));
  for (size_t i = 0; i < calls; ++i) {
    const std::string partition = random_.chance(0.3) ? "PARTITION BY " + columns[0] : "";
    select += expand(", {window call} OVER (" + partition + " ORDER BY " +
                     (partition.empty() ? keys : columns.back()) + "{direction}{frame})");
  }
  return with_order(select + from_where, columns.size() + calls);
}

RandomQueries::Query RandomQueries::query() {
  std::string from_where = start();
  if (random_.chance(0.75)) from_where += expand(" WHERE {condition}");
  switch (random_.below(11)) {
    case 10:
      return windowed_query(from_where);
    case 0:
      return {QueryText(expand("SELECT {aggregate}, {extreme}") + from_where)};
    case 1:
      return {QueryText(expand(pick("SELECT {extreme}|SELECT {extreme}, {extreme}")) + from_where +
                        expand(pick("|| HAVING max(@.a) {op} {int}")))};
    case 2:
    case 3:
      return grouped_query(from_where);
    case 4:
    case 5:
    case 6:
      return ordered_query(from_where);
    default:
      return {QueryText(expand("SELECT @.id, @.{column}, ~.{column}") + from_where)};
  }
}

RandomQueries::Pair RandomQueries::partitioned() {
  const std::string from = start();
  // Each part is `before` and a condition. `around` takes the union of the parts.
  std::string before, condition, around = "{}";
  switch (random_.below(4)) {
    case 0:
      before = expand("SELECT min(@.{ordered column}) AS x, max(~.a) AS y, count(*) AS z") + from;
      before += " WHERE ";
      around = "SELECT min(x), max(y), sum(z) FROM ({}) parts";
      break;
    case 1:
      before =
          fmt::format("SELECT {0}.a, {0}.b, count(*){1} GROUP BY 1, 2 HAVING ", scope_[0], from);
      condition = expand(fmt::format(
          fmt::runtime(pick("{0}.a {1}|count(*) {1}|{0}.b {1} AND max({0}.id) {1}|({0}.a {1} OR "
                            "{0}.b {1})")),
          scope_[0], "{op} {int}"));
      break;
    default:
      before = expand("SELECT @.id, @.{column}, ~.{column}") + from + " WHERE ";
  }
  if (condition.empty()) condition = expand("{condition}");
  const auto whole = [&](const std::string& parts) {
    return QueryText(fmt::format(fmt::runtime(around), parts));
  };
  return {whole(before + "true"),
          whole(fmt::format("{0}{1} UNION ALL {0}NOT ({1}) UNION ALL {0}({1}) IS NULL", before,
                            condition))};
}

RandomQueries::Pair RandomQueries::unoptimized() {
  const std::string from = start();
  const std::string condition = expand("{condition}");
  return {QueryText(fmt::format("SELECT coalesce(sum((({}) IS TRUE)::int), 0){}", condition, from)),
          QueryText(fmt::format("SELECT count(*){} WHERE {}", from, condition))};
}

}  // namespace quorate::sql
