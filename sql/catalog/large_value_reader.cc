#include "sql/catalog/large_value_reader.h"

#include <deque>

#include "base/defect.h"
#include "base/mark.h"
#include "base/memory.h"
#include "runtime/fiber.h"
#include "sql/catalog/row_pieces.h"
#include "values/functions/eval_context.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Of one read, and so about what is loaded before it is asked for.
constexpr size_t kPiecesAtOnce = 64;

// The pieces [first, end) of a value.
struct PieceRun {
  const LargeValue* value;
  uint32_t first, end;
  Bytes content = {};
};

PieceRun all_pieces_of(const LargeValue* value) { return {value, 0, value->ref().pieces()}; }

// Leaves `first` of each run at its `end`.
Task<Status> read_piece_runs(const PieceSource* source, std::span<PieceRun> runs) {
  CO_RETURN_IF_ERROR(within_limits(AllocationLimit::kAnySize, [runs] {
    for (PieceRun& run : runs)
      run.content.reserve(
          std::min(run.value->ref().size(), (run.end - run.first) * LargeValueRef::kPieceBytes));
    return Status();
  }));
  while (!runs.empty()) {
    std::vector<Bytes> keys;
    for (const PieceRun& run : runs)
      for (uint32_t n = run.first; n < run.end && keys.size() < kPiecesAtOnce; ++n)
        keys.push_back(run.value->key_of_piece(n));
    Task<Result<range::RowSet>> read = (*source)(std::move(keys));
    CO_ASSIGN_OR_RETURN(const range::RowSet pieces, co_await read);
    for (size_t i = 0; i < pieces.size(); ++i) {
      PieceRun& run = runs.front();
      const BytesView piece = pieces.present(i) ? pieces.value(i) : BytesView();
      CO_RETURN_IF_ERROR(run.value->ref().append_piece(piece, run.first, &run.content));
      if (++run.first == run.end) runs = runs.subspan(1);
    }
  }
  co_return Status();
}

Task<Status> load_from(PieceSource source, std::vector<LargeValue*> values) {
  std::vector<PieceRun> runs;
  runs.reserve(values.size());
  for (const LargeValue* value : values) runs.push_back(all_pieces_of(value));
  CO_RETURN_IF_ERROR(co_await read_piece_runs(&source, runs));
  for (size_t i = 0; i < values.size(); ++i)
    CO_RETURN_IF_ERROR(values[i]->set_content(std::exchange(runs[i].content, {})));
  co_return Status();
}

PieceSource pieces_of_moment(txn::Transaction* txn, txn::ReadMoment moment) {
  return [txn, moment](std::vector<Bytes> keys) { return txn->get_at(moment, std::move(keys)); };
}

std::vector<LargeValue*> unloaded_among(std::span<const Datum> values) {
  std::vector<LargeValue*> out;
  for (const Datum& d : values) {
    LargeValue* const value = LargeValue::in(d);
    if (value != nullptr && !value->is_loaded() && std::ranges::count(out, value) == 0)
      out.push_back(value);
  }
  return out;
}

}  // namespace

PieceSource pieces_in(txn::Transaction* txn, Timestamp at) {
  return pieces_of_moment(txn, {at, txn->statement_number()});
}

Task<Status> load_large_values(PieceSource source, std::span<Datum> row) {
  std::vector<LargeValue*> values = unloaded_among(row);
  CO_RETURN_IF_ERROR(co_await load_from(std::move(source), std::move(values)));
  for (Datum& d : row) d.resolve();
  co_return Status();
}

Task<Result<Bytes>> with_large_values(PieceSource source, BytesView key, BytesView value) {
  const Status damaged = corruption("a large value does not match its row");
  range::RowView row;
  if (!row.parse(value)) co_return damaged;
  RowPieces whole(row.count);
  std::deque<PieceRun> runs;
  for (uint32_t slot = 0; slot < row.count; ++slot) {
    if (!row.is_reference(slot)) {
      if (!whole.add_slot(row, slot)) co_return damaged;
      continue;
    }
    LargeValueRef ref;
    if (BytesView stored; !row.bytes(slot, &stored) || !ref.parse(stored)) co_return damaged;
    const Datum large = LargeValue::bare(key, slot, ref, false);
    PieceRun& run = runs.emplace_back(all_pieces_of(LargeValue::in(large)));
    const std::span<PieceRun> one(&run, 1);
    CO_RETURN_IF_ERROR(co_await read_piece_runs(&source, one));
    if (LargeValueRef::of(run.content) != ref) co_return damaged;
    whole.add(run.content);
  }
  Bytes out;
  whole.write(out);
  out.append(behind_columns(value));
  co_return std::move(out);
}

