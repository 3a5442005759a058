// The tables below range::keys::kFirstUserTable, in which sql/ keeps its own rows. Frozen: on disk.
// A new one takes a number that has never been used, and a line in tests/contract_test.cc.
#pragma once

#include "base/ids.h"

namespace quorate::sql::reserved_table {

// sql/catalog/catalog_store.h
inline constexpr TableId kHead{1};
inline constexpr TableId kDescriptors{2};
inline constexpr TableId kLeases{3};
inline constexpr TableId kSequences{4};
inline constexpr TableId kGarbage{5};
inline constexpr TableId kTxnOutcomes{6};
inline constexpr TableId kTableLocks{7};

inline constexpr TableId kAdvisoryLocks{8};   // sql/services/advisory/lock_store.h
inline constexpr TableId kNotifications{9};   // sql/services/notify/queue_store.h
inline constexpr TableId kStatistics{12};     // sql/statistics/store.h
inline constexpr TableId kIndexBuilds{15};    // sql/catalog/index_build.h
inline constexpr TableId kLoginSecret{19};    // sql/auth/login_secret.h
inline constexpr TableId kJobRequests{30};    // sql/jobs/job_control.h
inline constexpr TableId kJobs{31};           // sql/jobs/job_table.h
inline constexpr TableId kBackups{32};        // backup/destination.h
inline constexpr TableId kSubscriptions{36};  // sql/jobs/subscription_state.h
inline constexpr TableId kChangeRecords{50};  // sql/catalog/change_record.h
inline constexpr TableId kOrigins{51};        // sql/catalog/origins.h

}  // namespace quorate::sql::reserved_table
