extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>
#include <set>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/view_calls.h"
#include "sql/analyze/view_members.h"
#include "sql/analyze/view_text.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/stored_names.h"
#include "sql/parse/spans.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

std::string identifier_list(const std::vector<std::string>& names) {
  std::string out;
  for (const std::string& n : names) out += (out.empty() ? "" : ", ") + quoted_identifier(n);
  return out;
}

// Edits the stored text token by token.
class ViewPrinter {
 public:
  ViewPrinter(std::string sql, const ViewDefinition& names, const CatalogSnapshot& catalog,
              const RelationNamer& name_of, const CatalogNames& objects)
      : sql_(std::move(sql)),
        view_(names),
        catalog_(catalog),
        name_of_(name_of),
        objects_(objects),
        tokens_(scan_tokens(sql_)),
        stars_(view_.stars) {
    for (size_t i = 0; i < tokens_.size(); ++i) words_.push_back(written(i));
    Result<std::vector<ParsedStatement>> parsed = parse(sql_);
    CHECK(parsed.ok());
    parsed_ = std::move(*parsed);
    for (const ParsedStatement& s : parsed_)
      visit_messages(&s.node()->base, [this](const ProtobufCMessage* m) { collect(m); });
    for (const PgQuery__RangeVar* v : relations_) edit_relation(*v);
    for (const auto& [location, constant] : view_.constants) edit_constant(location, constant);
    for (const PgQuery__RangeFunction* f : functions_) keep_names(*f);
    for (const ParsedStatement& s : parsed_)
      visit_messages(&s.node()->base, [this](const ProtobufCMessage* m) { keep_call(m); });
  }

  std::string print(const TableDescriptor& table) {
    keep_output_names();
    std::vector<std::string> names;
    for (const ColumnDescriptor& c : table.columns) names.push_back(c.name);
    if (names == view_.output_names || name_outputs(*parsed_[0].node()->select_stmt, table))
      return joined();
    return "SELECT * FROM (" + joined() + ") " + quoted_identifier(table.name) + "(" +
           identifier_list(names) + ")";
  }

  std::string print(const RoutineDescriptor& routine) {
    edit_target_columns(routine.bound->target_columns);
    for (int32_t location : routine.bound->parameters) edit_parameter(location, routine);
    const bool returns = routine.form == RoutineDescriptor::Form::kReturn;
    if (returns)
      std::erase(unnamed_outputs_, parsed_[0].node()->select_stmt->target_list[0]->res_target);
    keep_output_names();
    return joined().substr(returns ? std::string_view("SELECT ").size() : 0);
  }

 private:
  std::string joined() {
    for (const auto& [location, columns] : stars_) {
      std::string list;
      for (const std::string& c : columns) list += (list.empty() ? "" : ", ") + c;
      replace(token_at(location), name_end(token_at(location)), list);
    }
    std::string out;
    for (size_t i = 0; i < tokens_.size(); ++i) {
      if (i > 0 && !words_[i].empty())
        out += sql_.substr(tokens_[i - 1].end, tokens_[i].start - tokens_[i - 1].end);
      out += calls_.around(i, words_[i]);
      if (!aliases_.contains(i)) continue;
      out += aliases_[i];
      if (kind(i + 1) >= PG_QUERY__TOKEN__IDENT && tokens_[i].end == tokens_[i + 1].start)
        out += ' ';
    }
    return out;
  }

  std::string written(size_t token) const {
    return sql_.substr(tokens_[token].start, tokens_[token].end - tokens_[token].start);
  }

  const PgQuery__ColumnRef* reference_at(int32_t location) const {
    const auto at = std::ranges::find(references_, location, &PgQuery__ColumnRef::location);
    return at != references_.end() ? *at : nullptr;
  }

  int kind(size_t token) const { return token < tokens_.size() ? tokens_[token].kind : 0; }

  size_t token_at(int32_t location) const { return token_at_location(tokens_, location); }

  // The token after a dotted name.
  size_t name_end(size_t token) const {
    while (kind(token + 1) == '.') token += 2;
    return token + 1;
  }

