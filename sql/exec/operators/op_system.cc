// The rows of a system table. They are computed at most once a statement. A scan that starts again for each
// row of an outer query finds its rows in a hash table.
#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include "sql/catalog/snapshot_catalog.h"
#include "sql/exec/catalog_row_cache.h"
#include "sql/exec/operators/operator.h"
#include "sql/plan/nodes/scan.h"

namespace quorate::sql {
namespace {

class SystemRows : public OperatorOf<SystemScanNode> {
 public:
  using OperatorOf::OperatorOf;

  runtime::Task<Status> open() override {
    position_ = 0;
    if (rows_) {
      chosen_ = look_up();
      co_return Status();
    }
    if (context_.effects != nullptr) CO_RETURN_IF_ERROR(context_.effects->require_own_session());
    SystemTableContext system = context_.system;
    system.eval = context_.eval;
    system.cancel = context_.cancel;
    if (context_.snapshot_catalog != nullptr && node_.system_table->shows_catalog()) {
      CO_ASSIGN_OR_RETURN(system.catalog,
                          co_await context_.snapshot_catalog->read(context_.txn, system.catalog));
    }
    Bytes key = fmt::format("{} {};", node_.system_table->oid(), fmt::join(node_.columns, " "));
    CatalogRowCache* const cache =
        context_.effects != nullptr && node_.system_table->shows_only_catalog()
            ? context_.effects->catalog_rows(&key)
            : nullptr;
    if (cache != nullptr) rows_ = cache->find(system.catalog->version(), key);
    if (rows_ != nullptr) co_return Status();
    CO_ASSIGN_OR_RETURN(const auto all, co_await node_.system_table->rows(system));
    auto made = std::make_shared<RowStore>(node_.width);
    std::vector<Datum> used(node_.width);
    size_t bytes = 0;
    for (const std::vector<Datum>& row : all) {
      for (size_t i = 0; i < used.size(); ++i) used[i] = row[node_.columns[i]];
      made->add(used);
      bytes += made->last_bytes();
    }
    rows_ = std::move(made);
    if (cache != nullptr) cache->keep(system.catalog->version(), std::move(key), rows_, bytes);
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    const size_t count = chosen_ != nullptr ? chosen_->size() : rows_->rows();
    for (; position_ < count && !out->full(); ++position_) {
      const size_t at = chosen_ != nullptr ? (*chosen_)[position_] : position_;
      std::ranges::copy(rows_->row(at), out->add().begin());
    }
    if (tired(out->rows())) CO_RETURN_IF_ERROR(co_await breathe());
    co_return Status();
  }

 private:
  using Positions = std::vector<size_t>;

  // The rows that can match; null: all. An error in a key is left to the filter above.
  const Positions* look_up() {
    if (node_.left_keys.empty()) return nullptr;
    for (; indexed_ < rows_->rows(); ++indexed_) {
      if (!make_key(node_.right_keys, rows_->row(indexed_))) return nullptr;
      index_[key_].push_back(indexed_);
    }
    if (!make_key(node_.left_keys, {})) return nullptr;
    const auto found = index_.find(key_);
    return found != index_.end() ? &found->second : &none_;
  }

  bool make_key(const std::vector<CompiledExpr>& exprs, std::span<const Datum> row) {
    Frame f = frame(row);
    values_.resize(exprs.size());
    for (size_t i = 0; i < exprs.size(); ++i)
      if (!exprs[i].eval(f, &values_[i])) return false;
    bool null = false;
    hash_key(node_.key_types, values_, &key_, &null);
    return true;
  }

  CatalogRowCache::Rows rows_;
  absl::flat_hash_map<Bytes, Positions> index_;
  const Positions none_ = {};
  const Positions* chosen_ = nullptr;
  size_t indexed_ = 0, position_ = 0;
  std::vector<Datum> values_;
  Bytes key_;
};

}  // namespace

OperatorPtr make_system_scan(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<SystemRows>(node, context, outer);
}

}  // namespace quorate::sql
