// How a node takes part in placement. The simulator draws other values.
#pragma once

#include <functional>
#include <string>

#include "range/key_lead.h"
#include "range/placement/plan.h"
#include "runtime/executor.h"

namespace quorate::range {

struct PlacementOptions {
  std::string locality;  // tiers, the widest first: "region=eu,zone=eu-1"
  double cores = 1;      // that the store's thread may use
  // Of the calling thread. Empty: the node is as busy as its requests say.
  std::function<runtime::Duration()> processor_time;
  // As this node knows them now. The same pointer while nothing has changed. Empty: there are none.
  std::function<PolicyMapPtr()> policy_source;
  PolicyMapPtr policies() const { return policy_source ? policy_source() : plain_policies(); }
  LeadOfKey lead_of_key;  // empty: only interleaved tables have tenants
  // Too high on purpose: loads are scaled down to the measured time (docs/decisions/0038).
  runtime::Duration request_cost = std::chrono::microseconds(50);

  runtime::Duration round = std::chrono::seconds(2);  // between reports, and between plans
  runtime::Duration rest = placement::kRangeRest;
  runtime::Duration hold = std::chrono::minutes(10);  // of a range that an operator has placed
  // For which two ranges must be quiet. A twentieth of it if one is empty.
  runtime::Duration merge_after = std::chrono::minutes(10);
  runtime::Duration restart_grace = std::chrono::minutes(1);
  // Without an answer from an allocator for this long, leaseholders decide for themselves.
  runtime::Duration patience = std::chrono::seconds(30);
};

}  // namespace quorate::range
