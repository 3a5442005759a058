// What work costs, in rows read by a scan (docs/decisions/0021-statistics-and-costs.md).
#pragma once

#include <cmath>

#include "sql/plan/plan.h"

namespace quorate::sql::cost {

inline constexpr double kSeek = 10;   // to begin a scan
inline constexpr double kFetch = 4;   // the row behind an index entry
inline constexpr double kLookup = 7;  // one key of a lookup join
inline constexpr double kSkip =
    500;                            // to find the next value of a column, which may be a round trip
inline constexpr double kLoop = 5;  // to start a sub-plan again
inline constexpr double kHashBuild = 2, kHashProbe = 1;
inline constexpr double kEvaluate = 0.25;
// Above this, planning a statement for its own values is a small part of running it.
inline constexpr double kWorthPlanning = 5000;
// A smaller table is read as one of this size would be: it may grow while its plan is cached.
inline constexpr double kSmallTableRows = 1000;

inline double sort(double rows) { return rows * std::log2(rows + 2) * 0.5; }

// The factor by which a test distorts the cost of one choice, so that other plans are taken. It is 1
// for seed 0, and otherwise between 1/1000 and 1000, the same for the same arguments.
double noise(uint64_t seed, uint64_t subject, uint64_t choice);

// Sets the costs of the node and of all below it.
void add_up(PlanNode* node);

}  // namespace quorate::sql::cost
