#include "sql/exec/operators/window_aggregate.h"

#include <algorithm>
#include <new>
#include <utility>

namespace quorate::sql {

void WindowAggregate::Destroy::operator()(void* state) const {
  destroy(state);
  ::operator delete(state);
}

WindowAggregate::State WindowAggregate::new_state() const {
  static_assert(__STDCPP_DEFAULT_NEW_ALIGNMENT__ >= 16);
  void* state = ::operator new(ops_.size);
  ops_.init(state);
  return State(state, Destroy{ops_.destroy});
}

// The nodes of level 0 are the rows.
Status WindowAggregate::add_node(void* state, size_t level, size_t index) {
  ++work_;
  if (level == 0) {
    const size_t width = step_.args.size();
    const std::span<const Datum> args = std::span(arguments_.values).subspan(index * width, width);
    if (!arguments_.wanted[index]) return Status();
    for (const Datum& d : args)
      if (d.is_null() && step_.call->aggregate->skips_nulls) return Status();
    return ops_.step(*context_.eval, state, args);
  }
  if (tree_.size() < level) tree_.resize(level);
  std::vector<State>& nodes = tree_[level - 1];
  if (nodes.size() <= index) nodes.resize(index + 1);
  if (nodes[index] == nullptr) {
    nodes[index] = new_state();
    for (size_t i = 0; i < kFanOut; ++i)
      RETURN_IF_ERROR(add_node(nodes[index].get(), level - 1, index * kFanOut + i));
    RETURN_IF_ERROR(held_.need(sizeof(State) + ops_.size + ops_.memory(nodes[index].get())));
  }
  return ops_.merge(*context_.eval, state, nodes[index].get());
}

Status WindowAggregate::add_run(RowRun run, bool by_tree) {
  while (run.size() > 0) {
    size_t level = 0, rows = 1;
    for (; by_tree && run.begin % (rows * kFanOut) == 0 && rows * kFanOut <= run.size(); ++level)
      rows *= kFanOut;
    RETURN_IF_ERROR(add_node(state_.get(), level, run.begin / rows));
    run.begin += rows;
    if (const size_t bytes = ops_.memory(state_.get()); bytes > state_bytes_)
      RETURN_IF_ERROR(held_.need(bytes - std::exchange(state_bytes_, bytes)));
  }
  return Status();
}

Result<Datum> WindowAggregate::over(const FrameRuns& frame, size_t* work) {
  if (state_ != nullptr && frame == frame_) return value_;
  context_.eval->collation = step_.collation;
  context_.eval->arg_types = step_.arg_types;
  context_.eval->result_type = step_.result;
  const bool first = state_ == nullptr;
  const bool grows = !first && frame[0].begin == frame_[0].begin && frame[0].end >= frame_[0].end &&
                     frame_[1].size() + frame_[2].size() == 0;
  FrameRuns missing = frame;
  if (grows)
    missing[0].begin = frame_[0].end;
  else
    state_ = new_state();
  for (const RowRun& run : missing)
    RETURN_IF_ERROR(add_run(run, !first && !grows && ops_.merge != nullptr));
  ASSIGN_OR_RETURN(Datum value, ops_.finish(*context_.eval, state_.get()));
  value_ = std::move(value).own();
  frame_ = frame;
  *work += std::exchange(work_, 0) + value_.heap_bytes() / 16;
  return value_;
}

}  // namespace quorate::sql
