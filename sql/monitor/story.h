// A transaction's trace as it is shown: steps in order, each with a sentence, and their sums.
#pragma once

#include "sql/monitor/consensus_info.h"
#include "sql/monitor/wording.h"
#include "txn/trace.h"

namespace quorate::sql {

struct StoryLine {
  std::string_view kind;
  std::string text;
  std::optional<int64_t> start_ns, duration_ns;
  std::vector<std::pair<std::string_view, std::string>> fields;  // values in JSON
  std::vector<StoryLine> events;
};

struct Story {
  enum class Outcome : uint8_t { kOpen, kCommitted, kReadOnly, kRolledBack, kUnknown };
  const txn::Trace* trace = nullptr;
  TxnId transaction;
  Outcome outcome = Outcome::kOpen;
  int64_t total_ns = 0;
  std::string page;  // a URL, or empty

  // By write_story():
  std::vector<StoryLine> steps;
  std::map<std::pair<NodeId, NodeId>, int64_t> links;  // the lower node first
  std::optional<int64_t> predicted_ns;                 // unknown if a step or link is missing
};

ProposalsByNode proposals_of(const txn::Trace& trace);
void write_story(const range::ReplicationReport& report, const RowNames& names, Story* story);

// Lines, without a final newline.
std::string story_text(const Story& story, bool timing);
// An object, indented as a member of EXPLAIN's.
std::string story_json(const Story& story, bool timing);

}  // namespace quorate::sql
