#include "sql/analyze/ddl/coming_relations.h"

#include <fmt/format.h>

#include <algorithm>

#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

// No relation has an OID that high.
constexpr Oid kFirstPlaceholder = 0xffff'0000;
constexpr size_t kPlaceholdersMax = 2000;

// Whether a name, which may be qualified and quoted, could be that of the table or of one of its
// sequences. A wrong guess only delays the error.
bool may_be_coming(std::string_view written, std::string_view table) {
  const auto lower = [](std::string_view text) {
    std::string out(text);
    for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c + 'a' - 'A') : c;
    return out;
  };
  constexpr size_t kBytesKeptInSequenceName = 29;
  return lower(written).find(lower(table.substr(0, kBytesKeptInSequenceName))) != std::string::npos;
}

}  // namespace

ComingRelations::ComingRelations(AnalyzeContext& context, std::string table)
    : context_(context), outer_(context.io), table_(std::move(table)) {
  if (outer_ == nullptr || outer_->catalog == nullptr) return;
  io_ = *outer_;
  io_.catalog = this;
  context.io = &io_;
}

Result<Oid> ComingRelations::resolve(Oid type, std::string_view name) const {
  Result<Oid> found = outer_->catalog->resolve(type, name);
  if (type != oid::kRegclass || found.status().sqlstate() != sqlstate::kUndefinedTable ||
      !may_be_coming(name, table_) || names_.size() >= kPlaceholdersMax)
    return found;
  if (std::ranges::find(names_, name) == names_.end()) names_.emplace_back(name);
  return kFirstPlaceholder + static_cast<Oid>(std::ranges::find(names_, name) - names_.begin());
}

std::string ComingRelations::name_of(Oid type, Oid object) const {
  if (type == oid::kRegclass && object - kFirstPlaceholder < names_.size())
    return names_[object - kFirstPlaceholder];
  return outer_->catalog->name_of(type, object);
}

void ComingRelations::put_names(std::string* sql) const {
  for (size_t i = 0; i < names_.size(); ++i) {
    const std::string placeholder = fmt::format("'{}'::regclass", kFirstPlaceholder + i);
    const std::string named = quoted_literal(names_[i]) + "::regclass";
    for (size_t at = 0; (at = sql->find(placeholder, at)) != std::string::npos; at += named.size())
      sql->replace(at, placeholder.size(), named);
  }
}

}  // namespace quorate::sql