  void replace(size_t begin, size_t end, std::string text) {
    CHECK(begin < end && end <= words_.size());
    for (size_t i = begin; i < end; ++i) words_[i].clear();
    // SELECT*FROM needs no blanks; what replaces the * does.
    if (begin > 0 && kind(begin - 1) != '(' && tokens_[begin - 1].end == tokens_[begin].start)
      text.insert(text.begin(), ' ');
    if (kind(end) >= PG_QUERY__TOKEN__IDENT && tokens_[end - 1].end == tokens_[end].start)
      text += ' ';
    words_[begin] = std::move(text);
  }

  void collect(const ProtobufCMessage* m) {
    if (m->descriptor == &pg_query__range_var__descriptor)
      relations_.push_back(reinterpret_cast<const PgQuery__RangeVar*>(m));
    else if (m->descriptor == &pg_query__column_ref__descriptor)
      references_.push_back(reinterpret_cast<const PgQuery__ColumnRef*>(m));
    else if (m->descriptor == &pg_query__range_function__descriptor)
      functions_.push_back(reinterpret_cast<const PgQuery__RangeFunction*>(m));
    else if (m->descriptor == &pg_query__string__descriptor)
      identifiers_.insert(reinterpret_cast<const PgQuery__String*>(m)->sval);
    else if (m->descriptor == &pg_query__common_table_expr__descriptor)
      ctes_.insert(reinterpret_cast<const PgQuery__CommonTableExpr*>(m)->ctename);
    else if (m->descriptor == &pg_query__join_expr__descriptor)
      natural_ |= reinterpret_cast<const PgQuery__JoinExpr*>(m)->is_natural != 0;
    else if (m->descriptor == &pg_query__res_target__descriptor)
      collect_output(*reinterpret_cast<const PgQuery__ResTarget*>(m));
    else if (m->descriptor == &pg_query__insert_stmt__descriptor)
      targets_.insert(reinterpret_cast<const PgQuery__InsertStmt*>(m)->relation->location);
    else if (m->descriptor == &pg_query__update_stmt__descriptor)
      targets_.insert(reinterpret_cast<const PgQuery__UpdateStmt*>(m)->relation->location);
    else if (m->descriptor == &pg_query__delete_stmt__descriptor)
      targets_.insert(reinterpret_cast<const PgQuery__DeleteStmt*>(m)->relation->location);
    else if (m->descriptor == &pg_query__merge_stmt__descriptor)
      targets_.insert(reinterpret_cast<const PgQuery__MergeStmt*>(m)->relation->location);
  }

  void collect_output(const PgQuery__ResTarget& r) {
    if (text_of(r.name).empty() && r.val != nullptr && r.location >= 0 && !is_star(*r.val))
      unnamed_outputs_.push_back(&r);
    else if (r.val != nullptr && is_star(*r.val))
      output_stars_.insert(r.location);
  }

  void edit_constant(int32_t location, const ViewConstant& constant) {
    if (location < 0) return;  // it stands for no token
    const size_t at = token_at(location);
    if (const RoutinePtr r = routine_at(location)) {
      // This form stays, since it has a precedence of its own.
      if (r->is_operator() && kind(at) == PG_QUERY__TOKEN__OPERATOR)
        return replace(at + 2, closing_parenthesis(tokens_, at + 1),
                       quoted_identifier(catalog_.schema(r->parent)->name) + "." + r->name);
      if (!r->is_operator()) note_name(at, r->name);
      words_[at] = with_type_names(constant.text + "(");
      if (reference_at(location) != nullptr)  // t.f
        words_[at] += written(at) + ")";
      else
        words_[at].pop_back();
      for (size_t i = at + 1; i < name_end(at); ++i) words_[i].clear();
      return;
    }
    if (is_user_type(constant.type) || is_extension_type(constant.type)) {
      if (constant.text.empty() && is_user_type(constant.type))
        note_name(at, name_of_type(catalog_, constant.type).name);
      words_[at] = constant.text.empty() ? format_type(constant.type)
                                         : shown_literal(constant.type, constant.text, &objects_);
      for (size_t i = at + 1; i < name_end(at); ++i) words_[i].clear();
      return;
    }
    if (constant.type == oid::kOid) return edit_constraint(at + 2, constant.text);
    if (constant.type == kExtensionCall) return;  // see keep_call()
    if (kind(at) != PG_QUERY__TOKEN__SCONST && kind(at) != PG_QUERY__TOKEN__USCONST) return;
    words_[at] = shown_literal(constant.type, constant.text, &objects_);
  }