// --- LargeValueReader ---

LargeValueReader::~LargeValueReader() {
  for (const auto& [slot, column] : columns_)
    for (LargeValue* value : column.waiting) value->reader_ = nullptr;
}

void LargeValueReader::adopt(std::span<const Datum> row, Timestamp at) {
  for (const Datum& d : row) {
    LargeValue* const value = LargeValue::in(d);
    if (value == nullptr || !value->is_bare()) continue;
    Column& column = columns_[value->slot_];
    value->place_ = column.waiting.insert(column.waiting.end(), value);
    value->serial_ = ++column.adopted;
    value->moment_ = {at, txn_->statement_number()};
    value->reader_ = this;
  }
}

void LargeValueReader::forget(LargeValue* value) {
  columns_.at(value->slot_).waiting.erase(value->place_);
  value->reader_ = nullptr;
}

Task<Status> LargeValueReader::load_together(std::vector<LargeValue*> values) {
  MARK("sql: a large value is loaded");
  for (auto first = values.begin(); first != values.end();) {
    const txn::ReadMoment moment = (*first)->moment_;
    const auto end = std::stable_partition(
        first, values.end(), [moment](const LargeValue* v) { return v->moment_ == moment; });
    std::vector<LargeValue*> alike(std::exchange(first, end), end);
    const Status read = co_await load_from(pieces_of_moment(txn_, moment), std::move(alike));
    if (read.code() == StatusCode::kCorruption && txn_->has_guessed())
      co_return aborted("the guessed row has not been committed");
    CO_RETURN_IF_ERROR(read);
  }
  co_return Status();
}

Task<Status> LargeValueReader::load(std::span<Datum> values) {
  std::vector<LargeValue*> unloaded = unloaded_among(values);
  CHECK(std::ranges::none_of(unloaded, &LargeValue::is_bare));
  if (!unloaded.empty()) CO_RETURN_IF_ERROR(co_await load_together(std::move(unloaded)));
  for (Datum& d : values) d.resolve();
  co_return Status();
}

void LargeValueReader::wait_for(Task<Status> read) const {
  if (eval_ != nullptr && eval_->rehearses)
    throw Refusal(failed_precondition("a large value is not loaded in a rehearsal"));
  if (!runtime::Fiber::has_spare_stack()) throw Refusal(out_of_memory());
  const AllocationLimit::Lifted lifted;  // of the expression that asks
  if (Status s = runtime::Fiber::wait(std::move(read)); !s.ok()) throw Refusal(std::move(s));
}

// While a statement asks for the values of a column one after another, ever more are loaded at once.
void LargeValueReader::load_now(LargeValue* value) {
  Column& column = columns_.at(value->slot_);
  column.ahead = value->serial_ == column.last_loaded + 1 && column.last_loaded > 0
                     ? std::min(2 * column.ahead + 1, kPiecesAtOnce)
                     : 0;
  std::vector<LargeValue*> values(1, value);
  size_t pieces = value->ref().pieces();
  for (auto next = std::next(value->place_);
       next != column.waiting.end() && values.size() <= column.ahead; ++next) {
    if ((pieces += (*next)->ref().pieces()) > kPiecesAtOnce) break;
    values.push_back(*next);
  }
  column.last_loaded = values.back()->serial_;
  wait_for(load_together(std::move(values)));
}

Datum LargeValueReader::read_part(LargeValue* value, size_t offset, size_t size) {
  constexpr size_t kPiece = LargeValueRef::kPieceBytes;
  if (size == 0) return Datum::of_bytes("");
  PieceRun run{value, static_cast<uint32_t>(offset / kPiece),
               static_cast<uint32_t>((offset + size - 1) / kPiece + 1)};
  const PieceSource source = pieces_of_moment(txn_, value->moment_);
  wait_for(read_piece_runs(&source, {&run, 1}));
  return Datum::of_bytes(BytesView(run.content).substr(offset % kPiece, size));
}

}  // namespace quorate::sql
