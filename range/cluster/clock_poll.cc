#include "range/cluster/clock_poll.h"

#include <algorithm>
#include <cstdlib>

namespace quorate::range {
namespace {

using ClockAnswer = ClockPoll::Answer;

template <class Predicate>
bool most_answer(const ClockPoll& poll, Predicate predicate) {
  return 2 * static_cast<size_t>(std::ranges::count_if(poll.answers, predicate)) > poll.nodes;
}

bool has_wall(const ClockPoll& poll, const ClockAnswer& a, int64_t wall) {
  return std::abs(a.wall - wall) <= poll.bound;
}

bool may_have_time(const ClockPoll& poll, const ClockAnswer& a, int64_t time) {
  return std::abs(a.time - time) <= poll.bound + a.error;
}

// A starting node's time comes from its wall clock, so it yields to any that is in use.
std::optional<int64_t> leading_time(const ClockPoll& poll) {
  const bool cold = poll.is_cold_start();
  const int64_t own = poll.own().time;
  // A node without a store confirms whatever time it is asked about, and so could give two times a
  // majority each. It need not count once all have answered.
  const bool all_count = cold || poll.answers.size() < poll.nodes;
  std::optional<int64_t> common, latest;
  for (const ClockAnswer& a : poll.answers) {
    if (cold ? !has_wall(poll, a, poll.own().wall) : !a.has_started) continue;
    const int64_t time = may_have_time(poll, a, own) ? own : a.time;
    const auto confirms = [&](const ClockAnswer& b) {
      return (all_count || b.has_started) && may_have_time(poll, b, time);
    };
    if (most_answer(poll, confirms)) {
      if (time == own) return own;
      common = time;
    }
    latest = std::max(latest.value_or(time), time);
  }
  return common || poll.answers.size() < poll.nodes ? common : latest;
}

}  // namespace

bool ClockPoll::is_cold_start() const {
  return std::ranges::none_of(answers, &Answer::has_started);
}

int64_t ClockPoll::latest_floor() const {
  return std::ranges::max(answers, {}, &Answer::floor).floor;
}

bool ClockPoll::most_walls_agree() const {
  return most_answer(*this, [this](const Answer& a) { return has_wall(*this, a, own().wall); });
}

bool ClockPoll::most_walls_agree_and_are_kept() const {
  return own().wall_is_kept && most_answer(*this, [this](const Answer& a) {
           return a.wall_is_kept && has_wall(*this, a, own().wall);
         });
}

bool ClockPoll::own_wall_is_out() const {
  const auto differ = std::ranges::count_if(
      answers, [this](const Answer& a) { return !has_wall(*this, a, own().wall); });
  return 2 * (nodes - static_cast<size_t>(differ)) <= nodes;
}

std::optional<int64_t> ClockPoll::common_wall() const {
  for (const Answer& a : answers) {
    if (most_answer(*this, [&](const Answer& b) { return has_wall(*this, b, a.wall); }))
      return a.wall;
  }
  return std::nullopt;
}

std::optional<ClockPoll::Choice> ClockPoll::choose_time() const {
  const std::optional<int64_t> time = leading_time(*this);
  if (!time) return std::nullopt;
  const int64_t floor = latest_floor();
  if (floor <= *time + waited_out) return Choice{*time};
  // With all answers, the node leaps once, and knows the wall time at its new timestamps.
  if (answers.size() == nodes) return Choice{floor, floor - *time};
  if (own().has_started && own().floor <= *time + waited_out) return Choice{*time};
  return std::nullopt;
}

// A node follows one that has taken the same correction, which was just within the bound there.
bool ClockPoll::is_small_correction(int64_t time, int64_t to) const {
  if (std::abs(to - time) <= bound) return true;
  return std::abs(to - time) <= 2 * bound &&
         std::any_of(answers.begin() + 1, answers.end(),
                     [&](const Answer& a) { return a.is_trusted && may_have_time(*this, a, to); });
}

}  // namespace quorate::range
