// The entries of FROM and their columns. The text finds them by the names that they had when it
// was written. They are shown with today's, made unique.
#pragma once

#include <list>
#include <set>

#include "sql/analyze/normal/layout.h"
#include "values/types/user_type.h"

struct PgQuery__CommonTableExpr;
struct PgQuery__WindowDef;

namespace quorate::sql::normal {

struct Level;
struct Source;

struct Column {
  std::string written;  // empty: newer than the text
  std::string own;      // what it is called without a list of aliases
  Type type;
  std::shared_ptr<const RowFields> fields = {};
  bool aliased = false;
  Source* source = nullptr;
  // Of a join: where it comes from, and the one of them that has its value, if any.
  Column *left = nullptr, *right = nullptr, *same = nullptr;
  std::string shown = {};
  std::string mark = {};  // Layout::later() of that name

  bool merged() const { return left != nullptr && right != nullptr; }
};

struct Source {
  enum class Kind : uint8_t { kTable, kSubquery, kCte, kFunction, kJoin } kind = Kind::kTable;
  std::string written, schema;
  std::string own;  // what it is called without an alias
  bool aliased = false;
  Type row{oid::kRecord};
  std::vector<Column> columns;
  Level* level = nullptr;
  Source* join = nullptr;  // that it is a side of
  std::string shown;
  std::string mark;  // Layout::later() of that name
  bool lists_columns = false;

  bool is_unnamed_join() const { return kind == Kind::kJoin && !aliased; }
  Column* find(const std::string& written_name);
  std::string column_list() const;
  // What follows it in FROM.
  std::string alias_clause() const;
};

// A source, as references see it.
struct Visible {
  Source* source;
  std::string name;
  bool columns = true;       // without that name
  bool only_merged = false;  // USING (...) AS name
};

struct WithQuery {
  const PgQuery__CommonTableExpr* definition = nullptr;
  bool begun = false;
  std::vector<Column> columns = {};
};

struct NamedWindow {
  const PgQuery__WindowDef* definition;
  std::string text;
};

// One query.
struct Level {
  Level* parent = nullptr;
  std::list<Source> sources;  // a join comes after its sides
  std::vector<Visible> visible;
  size_t first_visible = 0;
  size_t references = 0;  // to its columns, so far
  bool qualifies = true;  // its own references to them
  bool combines = false;  // it is a set operation
  std::list<WithQuery> with;
  Texts with_texts;
  std::vector<NamedWindow> windows;
  std::set<std::string> shown_names;

  // Sets all `shown`. The levels around it come first.
  void choose_names();
};

}  // namespace quorate::sql::normal
