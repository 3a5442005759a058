// The operations of an aggregate whose state is an object with step, finish and memory.
// With count_more, one step can stand for several rows.
#pragma once

#include <new>

#include "values/functions/registry.h"

namespace quorate::sql {

template <class State>
constexpr AggregateOps ops() {
  static_assert(alignof(State) <= 16);
  AggregateOps o;
  o.size = sizeof(State);
  o.init = [](void* s) { new (s) State(); };
  o.step = [](EvalContext& ctx, void* s, std::span<const Datum> a) -> Status {
    return static_cast<State*>(s)->step(ctx, a);
  };
  o.finish = [](EvalContext& ctx, void* s) -> Result<Datum> {
    return static_cast<State*>(s)->finish(ctx);
  };
  if constexpr (requires { &State::merge; }) {
    o.merge = [](EvalContext& ctx, void* s, const void* later) -> Status {
      return static_cast<State*>(s)->merge(ctx, *static_cast<const State*>(later));
    };
  }
  if constexpr (requires { &State::count_more; }) {
    o.add_partial = [](EvalContext& ctx, void* s, int64_t count, const Datum& result) -> Status {
      RETURN_IF_ERROR(static_cast<State*>(s)->step(ctx, {&result, 1}));
      static_cast<State*>(s)->count_more(count - 1);
      return {};
    };
  }
  o.destroy = [](void* s) { static_cast<State*>(s)->~State(); };
  o.memory = [](const void* s) -> size_t { return static_cast<const State*>(s)->memory(); };
  return o;
}

}  // namespace quorate::sql
