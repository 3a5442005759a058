// The leaves that a query's conditions leave: by constants when it is planned, and by parameters
// and outer rows each time a scan starts.
#include <algorithm>
#include <iterator>

#include "sql/catalog/inheritance.h"
#include "sql/plan/check_exclusion.h"
#include "sql/plan/partition_tree.h"
#include "values/types/array.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

// Without nulls, which match nothing. An error is left for the scan to report.
std::optional<std::vector<Datum>> pruning_values(const PartitionFilter::Condition& condition,
                                                 const Frame* frame) {
  std::vector<Datum> out;
  for (const CompiledExpr& e : condition.values) {
    Datum v;
    if (e.is_constant())
      v = *e.constant();
    else if (frame == nullptr || !e.eval(Frame(*frame), &v))
      return std::nullopt;
    if (!condition.array || v.is_null()) {
      out.push_back(std::move(v));
      continue;
    }
    const Array array = Array::open(v);
    for (const Datum& element : array.values) out.push_back(element.own());
  }
  std::erase_if(out, [](const Datum& v) { return v.is_null(); });
  return out;
}

void restrict_key(Type type, ComparisonKind kind, std::vector<Datum> values, KeyRestriction* key) {
  using enum ComparisonKind;
  if (kind == kNone) values.push_back(Datum::null());
  if (kind == kNone || kind == kEqual || values.empty()) {
    if (!key->one_of || values.size() < key->one_of->size()) key->one_of = std::move(values);
    return;
  }
  if (key->upper.empty()) {  // all values, by their tag
    key->lower.push_back('\1');
    key->upper.push_back('\2');
  }
  Bytes limit;
  encode_key(type, values[0], false, false, limit);
  if (kind == kGreater || kind == kLessEqual) limit = prefix_successor(limit);
  if (kind == kGreater || kind == kGreaterEqual)
    key->lower = std::max(key->lower, limit);
  else
    key->upper = std::min(key->upper, limit);
}

std::vector<uint32_t> sorted_once(std::vector<uint32_t> list) {
  std::ranges::sort(list);
  list.erase(std::unique(list.begin(), list.end()), list.end());
  return list;
}

}  // namespace

std::vector<uint32_t> PartitionFilter::leaves(const PartitionTree& tree, const Frame* frame) const {
  if (is_family(*tree.top())) return leaves_allowed_by_checks(*this, tree, frame);
  return prune(tree, frame, nullptr);
}

std::vector<Oid> PartitionFilter::tables_at_start(const PartitionTree& tree,
                                                  const Frame& frame) const {
  std::vector<Oid> out;
  for (const uint32_t leaf : prune(tree, &frame, &out))
    out.push_back(tree.leaves()[leaf].table->oid);
  return sorted_once(std::move(out));
}

std::vector<uint32_t> PartitionFilter::prune(const PartitionTree& tree, const Frame* frame,
                                             std::vector<Oid>* levels) const {
  std::vector<uint32_t> out;
  std::vector<Oid> tables{tree.top()->oid};
  for (size_t i = 0; i < tables.size(); ++i) {
    const auto level = tree.levels().find(tables[i]);
    if (level == tree.levels().end()) {
      out.push_back(tree.leaf_of(tables[i]));
      continue;
    }
    if (levels != nullptr) levels->push_back(tables[i]);
    const std::vector<PartitionColumn>& key = level->second.table().partition_key->columns;
    std::vector<KeyRestriction> restrictions(key.size());
    if (const auto found = conditions.find(tables[i]); found != conditions.end())
      for (const Condition& c : found->second)
        if (auto values = pruning_values(c, levels == nullptr || c.fixed ? frame : nullptr))
          restrict_key(partition_key_type(key[c.column]), c.kind, std::move(*values),
                       &restrictions[c.column]);
    for (Oid oid : sorted_once(level->second.matching(restrictions))) tables.push_back(oid);
  }
  std::ranges::sort(out);
  for (const std::vector<PartitionFilter>& branches : any_of) {
    if (out.size() <= 1) break;
    std::vector<bool> wanted(tree.leaves().size());
    std::vector<Oid> ignored;
    for (const PartitionFilter& branch : branches)
      for (uint32_t leaf : branch.prune(tree, frame, levels != nullptr ? &ignored : nullptr))
        wanted[leaf] = true;
    std::erase_if(out, [&](uint32_t leaf) { return !wanted[leaf]; });
  }
  return out;
}

}  // namespace quorate::sql
