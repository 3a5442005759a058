// Window functions over sorted rows, one partition at a time. The partition's rows may go to a
// temporary file; the functions' arguments stay in memory and are counted.
#include <deque>
#include <optional>

#include "sql/exec/operators/window_aggregate.h"
#include "sql/exec/spill/kept_rows.h"
#include "sql/plan/nodes/aggregate.h"

namespace quorate::sql {
namespace {

// One call's values for the rows of a partition, in their order.
class WindowValues {
 public:
  WindowValues(const WindowStep& window_step, const WindowNode& node, const PeerGroups& peers,
               ExecContext& context)
      : step(window_step),
        frames(step.call->frame, node.sort, peers, *context.eval),
        peers_(peers),
        context_(context) {}

  void start_partition() {
    arguments.values.clear();
    arguments.wanted.clear();
    buckets_ = 0;
    if (step.call->aggregate != nullptr) aggregate_.emplace(step, arguments, context_);
  }

  Result<Datum> value(size_t row, size_t group, size_t* work) {
    switch (step.call->function) {
      case WindowFunction::kRowNumber:
        return ordinal(row);
      case WindowFunction::kRank:
        return ordinal(peers_.start(group));
      case WindowFunction::kDenseRank:
        return ordinal(group);
      case WindowFunction::kPercentRank:
        return ratio(peers_.start(group), std::max<size_t>(peers_.rows - 1, 1));
      case WindowFunction::kCumeDist:
        return ratio(peers_.start(group + 1), peers_.rows);
      case WindowFunction::kNtile:
        return bucket(row);
      case WindowFunction::kLag:
        return neighbour(row, -1);
      case WindowFunction::kLead:
        return neighbour(row, 1);
      case WindowFunction::kFirstValue:
      case WindowFunction::kLastValue:
      case WindowFunction::kNthValue:
      case WindowFunction::kAggregate:
        break;
    }
    ASSIGN_OR_RETURN(FrameRuns frame, frames.find(row, group));
    return aggregate_ ? aggregate_->over(frame, work) : pick(frame, row);
  }

  const WindowStep& step;
  FrameFinder frames;
  WindowArguments arguments;

 private:
  static Datum ordinal(size_t before) { return Datum::of_int(static_cast<int64_t>(before) + 1); }
  static Datum ratio(size_t a, size_t b) {
    return Datum::of_double(static_cast<double>(a) / static_cast<double>(b));
  }
  const Datum& argument(size_t row, size_t i) const {
    return arguments.values[row * step.args.size() + i];
  }

  // The first argument that is not null holds for the rest of the partition.
  Result<Datum> bucket(size_t row) {
    if (buckets_ == 0) {
      const Datum& count = argument(row, 0);
      if (count.is_null()) return Datum::null();
      if (count.as_int() <= 0)
        return invalid_argument("argument of ntile must be greater than zero",
                                sqlstate::kInvalidArgumentForNtile);
      buckets_ = static_cast<size_t>(count.as_int());
      first_in_buckets_ = row;
    }
    row -= first_in_buckets_;
    const size_t size = peers_.rows / buckets_, larger = peers_.rows % buckets_;
    return ordinal(row < larger * (size + 1) ? row / (size + 1) : (row - larger) / size);
  }

  Datum neighbour(size_t row, int64_t distance) const {
    if (step.args.size() > 1) {
      if (argument(row, 1).is_null()) return Datum::null();
      distance *= argument(row, 1).as_int();
    }
    const int64_t at = static_cast<int64_t>(row) + distance;
    if (at >= 0 && static_cast<size_t>(at) < peers_.rows)
      return argument(static_cast<size_t>(at), 0);
    return step.args.size() > 2 ? argument(row, 2) : Datum::null();
  }

  Result<Datum> pick(const FrameRuns& frame, size_t row) const {
    size_t nth = 1;
    if (step.call->function == WindowFunction::kLastValue) {
      nth = std::max(nth, frame[0].size() + frame[1].size() + frame[2].size());
    } else if (step.call->function == WindowFunction::kNthValue) {
      const Datum& given = argument(row, 1);
      if (given.is_null()) return Datum::null();
      if (given.as_int() <= 0)
        return invalid_argument("argument of nth_value must be greater than zero",
                                sqlstate::kInvalidArgumentForNthValue);
      nth = static_cast<size_t>(given.as_int());
    }
    for (const RowRun& run : frame) {
      if (nth <= run.size()) return argument(run.begin + nth - 1, 0);
      nth -= run.size();
    }
    return Datum::null();
  }

