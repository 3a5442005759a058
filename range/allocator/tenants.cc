#include "range/allocator/tenants.h"

#include <algorithm>

#include "base/mark.h"
#include "range/route/row_lanes.h"
#include "runtime/random.h"

namespace quorate::range {
namespace {

// For each node: the slices that even out a load, and the most that clients can ask for.
constexpr size_t kEvenSlicesANode = 3, kSlicesANodeMax = 64;
// A family is cut for its load if its leases take this share of a node, it has so many tenants for
// each node, and no more than this share of its commits also write elsewhere.
constexpr double kFamilyLoadLeast = 0.1, kStrayShareMost = 0.3;
constexpr size_t kTenantsANodeLeast = 2;
// A table without a primary key gets lanes if this share of a family's commits write it.
constexpr double kLanedShareLeast = 0.05;

bool overlaps(const KeySpan& span, const Families::Indexes& indexes) {
  const auto next = indexes.lower_bound(span.start);
  return indexes.contains(index_part(span.start)) ||
         (next != indexes.end() && span.contains(*next));
}

size_t count_tenants(Slices::Visits visits) {
  size_t tenants = 0;
  for (size_t i = 0; i < visits.size(); ++i)
    tenants += i == 0 || visits[i].tenant != visits[i - 1].tenant;
  return tenants;
}

}  // namespace

// The sampled commits whose tenant is one of a family.
struct Tenants::Traffic {
  // Marks the later half, and then sorts them as Slices needs.
  void sort_visits() {
    runtime::Random random(visits.size());
    for (size_t i = 0; i < visits.size(); ++i) {
      visits[i].is_recent = 2 * i >= visits.size();
      std::swap(visits[i], visits[random.below(i + 1)]);
    }
    std::ranges::stable_sort(visits, {}, &Slices::Visit::tenant);
  }
  double share(double samples) const { return samples / static_cast<double>(visits.size()); }