  void note_name(size_t token, const std::string& now) {
    const size_t last = name_end(token) - 1;
    if (written(last) != now && !is_name(last, now)) renamed_.insert(token);
  }

  // ON CONFLICT ON CONSTRAINT
  void edit_constraint(size_t token, const std::string& number) {
    const auto oid = static_cast<Oid>(std::strtoul(number.c_str(), nullptr, 10));
    if (const TablePtr t = catalog_.table_of_part(oid))
      for (const IndexDescriptor& index : t->indexes)
        if (index.oid == oid) words_[token] = quoted_identifier(index.name);
  }

  void edit_target_columns(const std::vector<TargetColumnName>& columns) {
    for (const TargetColumnName& c : columns) {
      const std::string now = quoted_identifier(catalog_.table(c.table)->column(c.column)->name),
                        before = quoted_identifier(c.name),
                        table = quoted_identifier(c.qualifier) + ".";
      if (now == before) continue;
      const size_t at = token_at(c.location);
      renamed_.insert(at);
      const PgQuery__ColumnRef* r = reference_at(c.location);
      const std::string reference =
          table + now + (output_stars_.contains(c.location) ? " AS " + before : "");
      if (view_.stars.contains(c.location)) {
        const std::vector<std::string>& list = view_.stars.at(c.location);
        for (size_t i = 0; i < list.size(); ++i)
          if (list[i] == table + before) stars_[c.location][i] = reference;
      } else if (!c.qualifier.empty()) {
        if (r != nullptr && string_of(r->fields[r->n_fields - 1]) == c.name)
          replace(at, name_end(at), reference);
      } else if (kind(at) == '(') {
        edit_conflict_list(at, c.name, now);
      } else {
        words_[at] = now;
      }
    }
  }

  // The grammar knows the quotes, the escapes and how long a name may be.
  bool is_name(size_t token, const std::string& name) const {
    const auto parsed = parse("SELECT 1 AS " + written(token));
    return parsed.ok() &&
           text_of(parsed->front().node()->select_stmt->target_list[0]->res_target->name) == name;
  }

  void edit_conflict_list(size_t open, const std::string& before, const std::string& now) {
    for (size_t i = open + 1, depth = 1; depth > 0; ++i) {
      if (depth == 1 && (kind(i - 1) == '(' || kind(i - 1) == ',') && kind(i + 1) != '(' &&
          is_name(i, before))
        words_[i] = now;
      if (kind(i) == '(') ++depth;
      if (kind(i) == ')') --depth;
    }
  }

  // By its number, if the routine's name or a column of a written table no longer lets it be found.
  void edit_parameter(int32_t location, const RoutineDescriptor& routine) {
    const PgQuery__ColumnRef& r = *reference_at(location);
    const auto number = [&](size_t part) {
      size_t n = 0;
      for (const RoutineParameter& p : routine.parameters) {
        n += p.is_input();
        if (p.is_input() && part < r.n_fields && p.name == string_of(r.fields[part]) &&
            (part + 1 == r.n_fields || is_row_type(p.type)))
          return n;
      }
      return size_t{0};
    };
    const size_t part = number(0) != 0 ? 0 : 1, at = token_at(location);
    bool lost = part == 1 && routine.name != routine.bound->routine;
    for (int32_t target : targets_) {
      const ViewSource& source = view_.sources.at(target);
      const std::string name = string_of(r.fields[0]);
      lost |= r.n_fields == 1 && std::ranges::count(source.columns, name) == 0 &&
              catalog_.table(source.oid)->column(std::string_view(name)) != nullptr;
    }
    if (!lost) return;
    renamed_.insert(at);
    replace(at, at + 2 * part + 1, fmt::format("${}", number(part)));
  }

