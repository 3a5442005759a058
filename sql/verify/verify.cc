#include "sql/verify/verify.h"

#include "sql/catalog/large_value.h"
#include "sql/verify/index_check.h"
#include "sql/verify/reference_check.h"
#include "sql/verify/row_rules.h"
#include "values/types/user_type.h"

namespace quorate::sql::verify {
namespace {

// Finds the pieces of large values to which no row refers.
class PiecePass final : public Pass {
 public:
  PiecePass(Verification& v, const StoredTable& table)
      : v_(v), table_(table), rest_(KeySpan::prefix(large_values_prefix(*table.table))) {}
  std::string phase() const override { return "checking large values"; }

  Result<bool> step() override {
    std::vector<PieceKey> pieces;
    std::vector<Bytes> rows;
    const Verification::Visit note = [&](BytesView key, BytesView) {
      pieces.push_back(PieceKey::parse(key, table_.table->indexes[0].id).value_or(PieceKey()));
      rows.emplace_back(pieces.back().row_key.empty() ? key : pieces.back().row_key);
      return Status();
    };
    RETURN_IF_ERROR(v_.scan(&rest_, note).status());
    RETURN_IF_ERROR(v_.get(rows, [&](size_t at, const BytesView* value) {
      const PieceKey& piece = pieces[at];
      if (value == nullptr || !refers_to(*value, piece))
        v_.report(problem::kExtraPiece, table_, {}, piece.row_key,
                  fmt::format("No row refers to piece {} of the value.", piece.number));
      return Status();
    }));
    return !rest_.empty();
  }

 private:
  static bool refers_to(BytesView row, const PieceKey& piece) {
    bool refers = false;
    range::for_each_reference(row, [&](uint32_t slot, BytesView stored) {
      LargeValueRef ref;
      refers |= slot == piece.slot && ref.parse(stored) && piece.number < ref.pieces();
    });
    return refers;
  }

  Verification& v_;
  const StoredTable& table_;
  KeySpan rest_;
};

// The first pass over a table. The others need it until they end.
class RowPass final : public Pass {
 public:
  RowPass(Verification& v, const StoredTable& table, Passes* later)
      : v_(v), table_(table), later_(later), rest_(table.span(0)) {}
  std::string phase() const override { return "checking rows"; }

  Result<bool> step() override {
    if (!std::exchange(begun_, true)) RETURN_IF_ERROR(compile());
    RETURN_IF_ERROR(
        v_.scan(&rest_, [this](BytesView key, BytesView value) { return check(key, value); }));
    if (!rest_.empty()) return true;
    later_->push_back(std::make_unique<PiecePass>(v_, table_));
    if (indexes_) RETURN_IF_ERROR(indexes_->finish(later_));
    for (const auto& reference : references_) RETURN_IF_ERROR(reference->finish(later_));
    return false;
  }

 private:
  Status compile() {
    ASSIGN_OR_RETURN(rules_, compiled<RowRules>());
    ASSIGN_OR_RETURN(indexes_, compiled<IndexCheck>());
    for (const ForeignKeyDescriptor& key : table_.table->foreign_keys) {
      if (!key.validated) continue;
      ASSIGN_OR_RETURN(auto reference, compiled<ReferenceCheck>(key));
      if (reference) references_.push_back(std::move(reference));
    }
    return {};
  }

  // Null if the definition is broken: the other checks go on without this one.
  template <class Check, class... Args>
  Result<std::unique_ptr<Check>> compiled(const Args&... args) {
    auto made = std::make_unique<Check>(v_, table_, args...);
    if (const Status done = made->compile(); !done.ok()) {
      if (!is_fault_of_row(done)) return done;
      v_.report(problem::kBrokenDefinition, table_, {}, {}, error_detail(done));
      made.reset();
    }
    return Result<std::unique_ptr<Check>>(std::move(made));
  }

  Status check(BytesView key, BytesView stored) {
    Bytes whole;
    ASSIGN_OR_RETURN(const BytesView value, v_.with_large_values(key, stored, &whole));
    if (const Status decoded = table_.decode(key, value, &row_); !decoded.ok()) {
      v_.report(problem::kUnreadableRow, table_, {}, key, decoded.message());
      return {};
    }
    if (rules_) RETURN_IF_ERROR(rules_->check(key, row_));
    if (indexes_) RETURN_IF_ERROR(indexes_->add_row(key, row_));
    for (const auto& reference : references_) RETURN_IF_ERROR(reference->add_row(key, row_));
    return {};
  }

