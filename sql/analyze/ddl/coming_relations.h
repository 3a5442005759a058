// Lets the defaults and checks of CREATE TABLE name relations that the statement itself creates: the
// table, and the sequences of its serial and identity columns.
//
// These have no OIDs during analysis. So their regclass constants get placeholders, and then their
// names again. The schema change looks those up when it has created the relations.
#pragma once

#include "sql/analyze/analyze.h"

namespace quorate::sql {

// While it lives, it resolves the names in the literals of `context`.
class ComingRelations final : public CatalogNames {
 public:
  ComingRelations(AnalyzeContext& context, std::string table);
  ~ComingRelations() override { context_.io = outer_; }
  ComingRelations(const ComingRelations&) = delete;

  Result<Oid> resolve(Oid type, std::string_view name) const override;
  std::string name_of(Oid type, Oid object) const override;

  // Replaces the placeholders in the text of a stored expression.
  void put_names(std::string* sql) const;

 private:
  AnalyzeContext& context_;
  const IoContext* const outer_;
  IoContext io_;
  const std::string table_;
  mutable std::vector<std::string> names_;  // as written, by the number of their placeholder
};

}  // namespace quorate::sql
