#include "sql/system/catalog_reader.h"

#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {
namespace system {
namespace {

bool is_word_char(char c) {
  return c == '_' || c == '$' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         (c >= '0' && c <= '9') || static_cast<unsigned char>(c) >= 0x80;
}

}  // namespace

std::vector<ColumnId> check_columns(const TableDescriptor& table, std::string_view sql) {
  std::vector<ColumnId> out;
  for (size_t i = 0; i < sql.size();) {
    if (sql[i] == '\'') {
      i = std::min(sql.find('\'', i + 1), sql.size() - 1) + 1;
      continue;
    }
    const bool quoted = sql[i] == '"';
    if (!quoted && !is_word_char(sql[i])) {
      ++i;
      continue;
    }
    size_t begin = quoted ? i + 1 : i, end = begin;
    while (end < sql.size() && (quoted ? sql[end] != '"' : is_word_char(sql[end]))) ++end;
    const std::string_view word = sql.substr(begin, end - begin);
    const bool type_name = begin >= 2 && sql.substr(begin - 2, 2) == "::";
    const bool call = sql.substr(end).starts_with('(') || sql.substr(end).starts_with(" => ");
    i = end + 1;
    const ColumnDescriptor* c = type_name || call ? nullptr : table.column(word);
    if (c != nullptr && std::find(out.begin(), out.end(), c->id) == out.end()) out.push_back(c->id);
  }
  return out;
}

}  // namespace system

namespace {

std::vector<std::string> with_pg_catalog(std::vector<std::string> path) {
  if (std::find(path.begin(), path.end(), "pg_catalog") == path.end())
    path.insert(path.begin() + std::ssize(before_pg_catalog(path)), "pg_catalog");
  return path;
}

}  // namespace

CatalogReader::CatalogReader(CatalogPtr catalog, Oid database, std::vector<std::string> path,
                             CatalogFacts facts)
    : catalog_(std::move(catalog)),
      view_(*catalog_, database, with_pg_catalog(std::move(path))),
      facts_(std::move(facts)) {}

Result<CatalogReader> CatalogSession::reader_of(const EvalContext& context) {
  if (context.session == nullptr) return unavailable("a session's function");
  // No other class derives from SessionFunctions.
  Result<CatalogReader> reader =
      static_cast<const CatalogSession&>(*context.session).catalog_reader();
  if (reader.ok()) reader->set_session(&context);
  return reader;
}

}  // namespace quorate::sql