  Verification& v_;
  const StoredTable& table_;
  Passes* later_;
  KeySpan rest_;
  bool begun_ = false;
  std::unique_ptr<RowRules> rules_;
  std::unique_ptr<IndexCheck> indexes_;
  std::vector<std::unique_ptr<ReferenceCheck>> references_;
  std::vector<Datum> row_;
};

class Findings final : public RowGenerator {
 public:
  Findings(std::unique_ptr<Host> host, Request request)
      : host_(std::move(host)), request_(std::move(request)), v_(*host_, request_.catalog) {
    v_.progress->tables_total = request_.tables.size();
  }

  bool waits() const override { return true; }
  Result<bool> next(std::vector<Datum>* row) override {
    while (v_.unsent.empty()) {
      if (begun_ && v_.progress->tables_done == request_.tables.size()) {
        host_->show(nullptr);
        return false;
      }
      host_->show(v_.progress);
      RETURN_IF_ERROR(host_->breathe());
      RETURN_IF_ERROR(std::exchange(begun_, true) ? step() : check_storage());
    }
    const Finding& f = v_.unsent.front();
    row->clear();
    for (const std::string_view text :
         std::initializer_list<std::string_view>{f.problem, f.table, f.object, f.key, f.detail})
      row->push_back(text.empty() ? Datum::null() : Datum::of_bytes(text));
    v_.unsent.pop_front();
    return true;
  }

 private:
  Status step() {
    const TablePtr& table = request_.tables[v_.progress->tables_done];
    return host_->as_owner(table->ownership.owner, [&]() -> Status {
      const TypeScope types(v_.eval()->io);
      if (rows_ == nullptr) {
        rows_ = std::make_unique<RowPass>(v_, v_.stored(table), &later_);
        v_.progress->table = v_.stored(table).name;
        v_.progress->rows_estimated = host_->estimated_rows(*table);
        begin(rows_.get());
      }
      ASSIGN_OR_RETURN(const bool more, pass_->step());
      if (more) return {};
      if (pass_ != rows_.get()) later_.pop_front();
      if (!later_.empty()) {
        begin(later_.front().get());
        return {};
      }
      rows_.reset();
      ++v_.progress->tables_done;
      return {};
    });
  }

  void begin(Pass* pass) {
    pass_ = pass;
    v_.progress->phase = pass->phase();
    v_.progress->rows_done = 0;
  }

  Status check_storage() {
    v_.progress->phase = "checking storage";
    std::map<TableId, SharedStorage> shared;
    for (const SharedStorage& use : shared_storage(*v_.catalog, request_.garbage))
      shared.emplace(use.storage, use);
    for (const auto* tables : {&request_.tables, &request_.temporary}) {
      for (const TablePtr& table : *tables) {
        RETURN_IF_ERROR(v_.tick());
        if (const auto use = shared.find(table->storage); use != shared.end())
          report_shared(*table, use->second);
        check_index_ids(*table);
      }
    }
    return {};
  }

  void report_shared(const TableDescriptor& table, const SharedStorage& use) {
    const CatalogSnapshot& catalog = *v_.catalog;
    const auto report = [&](std::string other, std::string detail) {
      v_.report({problem::kSharedStorage, shown_name(catalog, table), std::move(other), "",
                 std::move(detail)});
    };
    const Oid database = catalog.schema(table.schema)->database;
    for (const TablePtr& other : use.tables) {
      if (other->oid == table.oid) continue;
      if (catalog.schema(other->schema)->database == database)
        report(shown_name(catalog, *other), "Both tables keep their rows in the same place.");
      else
        report(request_.names_other_databases ? full_name(catalog, *other) : "",
               "A table of another database keeps its rows in the same place.");
    }
    if (use.garbage)
      report("", "Its storage is listed for removal, as that of a dropped or rewritten table.");
  }

  void check_index_ids(const TableDescriptor& table) {
    std::map<IndexId, const IndexDescriptor*> first;
    for (const IndexDescriptor& index : table.indexes) {
      const auto [known, added] = first.emplace(index.id, &index);
      if (added) continue;
      const std::string& other = known->second->name;
      v_.report({problem::kSharedStorage, shown_name(*v_.catalog, table), index.name, "",
                 "The index keeps its entries in the same place as " +
                     (other.empty() ? "the table" : "index \"" + other + "\"") + "."});
    }
  }

  const std::unique_ptr<Host> host_;
  const Request request_;
  Verification v_;
  bool begun_ = false;
  std::unique_ptr<RowPass> rows_;  // of the present table
  Passes later_;
  Pass* pass_ = nullptr;  // one of those
};

}  // namespace

std::unique_ptr<RowGenerator> findings(std::unique_ptr<Host> host, Request request) {
  return std::make_unique<Findings>(std::move(host), std::move(request));
}

}  // namespace quorate::sql::verify