  std::vector<Slices::Visit> visits;
  double weight = 0;
  double strays = 0;                    // samples that also write keys without their tenant
  std::map<BytesView, double> keyless;  // samples that write each such table
};

void Tenants::renew_families(runtime::Duration elapsed) {
  const std::vector<Family> former = std::exchange(known_, {});
  std::map<BytesView, const Family*> of_index;
  for (const Family& family : former)
    for (const Bytes& index : family.indexes) of_index[index] = &family;
  for (Families::Indexes& indexes : families_.age(elapsed)) {
    const Family* oldest = nullptr;
    for (const Bytes& index : indexes) {
      const auto found = of_index.find(index);
      if (found != of_index.end() && (oldest == nullptr || found->second->age > oldest->age))
        oldest = found->second;
    }
    Family& family = known_.emplace_back(Family{std::move(indexes)});
    if (oldest == nullptr) continue;
    family.slices = oldest->slices;
    family.age = oldest->age + elapsed;
  }
}

std::vector<Tenants::Traffic> Tenants::traffic_of_families(const CommitWindow& window) const {
  std::vector<Traffic> all(known_.size());
  std::map<BytesView, Traffic*> of_index;
  for (size_t i = 0; i < known_.size(); ++i)
    for (const Bytes& index : known_[i].indexes) of_index[index] = &all[i];
  for (const CommitWindow::Entry& entry : window.entries()) {
    const BytesView prefix = entry.commit.prefix;
    const auto found = of_index.find(index_part(prefix));
    if (found == of_index.end()) continue;
    Traffic& traffic = *found->second;
    traffic.visits.push_back({prefix.substr(found->first.size()), entry.gateway});
    traffic.weight += entry.weight;
    bool strays = false;
    for (const SampledIndex& index : entry.commit.others) {
      if (!index.written) continue;
      if (index.keyless) ++traffic.keyless[index.prefix];
      strays |= !index.keyless && !index.has_tenant;
    }
    traffic.strays += strays;
  }
  for (Traffic& traffic : all) traffic.sort_visits();
  return all;
}

void Tenants::cut(Family& family, const Traffic& traffic, std::span<const RangeLoad> ranges,
                  size_t nodes) {
  const size_t most = kSlicesANodeMax * nodes;
  double load = 0;
  std::set<BytesView> existing;  // the tenants at which one of its indexes is split already
  for (const auto& [span, cores] : ranges) {
    if (!overlaps(*span, family.indexes)) continue;
    load += cores;
    const BytesView start = span->start, index = index_part(start);
    if (family.indexes.contains(index) &&
        lead_of(start, options_.lead_of_key).bytes == start.size())
      existing.insert(start.substr(index.size()));
  }
  for (const BytesView tenant : existing) family.slices.cut(traffic.visits, tenant, most);
  family.slices.cut_between_clients(traffic.visits, most);
  family.slices.choose_homes(traffic.visits);
  if (load >= kFamilyLoadLeast * options_.cores &&
      traffic.share(traffic.strays) <= kStrayShareMost &&
      count_tenants(traffic.visits) >= kTenantsANodeLeast * nodes)
    family.slices.cut_evenly(traffic.visits, kEvenSlicesANode * nodes, most);
}

void Tenants::update(const CommitWindow& window, std::span<const RangeLoad> ranges,
                     std::span<const NodeId> nodes, runtime::Duration elapsed) {
  renew_families(elapsed);
  const std::vector<Traffic> all = traffic_of_families(window);
  for (auto& [index, idle] : laned_) idle += elapsed;
  is_learning_ = false;
  for (size_t i = 0; i < known_.size(); ++i) {
    Family& family = known_[i];
    const Traffic& traffic = all[i];
    family.slices.age(traffic.visits, elapsed, options_.merge_after);
    // From half of the rate at which ranges that commit together would be gathered.
    if (nodes.size() > 1 && window.is_frequent(2 * traffic.weight)) {
      if (family.age < CommitWindow::kRoundsToLearn * options_.round)
        is_learning_ = true;
      else
        cut(family, traffic, ranges, nodes.size());
    }
    if (family.slices.map().size() == 1) continue;
    MARK("range: a family of indexes has slices");
    family.slices.choose_homes(traffic.visits);
    for (const auto& [index, samples] : traffic.keyless) {
      if (traffic.share(samples) >= kLanedShareLeast) laned_[Bytes(index)] = {};
    }
  }
  std::erase_if(laned_, [this](const auto& entry) { return entry.second > options_.merge_after; });
  lay_out(nodes);
}

void Tenants::lay_out(std::span<const NodeId> nodes) {
  sections_.clear();
  size_t number = 0;
  for (const Family& family : known_) {
    if (family.slices.map().size() == 1) continue;
    for (const auto& [tenant, slice] : family.slices.map()) {
      ++number;
      for (const Bytes& index : family.indexes) sections_[index + tenant] = {number, slice.home};
    }
    for (const Bytes& index : family.indexes) sections_.try_emplace(prefix_successor(index));
  }
  for (const auto& [index, idle] : laned_) {
    for (const NodeId node : nodes)
      sections_.try_emplace(RowLanes::start_of_lane(index, node), Section{0, node, true});
    sections_[RowLanes::end_of_lanes(index)] = {.keyless = true};
    sections_.try_emplace(prefix_successor(index));
  }
}

Bytes Tenants::border_in(const KeySpan& span) const {
  const auto first = sections_.upper_bound(span.start);
  const auto end = span.end.empty() ? sections_.end() : sections_.lower_bound(span.end);
  return first == end ? Bytes() : std::next(first, std::distance(first, end) / 2)->first;
}

Tenants::Section Tenants::section_at(BytesView key) const {
  const auto next = sections_.upper_bound(key);
  return next == sections_.begin() ? Section() : std::prev(next)->second;
}

std::vector<Bytes> Tenants::laned_indexes() const {
  std::vector<Bytes> indexes;
  indexes.reserve(laned_.size());
  for (const auto& [index, idle] : laned_) indexes.push_back(index);
  return indexes;
}

}  // namespace quorate::range
