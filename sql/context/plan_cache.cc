#include "sql/context/plan_cache.h"

#include "base/mark.h"
#include "base/memory_budget.h"

namespace quorate::sql {
namespace {
constexpr size_t kInternedMax = 1024, kInternedBytesMax = 1u << 20;

size_t partitions_in(const StatementRef& s) { return s && s->plan ? s->plan->partitions : 0; }

size_t bytes_in(const StatementRef& s) {
  constexpr size_t kTreeBytesPerByte = 32;
  return s ? s->plan_bytes + kTreeBytesPerByte * s->parsed.source().size() : 0;
}

size_t cached_bytes_max() {
  const MemoryBudget& budget = memory_budget();
  if (!budget.is_on()) return SIZE_MAX;
  return budget.limit() / (budget.is_tight() ? 64 : 8);
}
}  // namespace

StatementRef PlanCache::find(std::string_view key) {
  auto it = index_.find(key);
  if (it == index_.end()) return nullptr;
  ++hits_;
  entries_.splice(entries_.begin(), entries_, it->second);
  return it->second->statement;
}

void PlanCache::put(std::string_view key, StatementRef statement) {
  if (key.size() > kKeyBytesMax || bytes_in(statement) > cached_bytes_max() / 2) return;
  partitions_ += partitions_in(statement);
  bytes_ += bytes_in(statement);
  if (auto it = index_.find(key); it != index_.end()) {
    partitions_ -= partitions_in(it->second->statement);
    bytes_ -= bytes_in(it->second->statement);
    it->second->statement = std::move(statement);
    return;
  }
  entries_.push_front({std::string(key), std::move(statement)});
  index_.emplace(entries_.front().key, entries_.begin());
  trim();
}

void PlanCache::trim() {
  const size_t bytes_max = cached_bytes_max();
  while (entries_.size() > kEntriesMax || bytes_ > bytes_max ||
         (partitions_ > kPartitionsMax && entries_.size() > 1)) {
    partitions_ -= partitions_in(entries_.back().statement);
    bytes_ -= bytes_in(entries_.back().statement);
    MARK("sql: a plan leaves the cache");
    index_.erase(entries_.back().key);
    entries_.pop_back();
  }
}

uint32_t PlanCache::intern(const std::string& settings) {
  auto [it, added] = interned_.try_emplace(settings, next_interned_);
  if (added) {
    ++next_interned_;
    interned_bytes_ += settings.size();
  }
  uint32_t number = it->second;
  // Forgotten texts get new numbers, so an old entry is never found under another's settings.
  if (interned_.size() > kInternedMax || interned_bytes_ > kInternedBytesMax) {
    MARK("sql: texts of settings are forgotten");
    interned_.clear();
    interned_bytes_ = 0;
  }
  return number;
}

void PlanCache::clear() {
  index_.clear();
  entries_.clear();
  partitions_ = bytes_ = 0;
}

std::shared_ptr<const RowCodec> CodecCache::codec(const TablePtr& table) {
  const std::pair key(table->oid, table->version);
  // A rolled back schema change may have used the same version number for another descriptor.
  if (auto it = codecs_.find(key); it != codecs_.end() && &it->second->table() == table.get())
    return it->second;
  std::shared_ptr<const RowCodec> found = RowCodec::create(table);  // may pause
  codecs_[key] = found;
  if (codecs_.size() > kEntriesMax) {
    MARK("sql: codecs are forgotten");
    codecs_.clear();
  }
  return found;
}

}  // namespace quorate::sql
