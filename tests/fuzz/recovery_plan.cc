// Any replicas on three survivors, as the input of a recovery. What could go wrong: the plan leaves
// a key to nobody, gives it to two, or takes it from a range that serves.
#include "range/recovery/plan.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/input_reader.h"

namespace quorate::range::recovery {
namespace {

constexpr uint64_t kSurvivors = 3, kSurveyedMax = 30;

Bytes border_of(uint8_t byte) { return Bytes(byte != 0, static_cast<char>(byte)); }

// Ten bytes: range, start, end, generation, voters, flags, applied, unapplied, term, merge.
void draw_replica(fuzz::InputReader& in, NodeSurvey& node) {
  ReplicaSurvey r{node.node, ReplicaId(node.node.value)};
  r.descriptor.id = RangeId(1 + in.below(8));
  r.descriptor.span.start = border_of(in.byte());
  r.descriptor.span.end = border_of(in.byte());
  r.descriptor.generation = in.below(8);
  for (uint64_t id = 1, voters = in.byte(); voters != 0; ++id, voters /= 2) {
    if (voters % 2 == 0) continue;
    r.conf.voters.emplace(id);
    r.conf.stores.emplace(id, id);
  }
  const uint8_t flags = in.byte();
  r.has_rows = (flags & 1) != 0;
  r.serves = (flags & 2) != 0;
  r.damaged = (flags & 4) != 0;
  r.busy = (flags & 8) != 0;
  r.has_damaged_rows = (flags & 16) != 0;
  r.applied = LogIndex(in.byte());
  r.end.index = LogIndex(r.applied.value + in.below(4));
  r.end.term = Term(in.below(4));
  if (const uint64_t merge = in.byte(); merge != 0)
    r.merge = {r.end.index, RangeId(1 + merge % 8), merge / 8 % 8};
  if ((flags & 32) != 0) node.absorbed.push_back(r.descriptor.id);
  if ((flags & 64) != 0)
    node.kept.push_back(r.descriptor);
  else
    node.replicas.push_back(r);
}

}  // namespace

FUZZ_TARGET(recovery_plan) {
  fuzz::InputReader in(input);
  Situation situation;
  for (uint64_t id = 1; id <= kSurvivors; ++id) situation.survivors.push_back({NodeId(id)});
  for (uint64_t n = 0; n < kSurveyedMax && !in.done(); ++n)
    draw_replica(in, situation.survivors[in.below(kSurvivors)]);
  const Plan made = plan(situation);
  for (int byte = 0; byte <= UINT8_MAX; ++byte) {
    const Bytes key = border_of(static_cast<uint8_t>(byte));
    const auto has_key = [&](const auto& part) { return part.span.contains(key); };
    const bool served = std::ranges::any_of(made.serving, has_key);
    CHECK(std::ranges::count_if(made.losses, has_key) == (served ? 0 : 1));
  }
}

// A missed split; a witness with a longer log; a merge with kept rows; a range that serves.
FUZZ_SEEDS(recovery_plan) {
  const Bytes whole{0, 4, 'a', 'z', 1, 0x73, 1, 10, 0, 1, 0};
  return {whole + Bytes{1, 4, 'a', 'm', 2, 0x73, 1, 20, 0, 1, 0},
          whole + Bytes{1, 4, 'a', 'z', 1, 0x73, 0, 10, 3, 1, 0},
          Bytes{0, 4, 'a', 'm', 2, 0x73, 1, 20, 1, 1, 21, 0, 5, 'm', 'z', 2, 0, 96},
          whole + Bytes{2, 4, 'a', 'm', 3, 4, 3, 30, 0, 2, 0}};
}

}  // namespace quorate::range::recovery
