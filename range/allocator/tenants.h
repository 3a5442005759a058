// Divides the key space by tenant, from sampled commits alone (docs/decisions/0129-tenants.md).
//
//   families   the indexes whose keys begin with the same tenant              (families.h)
//   slices     intervals of a family's tenants, alike in all its indexes      (slices.h)
//   lanes      of the tables without a primary key that those commits write   (route/row_lanes.h)
//
// Nothing is stored. A new allocator learns the families again, and finds their slices in the
// boundaries of their ranges.
#pragma once

#include "range/allocator/families.h"
#include "range/allocator/slices.h"

namespace quorate::range {

class Tenants {
 public:
  struct RangeLoad {
    const KeySpan* span;
    double cores;  // that its lease takes
  };
  // The keys from one border to the next.
  struct Section {
    size_t slice = 0;  // the same number in all indexes of a family; zero: it is no slice
    NodeId home;
    bool keyless = false;
  };

  explicit Tenants(const PlacementOptions& options) : options_(options), families_(options) {}

  void add(const SampledCommit& commit) { families_.add(commit); }
  // `nodes` are those that can hold leases.
  void update(const CommitWindow& window, std::span<const RangeLoad> ranges,
              std::span<const NodeId> nodes, runtime::Duration elapsed);

  // Whether a busy family is too new for its slices to be known.
  bool is_learning() const { return is_learning_; }
  // The middle one of the borders inside the span; empty: there is none.
  Bytes border_in(const KeySpan& span) const;
  bool is_border(BytesView key) const { return sections_.contains(key); }
  Section section_at(BytesView key) const;
  std::vector<Bytes> laned_indexes() const;

 private:
  struct Family {
    Families::Indexes indexes;
    Slices slices;
    runtime::Duration age{};
  };
  struct Traffic;
  void renew_families(runtime::Duration elapsed);
  std::vector<Traffic> traffic_of_families(const CommitWindow& window) const;
  void cut(Family& family, const Traffic& traffic, std::span<const RangeLoad> ranges, size_t nodes);
  void lay_out(std::span<const NodeId> nodes);

  const PlacementOptions& options_;
  Families families_;
  std::vector<Family> known_;
  std::map<Bytes, runtime::Duration> laned_;  // for how long each index has not needed its lanes
  std::map<Bytes, Section, std::less<>> sections_;  // by their first key
  bool is_learning_ = false;
};

}  // namespace quorate::range