  // The names that the query needs for the table's present columns; none if it has them already.
  std::vector<std::string> column_aliases(const TableDescriptor& t, const ViewSource& source,
                                          const PgQuery__Alias* alias) {
    std::vector<std::string> out;
    size_t given = 0;
    bool needed = false;
    for (size_t i = 0; i < t.columns.size(); ++i) {
      const ColumnDescriptor& c = t.columns[i];
      std::string name = i < source.columns.size() ? source.columns[i] : "";
      if (!name.empty() && alias != nullptr && given < alias->n_colnames)
        name = string_of(alias->colnames[given++]);
      if (c.dropped) continue;
      if (name.empty()) {
        // A newer column must not capture a name or join a natural join.
        name = c.name;
        for (bool taken = natural_; taken || identifiers_.contains(name) ||
                                    std::find(out.begin(), out.end(), name) != out.end();
             taken = false)
          name = "unused_" + std::to_string(++unused_);
      }
      needed |= name != c.name;
      out.push_back(std::move(name));
    }
    if (!needed) out.clear();
    return out;
  }

  void edit_relation(const PgQuery__RangeVar& v) {
    const auto found = view_.sources.find(v.location);
    if (found == view_.sources.end()) return;
    const ViewSource& source = found->second;
    const TablePtr t = catalog_.table(source.oid);
    size_t begin = token_at(v.location), end = name_end(begin);
    std::string text = name_of_(source.oid, ctes_.contains(t ? t->name : v.relname));
    const SequencePtr sequence = catalog_.sequence(source.oid);
    if (sequence && sequence->name != v.relname && v.alias == nullptr &&
        kind(begin - 1) != PG_QUERY__TOKEN__TABLE)
      text += " " + quoted_identifier(v.relname);
    if (!t) return replace(begin, end, text);
    if (targets_.contains(v.location)) {
      const bool renamed = v.alias == nullptr && t->name != v.relname;
      replace(begin, end, renamed ? text + " AS " + quoted_identifier(v.relname) : text);
      return edit_references(v, source, *t, renamed);
    }
    if (kind(begin - 1) == '(' && kind(begin - 2) == PG_QUERY__TOKEN__ONLY) --begin, ++end;
    if (kind(begin - 1) == PG_QUERY__TOKEN__ONLY) --begin;
    if (!v.inh) text = "ONLY " + text;
    if (kind(end) == '*') ++end;
    if (v.alias != nullptr) {
      end += kind(end) == PG_QUERY__TOKEN__AS ? 2 : 1;
      if (v.alias->n_colnames > 0) end += 2 * v.alias->n_colnames + 1;
    }
    const std::vector<std::string> columns = column_aliases(*t, source, v.alias);
    const bool aliased = v.alias != nullptr || !columns.empty() || t->name != v.relname;
    if (aliased)
      text += " " + quoted_identifier(v.alias != nullptr ? v.alias->aliasname : v.relname);
    if (!columns.empty()) text += "(" + identifier_list(columns) + ")";
    if (kind(begin - 1) == PG_QUERY__TOKEN__TABLE) {
      std::vector<std::string> all = source.columns;
      std::erase(all, "");
      text = "SELECT " + identifier_list(all) + " FROM " + text;
      --begin;
    }
    replace(begin, end, text);
    edit_references(v, source, *t, aliased);
  }

  // Those of the form schema.table.column.
  void edit_references(const PgQuery__RangeVar& v, const ViewSource& source,
                       const TableDescriptor& t, bool aliased) {
    if (v.alias != nullptr) return;
    const std::string schema =
        aliased ? "" : quoted_identifier(catalog_.schema(t.schema)->name) + ".";
    for (const PgQuery__ColumnRef* r : references_) {
      const size_t n = r->n_fields;
      if (n < 3 || string_of(r->fields[n - 2]) != v.relname ||
          string_of(r->fields[n - 3]) != source.schema)
        continue;
      const size_t at = token_at(r->location);
      replace(at, name_end(at) - 2, schema + quoted_identifier(v.relname));
    }
  }

