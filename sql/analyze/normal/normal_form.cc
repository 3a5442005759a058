// The doors of the printer, and the checks of what it has printed.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/work_meter.h"
#include "sql/analyze/normal/printer.h"
#include "sql/analyze/normal/sameness.h"
#include "sql/catalog/extension.h"

namespace quorate::sql::normal {
namespace {

// Text is counted at each level of an expression.
constexpr size_t kChargedBytesMax = 8 * kTextBytesMax;

std::optional<std::string> if_printable(const std::function<std::string()>& print) {
  try {
    return print();
  } catch (const Unprintable&) {
    return std::nullopt;
  } catch (const Refusal& refusal) {
    if (refusal.status().sqlstate() != sqlstate::kStatementTooComplex) throw;
    return std::nullopt;
  }
}

// Whether the reader would make a view of this text that has the same types and uses the same objects.
bool makes_same_view(AnalyzeContext context, const std::string& text, const TableDescriptor& view) {
  Analyzer analyzer(ParsedStatement(), context);
  ViewDefinition again;
  again.sql = text;
  const std::unique_ptr<Query> q = must(analyzer.bind_view(&again));
  std::erase_if(q->targets, [](const Target& t) { return t.hidden; });
  const auto same_type = [](const Target& t, const ColumnDescriptor& c) {
    return t.expr->type.oid == c.type.oid;
  };
  // Labels of constants add types, and a whole row has the columns of today.
  const auto objects = [](const ViewDefinition& d) {
    std::set<Oid> out;
    for (const auto& [object, column] : d.dependencies)
      if (!is_user_type(object)) out.insert(object);
    return out;
  };
  return std::ranges::equal(q->targets, view.columns, same_type) &&
         std::ranges::includes(objects(again), objects(*view.query()));
}

// NULLIF and its like have no place for a schema, in the written text either.
AnalyzeContext with_extensions_of(const ViewDefinition& view, AnalyzeContext context) {
  for (const auto& [location, constant] : view.constants) {
    const Oid member = member_named_by(constant);
    const SchemaDescriptor* home =
        find_operator(member) == nullptr
            ? nullptr
            : context.catalog->schema(member_schema(*context.catalog, context.database, member));
    if (home != nullptr && std::ranges::count(context.search_path, home->name) == 0)
      context.search_path.push_back(home->name);
  }
  return context;
}

Texts column_names(const TableDescriptor& table) {
  Texts names;
  for (const ColumnDescriptor& c : table.columns) names.push_back(c.name);
  return names;
}

// `written`: the subject's table as the text knows it.
void enter_subject(Printer& p, const Subject& subject, const TableDescriptor* written) {
  p.enter().qualifies = subject.use == Subject::Use::kTrigger;
  if (subject.table == nullptr) return;
  Source source = table_source(*subject.table, column_names(*written));
  if (subject.table->name.empty())
    for (Column& c : source.columns) c.mark = "VALUE";
  if (subject.use == Subject::Use::kTrigger) {
    source.written = source.own = "old";
    add_source(p, source);
    source.written = source.own = "new";
  }
  add_source(p, std::move(source));
}

std::string subject_text(Printer& p, const Node* n, const Subject& subject) {
  Term t = expression(p, n);
  if (subject.type && !is_polymorphic(subject.type->oid))
    t = p.make.cast(p.make.with_last_collation(std::move(t)), *subject.type, false);
  if (subject.use != Subject::Use::kKey || p.route.to_stored) return t.quiet();
  return t.looks_like_call() ? t.text : in_parentheses(t.text);
}

std::string printed_again(Printer& p, std::string_view sql, const Subject& subject) {
  const ParsedStatement parsed = must(parse_one(fmt::format("SELECT {}", sql), nullptr));
  const PgQuery__SelectStmt& s = *parsed.node()->select_stmt;
  Texts texts;
  for (const Node* n : NodeSpan(s.target_list, s.n_target_list))
    texts.push_back(subject_text(p, n->res_target->val, subject));
  return p.finish(joined(texts));
}

}  // namespace

Level& Printer::enter() {
  levels.emplace_back().parent = level;
  level = &levels.back();
  return *level;
}

void Printer::charge(size_t bytes) {
  count_work(kCallWork + bytes);
  charged += kCallWork + bytes;
  insist(charged <= kChargedBytesMax);
}

std::string Printer::finish(const std::string& text) {
  for (Level& one : levels) one.choose_names();
  return layout.render(text, reader.wrap_column);
}

std::optional<std::string> view_query(const Reader& reader, const TableDescriptor& view) {
  return if_printable([&] {
    const ParsedStatement parsed = must(parse_one(view.query()->sql, nullptr));
    const Texts names = column_names(view);
    Printer p(reader, {.names = &*view.query()}, false);
    p.enter().shown_names = {"old", "new"};  // as in a rule
    std::string text = p.finish(statement(p, parsed.node(), {.names = &names}).text);
    insist(makes_same_view(reader.context, text, view) ||
           makes_same_view(with_extensions_of(*view.query(), reader.context), text, view));
    return text;
  });
}

std::optional<std::string> table_condition(const Reader& reader, const ViewDefinition& query) {
  return if_printable([&] {
    const ParsedStatement parsed = must(parse_one(query.sql, nullptr));
    const PgQuery__SelectStmt& s = *parsed.node()->select_stmt;
    Printer p(reader, {.names = &query}, false);
    p.enter().qualifies = false;
    add_table(p, *s.from_clause[0]->range_var);
    return p.finish(condition(p, s.where_clause));
  });
}

std::optional<std::string> routine_body(const Reader& reader, const RoutineDescriptor& routine) {
  if (!routine.bound) return std::nullopt;
  return if_printable([&] {
    const std::vector<ParsedStatement> parsed = must(parse(routine.statements()));
    const bool returns = routine.form == RoutineDescriptor::Form::kReturn;
    Printer p(reader, {.names = &routine.bound->names}, returns);
    p.routine = &routine;
    p.enter();
    if (returns) {
      const Node* value = parsed[0].node()->select_stmt->target_list[0]->res_target->val;
      return p.finish(fmt::format("RETURN {}", p.make.typed(expression(p, value)).text));
    }
    std::string text = Layout::indent(1) + "BEGIN ATOMIC\n";
    for (const ParsedStatement& s : parsed)
      text += statement(p, s.node(), {.names_matter = false}).text + ";\n";
    return p.finish(text + "END");
  });
}

std::optional<std::string> stored_expression(const Reader& reader, std::string_view sql,
                                             const Subject& subject) {
  return if_printable([&] {
    Printer p(reader, {.from_stored = true}, false);
    enter_subject(p, subject, subject.table);
    return printed_again(p, sql, subject);
  });
}

std::string text_to_store(const Node* written, const AnalyzeContext& context,
                          const Subject& subject, std::string deparsed) {
  const auto print = [&] {
    const Reader reader{context, {}};
    Printer p(reader, {.to_stored = true}, true);
    enter_subject(p, subject, subject.table);
    std::string text = p.finish(subject_text(p, written, subject));
    insist(can_replace(text, deparsed, context.catalog, subject));
    return text;
  };
  return if_printable(print).value_or(deparsed);
}

std::string restated_text(std::string_view sql, const CatalogPtr& catalog,
                          const TableDescriptor& before, const Subject& subject,
                          std::string deparsed) {
  if (sql == deparsed) return deparsed;
  const auto print = [&] {
    Reader reader;
    reader.context.catalog = catalog;
    Printer p(reader, {.from_stored = true, .to_stored = true}, true);
    enter_subject(p, subject, &before);
    std::string text = printed_again(p, sql, subject);
    insist(can_replace(text, deparsed, catalog, subject));
    return text;
  };
  return if_printable(print).value_or(deparsed);
}

}  // namespace quorate::sql::normal
