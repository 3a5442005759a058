// How the ranges stand against a policy now, by what the nodes tell.
#pragma once

#include <map>

#include "range/policy.h"
#include "sql/system/cluster_info.h"

namespace quorate::sql {

// range::shortfall() of the nodes that are live and stay.
std::string shortfall_of(const range::Policy& policy, const std::vector<NodeRow>& nodes);

class PlacementCheck {
 public:
  struct Verdict {
    range::Survival survives = range::Survival::kRegion;
    std::string missing;  // of the first range that falls short
  };

  PlacementCheck(const std::vector<NodeRow>& nodes, std::vector<RangeRow> ranges);
  Verdict judge(const range::Policy& policy, const std::vector<KeySpan>& spans) const;

 private:
  Verdict judge(const range::Policy& policy, const RangeRow& row) const;

  std::map<uint64_t, range::Tiers> live_;
  std::map<Bytes, RangeRow> ranges_;  // by start
};

}  // namespace quorate::sql
