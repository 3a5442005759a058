#include "pgwire/seating.h"

#include <algorithm>

namespace quorate::pgwire {

void Seating::change(runtime::Spread spread) {
  const auto state = state_.lock();
  state->exchanges.assign(spread.reactors + 1, Exchange());
  state->spread = std::move(spread);
  ++round_;
}

std::optional<runtime::CoreId> Seating::deal(Ticket* ticket, int incoming_cpu) {
  const auto state = state_.lock();
  if (state->freezes > 0) return std::nullopt;
  const uint32_t reactors = state->spread.reactors;
  runtime::CoreId to = (runtime::this_core() + 1) % (reactors + 1);
  if (!state->spread.shuffle) {
    if (ticket->round == round_)
      to = state->follow_packets(incoming_cpu);
    else
      to = reactors == 0 ? runtime::kStoreCore : 1 + state->dealt++ % reactors;
    *ticket = {.round = round_};
  }
  if (to == runtime::this_core()) return std::nullopt;
  ++state->under_way;
  return to;
}

runtime::CoreId Seating::State::follow_packets(int cpu) {
  const runtime::CoreId here = runtime::this_core();
  const auto bound = std::ranges::find(spread.cpus, cpu);
  const auto there = static_cast<runtime::CoreId>(bound - spread.cpus.begin() + 1);
  if (bound == spread.cpus.end() || there == here || there > spread.reactors) return here;
  Exchange &from = exchanges[here], &to = exchanges[there];
  const bool moves = to.gained < from.gained || (to.gained == from.gained && to.waiting);
  from.waiting = !moves;
  if (!moves) return here;
  to.waiting = false;
  --from.gained;
  ++to.gained;
  return there;
}

}  // namespace quorate::pgwire
