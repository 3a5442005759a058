#include "sim/checkers/borders.h"

#include <fmt/format.h>

#include "range/keys.h"

namespace quorate::sim {
namespace {

using RangesByStart = std::map<Bytes, range::Replica*>;

std::string wrong_in_directory(const RangesByStart& ranges) {
  const auto view = ranges.begin()->second->engine().view();
  const auto rows = view->rows(
      {.span = KeySpan::prefix(Bytes(1, range::keys::kDirectoryPrefix)), .ts = Timestamp::max()});
  for (const auto& [start, replica] : ranges) {
    if (!rows->valid() || rows->value() != encode(replica->descriptor()))
      return fmt::format("the directory is wrong at or before r{}", replica->range().value);
    rows->next();
  }
  return rows->valid() ? "the directory has a row behind the last range" : "";
}

}  // namespace

std::string unsettled_borders(SimCluster& cluster) {
  RangesByStart ranges;
  for (size_t i = 0; i < cluster.size(); ++i) {
    node::KvNode* node = cluster.node(i);
    if (node == nullptr) continue;
    if (!node->store().kept_rows().empty())
      return cluster.host(i) + " keeps the rows of an absorbed range";
    for (const auto& [id, replica] : node->store().replicas()) {
      if (replica->merge_state().merging())
        return fmt::format("r{} on {} is still merging", id.value, cluster.host(i));
      if (replica->look_at_lease(Timestamp()).held)
        ranges[replica->descriptor().span.start] = replica.get();
    }
  }
  Bytes next;
  for (const auto& [start, replica] : ranges) {
    if (start != next) return "no range owns " + escape_bytes(next);
    next = replica->descriptor().span.end;
  }
  if (ranges.empty() || !next.empty()) return "no range owns " + escape_bytes(next);
  return wrong_in_directory(ranges);
}

}  // namespace quorate::sim