  const PeerGroups& peers_;
  ExecContext& context_;
  std::optional<WindowAggregate> aggregate_;
  size_t buckets_ = 0, first_in_buckets_ = 0;
};

class WindowOperator : public OperatorOf<WindowNode> {
 public:
  WindowOperator(const WindowNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        input_(make_operator(*node.children[0], context, outer)),
        input_width_(node.children[0]->width),
        peer_(input_width_) {
    for (const WindowStep& step : node.windows) {
      calls_.emplace_back(step, node, peers_, context);
      by_value_ |= step.call->frame.by_value();
    }
  }

  runtime::Task<Status> open() override {
    incoming_.reset(0);
    outgoing_.reset(0);
    taken_ = given_ = row_ = peers_.rows = 0;
    ended_ = has_offsets_ = false;
    return input_->open();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    for (; !out->full(); ++row_) {
      if (row_ == peers_.rows) CO_RETURN_IF_ERROR(co_await read_partition());
      if (peers_.rows == 0) break;
      if (given_ == outgoing_.rows()) {
        outgoing_.reset(input_width_);
        given_ = 0;
        CO_RETURN_IF_ERROR(co_await rows_->read(row_, &outgoing_));
      }
      if (row_ == peers_.start(group_ + 1)) ++group_;
      const std::span<Datum> from = outgoing_.row(given_++), to = out->add();
      for (size_t i = 0; i < input_width_; ++i) to[i] = std::move(from[i]).own();
      for (size_t i = 0; i < calls_.size(); ++i) {
        size_t work = 1;
        CO_ASSIGN_OR_RETURN(to[input_width_ + i], calls_[i].value(row_, group_, &work));
        if (tired(work)) CO_RETURN_IF_ERROR(co_await breathe());
      }
    }
    co_return Status();
  }

 private:
  // Leaves no rows at the end of the input.
  runtime::Task<Status> read_partition() {
    rows_.emplace(context_, input_width_);
    peers_.starts.clear();
    peers_.values.clear();
    peers_.rows = row_ = group_ = 0;
    held_.clear();
    for (WindowValues& call : calls_) call.start_partition();
    while (!ended_) {
      if (taken_ == incoming_.rows()) {
        CO_RETURN_IF_ERROR(co_await input_->next(&incoming_));
        taken_ = 0;
        ended_ = incoming_.rows() == 0;
        if (tired(incoming_.rows())) CO_RETURN_IF_ERROR(co_await breathe());
        continue;
      }
      const std::span<const Datum> row = incoming_.row(taken_);
      if (peers_.rows > 0 && compare_rows(node_.partition, peer_, row) != 0) break;
      ++taken_;
      Frame f = frame(row);
      if (!std::exchange(has_offsets_, true)) CO_RETURN_IF_ERROR(set_offsets(f));
      note_peer(row);
      for (WindowValues& call : calls_) {
        const bool wanted = !call.step.filter.valid() || call.step.filter.holds(f);
        CO_RETURN_IF_ERROR(f.error);
        call.arguments.wanted.push_back(wanted);
        for (const CompiledExpr& e : call.step.args) {
          Datum value;
          if (wanted) CO_RETURN_IF_ERROR(evaluate(e, f, &value));
          hold(value, &call.arguments.values);
        }
      }
      held_.add(calls_.size());
      rows_->add(row);
      if (rows_->full()) CO_RETURN_IF_ERROR(co_await rows_->relieve());
      if (held_.bytes() > limits::kShareLeast) CO_RETURN_IF_ERROR(context_.memory.check());
    }
    co_return Status();
  }

  Status set_offsets(const Frame& f) {
    for (WindowValues& call : calls_) {
      for (const bool end : {false, true}) {
        const CompiledExpr& e = end ? call.step.end_offset : call.step.start_offset;
        if (!e.valid()) continue;
        Datum offset;
        if (!e.eval(f, &offset)) return f.error;
        RETURN_IF_ERROR(call.frames.set_offset(end, std::move(offset), e.type().oid));
      }
    }
    return Status();
  }

  void note_peer(std::span<const Datum> row) {
    if (peers_.rows == 0 || compare_rows(node_.sort, peer_, row) != 0) {
      peers_.starts.push_back(peers_.rows);
      held_.add(sizeof(size_t));
      if (by_value_) hold(row[node_.sort[0].slot], &peers_.values);
      for (const auto* keys : {&node_.partition, &node_.sort})
        for (const SortKey& key : *keys) peer_[key.slot] = row[key.slot].own();
    }
    ++peers_.rows;
  }

  void hold(const Datum& value, std::vector<Datum>* list) {
    list->push_back(value.own());
    held_.add(sizeof(Datum) + list->back().heap_bytes());
  }

  OperatorPtr input_;
  const uint32_t input_width_;
  std::vector<Datum> peer_;  // the keys of the last row that was read
  PeerGroups peers_;
  std::deque<WindowValues> calls_;
  std::optional<KeptRows> rows_;
  RowBatch incoming_, outgoing_;
  size_t taken_ = 0, given_ = 0;  // of these two
  size_t row_ = 0, group_ = 0;    // the next to leave
  bool by_value_ = false, has_offsets_ = false, ended_ = false;
};

}  // namespace

OperatorPtr make_window(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<WindowOperator>(node, context, outer);
}

}  // namespace quorate::sql