  RoutinePtr routine_at(int32_t location) const {
    const auto bound = view_.constants.find(location);
    if (bound == view_.constants.end() || bound->second.type != oid::kRegproc) return nullptr;
    return find_routine(catalog_, stored_routine(bound->second.text));
  }

  void keep_call(const ProtobufCMessage* m) {
    if (m->descriptor == &pg_query__func_call__descriptor) {
      const auto& f = *reinterpret_cast<const PgQuery__FuncCall*>(m);
      if (const RoutinePtr r = routine_at(f.location)) calls_.add(f, *r);
    } else if (m->descriptor == &pg_query__a__expr__descriptor) {
      const auto& e = *reinterpret_cast<const PgQuery__AExpr*>(m);
      if (const RoutinePtr r = routine_at(e.location))
        calls_.add(e, *r, words_[token_at(e.location)].starts_with("OPERATOR("));
    }
    qualify_member({sql_, tokens_, view_, words_, calls_}, *m);
  }

  bool has_renamed(size_t begin, size_t end) const {
    return renamed_.lower_bound(begin) != renamed_.lower_bound(end);
  }

  // An output without an alias may have its name from something that has been renamed.
  void keep_output_names() {
    if (renamed_.empty()) return;
    for (const PgQuery__ResTarget* r : unnamed_outputs_) {
      const size_t begin = token_at(r->location), end = output_end(tokens_, begin);
      const std::string name = figure_column_name(r->val);
      if (name != "?column?" && has_renamed(begin, end))
        aliases_[end - 1] = " AS " + quoted_identifier(name);
    }
  }

  // So may a function in FROM, and its columns.
  void keep_names(const PgQuery__RangeFunction& f) {
    const Node* first = f.functions[0]->list->items[0];
    if (renamed_.empty() || (f.n_functions == 1 && f.alias != nullptr)) return;
    size_t begin = token_at(first_location(first)), open = begin;
    if (f.is_rowsfrom)
      --open;
    else
      open = name_end(begin);
    if (kind(open) != '(') return;
    size_t last = closing_parenthesis(tokens_, open);
    if (!has_renamed(begin, last)) return;
    if (f.ordinality) last += 2;
    if (kind(last + 1) == PG_QUERY__TOKEN__AS) ++last;
    if (f.alias != nullptr)
      ++last;
    else
      aliases_[last] = " " + quoted_identifier(figure_column_name(first));
    const auto columns = view_.constants.find(rows_from_key(f));
    if (f.n_functions == 1 || columns == view_.constants.end()) return;
    if (f.alias != nullptr && f.alias->n_colnames > 0)
      replace(last + 2, closing_parenthesis(tokens_, last + 1), columns->second.text);
    else
      aliases_[last] += "(" + columns->second.text + ")";
  }

  // Gives the select list the view's column names. False if other clauses may need the old ones.
  bool name_outputs(const PgQuery__SelectStmt& s, const TableDescriptor& table) {
    if (s.n_from_clause == 0 || s.n_sort_clause + s.n_group_clause + s.n_distinct_clause > 0)
      return false;
    size_t column = 0;
    for (size_t i = 0; i < s.n_target_list; ++i) {
      const PgQuery__ResTarget& r = *s.target_list[i]->res_target;
      const auto star = stars_.find(r.location);
      if (star != stars_.end()) {
        for (std::string& reference : star->second) reference += output_alias(table, column++);
        continue;
      }
      if (is_star(*r.val)) return false;
      const std::string alias = output_alias(table, column++);
      if (alias.empty()) continue;
      size_t last = output_end(tokens_, token_at(r.location)) - 1;
      if (r.name[0] != '\0') {
        words_[last--].clear();
        if (kind(last) == PG_QUERY__TOKEN__AS) words_[last--].clear();
      }
      aliases_[last] = alias;
    }
    return true;
  }

  std::string output_alias(const TableDescriptor& table, size_t column) const {
    const std::string& name = table.columns[column].name;
    return name == view_.output_names[column] ? "" : " AS " + quoted_identifier(name);
  }

  const std::string sql_;
  const ViewDefinition& view_;
  const CatalogSnapshot& catalog_;
  const RelationNamer& name_of_;
  const CatalogNames& objects_;
  const std::vector<ScannedToken> tokens_;
  std::map<int32_t, std::vector<std::string>> stars_;
  std::vector<std::string> words_;         // what is printed for each token
  std::map<size_t, std::string> aliases_;  // and after it
  CallBrackets calls_{sql_, tokens_, view_, catalog_};
  std::set<size_t> renamed_;  // the tokens that are printed with another name
  std::vector<ParsedStatement> parsed_;
  std::vector<const PgQuery__RangeVar*> relations_;
  std::vector<const PgQuery__RangeFunction*> functions_;
  std::vector<const PgQuery__ResTarget*> unnamed_outputs_;
  std::set<int32_t> output_stars_;  // by location
  std::set<int32_t> targets_;       // the locations of the relations that are written
  std::vector<const PgQuery__ColumnRef*> references_;
  std::set<std::string> identifiers_, ctes_;
  bool natural_ = false;
  int unused_ = 0;
};

}  // namespace

int32_t rows_from_key(const PgQuery__RangeFunction& f) {
  // The byte before the first function begins no expression, so fields_in_view() does not use it.
  return -1 - first_location(f.functions[0]);
}

std::string view_query_text(const ParsedStatement& create_view) {
  const bool materialized = create_view.node()->node_case != PG_QUERY__NODE__NODE_VIEW_STMT;
  const std::string_view sql = create_view.text();
  const std::vector<ScannedToken> tokens = scan_tokens(sql);
  size_t first = 1, last = tokens.size() - 1;
  while (tokens.at(first).kind != PG_QUERY__TOKEN__VIEW) ++first;
  const bool recursive = tokens[first - 1].kind == PG_QUERY__TOKEN__RECURSIVE;
  for (int depth = 0;
       depth > 0 || tokens.at(first).kind != PG_QUERY__TOKEN__AS || tokens[first - 1].kind == '.';
       ++first)
    depth += (tokens.at(first).kind == '(') - (tokens[first].kind == ')');
  const size_t with = tokens[last - 1].kind == PG_QUERY__TOKEN__NO ? last - 2 : last - 1;
  if (materialized ? tokens[last].kind == PG_QUERY__TOKEN__DATA_P &&
                         tokens[with].kind == PG_QUERY__TOKEN__WITH
                   : create_view.node()->view_stmt->with_check_option !=
                         PG_QUERY__VIEW_CHECK_OPTION__NO_CHECK_OPTION) {
    while (tokens.at(last).kind != PG_QUERY__TOKEN__WITH) --last;
    --last;
  }
  const size_t begin = tokens.at(first + 1).start;
  std::string query(sql.substr(begin, tokens[last].end - begin));
  if (!recursive) return query;
  const PgQuery__ViewStmt& s = *create_view.node()->view_stmt;
  std::vector<std::string> columns;
  for (size_t i = 0; i < s.n_aliases; ++i) columns.push_back(string_of(s.aliases[i]));
  const std::string name = quoted_identifier(s.view->relname), list = identifier_list(columns);
  return "WITH RECURSIVE " + name + "(" + list + ") AS (" + query + ") SELECT " + list + " FROM " +
         name;
}

std::string shown_view_query(const TableDescriptor& view, const CatalogSnapshot& catalog,
                             const RelationNamer& name_of, const CatalogNames& objects) {
  return ViewPrinter(view.query()->sql, *view.query(), catalog, name_of, objects).print(view);
}

std::string shown_routine_body(const RoutineDescriptor& routine, const CatalogSnapshot& catalog,
                               const RelationNamer& name_of, const CatalogNames& objects) {
  if (!routine.bound) return routine.body;
  return ViewPrinter(routine.statements(), routine.bound->names, catalog, name_of, objects)
      .print(routine);
}

}  // namespace quorate::sql
