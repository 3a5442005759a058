// Programs of scans (range/scan_program.h), which come from other nodes and run on stored bytes. What
// could go wrong: a malformed program or row is read past its end, a row is lost or counted twice, or
// a row's fate depends on the other rows of its page.
#include "range/eval/program_runner.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/input_reader.h"

namespace quorate::range {
namespace {

ValueForm draw_value_form(fuzz::InputReader& in) { return static_cast<ValueForm>(in.below(4)); }

// Mostly well formed, so that the inputs reach beyond the checks.
void draw_scan_steps(fuzz::InputReader& in, int depth, ScanExpression* out) {
  using enum ScanStepKind;
  const auto last = static_cast<uint64_t>(depth > 0 ? kChoose : kEntryField);
  ScanStep step{static_cast<ScanStepKind>(in.below(last + 1)), draw_value_form(in),
                static_cast<uint32_t>(in.below(4)), in.below(8), Bytes(in.take(in.below(11)))};
  size_t inputs = step.kind <= kEntryField ? 0 : 2;
  if (step.kind == kTrim || step.kind == kLike || step.kind == kIsNull || step.kind == kNot)
    inputs = 1;
  if (step.kind == kChoose) inputs = 3;
  if (step.kind == kCompare) inputs = step.arity;
  if (step.kind == kKeyField || step.kind == kRowKeyField)
    for (char& kind : step.bytes) kind = "wbsdWBSD?"[static_cast<uint8_t>(kind) % 9];
  if (depth > 0 && in.below(32) == 31) inputs = in.below(3);
  for (; inputs > 0; --inputs) draw_scan_steps(in, depth - 1, out);
  out->steps.push_back(std::move(step));
}

ScanExpression draw_scan_expression(fuzz::InputReader& in) {
  ScanExpression out;
  draw_scan_steps(in, static_cast<int>(in.below(4)), &out);
  return out;
}

ScanProgram draw_scan_program(fuzz::InputReader& in) {
  const auto slot = [&in] { return static_cast<uint32_t>(in.below(4)); };
  ScanProgram out;
  for (uint64_t n = in.below(3); n > 0; --n) {
    out.tests.push_back({slot(),
                         draw_value_form(in),
                         static_cast<uint32_t>(in.below(16)),
                         {Bytes(in.take(in.below(4)))}});
    if (in.below(2) == 0) out.tests.back().condition = draw_scan_expression(in);
  }
  for (uint64_t n = in.below(3); n > 0; --n) {
    out.aggregates.push_back(
        {static_cast<PartialFunction>(in.below(5)), slot(), draw_value_form(in)});
    if (in.below(2) == 0) out.aggregates.back().argument = draw_scan_expression(in);
  }
  if (in.below(4) == 0) out.group_slots.push_back(slot());
  if (in.below(4) == 0) out.group_keys.push_back({draw_scan_expression(in), draw_value_form(in)});
  if (in.below(2) == 0)
    out.first_rows = {in.below(4), draw_scan_expression(in), in.below(2) == 0, in.below(2) == 0};
  out.unused_slots = in.word();
  return out;
}

// Any bytes, or a row of three slots that hold any bytes.
Bytes draw_scanned_value(fuzz::InputReader& in) {
  if (in.below(4) == 0) return Bytes(in.take(in.below(40)));
  Bytes head{static_cast<char>(kRowFormat), 3, static_cast<char>(in.byte() & in.byte())}, data;
  for (int slot = 0; slot < 3; ++slot) {
    data += in.take(in.below(12));
    head.push_back(static_cast<char>(data.size()));
  }
  return head + data;
}

void check_used_slots(BytesView whole, BytesView narrowed, uint64_t unused) {
  RowView a, b;
  if (whole == narrowed) return;
  CHECK(a.parse(whole) && b.parse(narrowed));
  for (uint32_t slot = 0; slot < a.count; ++slot) {
    if ((unused >> std::min(slot, 63u) & 1) != 0) continue;
    CHECK(slot < b.count && a.is_null(slot) == b.is_null(slot));
    BytesView x, y;
    CHECK(a.is_null(slot) || (a.bytes(slot, &x) && b.bytes(slot, &y) && x == y));
  }
}

// Gives which rows are returned.
std::vector<bool> run_in_pages(const ScanProgram& program, std::span<const storage::RowRef> rows,
                               size_t page_rows) {
  ProgramRunner runner(program, ProgramRunner::Answer::kOfScan, true);
  RowSet out;
  for (size_t at = 0; at < rows.size(); at += page_rows) {
    const auto page = rows.subspan(at, std::min(page_rows, rows.size() - at));
    runner.run(page, first_lanes(page.size()), out);
  }
  const ScanSummary summary = runner.finish(out);
  CHECK(summary.rows() + out.size() == rows.size());
  std::vector<bool> returned(rows.size());
  for (size_t i = 0; i < out.size(); ++i) {
    const size_t number = out.ts(i).packed;
    CHECK(!returned[number] && (i == 0 || out.ts(i - 1) < out.ts(i)));
    returned[number] = true;
    check_used_slots(rows[number].value, out.value(i), program.unused_slots);
  }
  for (size_t a = 0; a < program.aggregates.size(); ++a) {
    uint64_t count = 0;
    for (const PartialGroup& group : summary.groups) count += group.values[a].count;
    const bool counts_rows = program.aggregates[a].function == PartialFunction::kCountRows;
    CHECK(counts_rows ? count == summary.aggregated : count <= summary.aggregated);
  }
  return returned;
}

}  // namespace

FUZZ_TARGET(scan_program) {
  fuzz::InputReader in(input);
  const ScanProgram program = draw_scan_program(in);
  std::vector<std::pair<Bytes, Bytes>> stored;
  while (!in.done() && stored.size() < 3 * kPageRows) {
    Bytes key(in.take(in.below(24)));
    stored.emplace_back(std::move(key), draw_scanned_value(in));
  }
  std::vector<storage::RowRef> rows;
  for (const auto& [key, value] : stored) rows.push_back({key, value, Timestamp(rows.size())});
  CHECK(run_in_pages(program, rows, kPageRows) == run_in_pages(program, rows, 1));
}

FUZZ_SEEDS(scan_program) {
  std::vector<Bytes> out(400);
  uint64_t state = 1;
  for (Bytes& seed : out) {
    for (int i = 0; i < 1500; ++i) {
      state = state * 6364136223846793005 + 1442695040888963407;
      // Small bytes make tags, signs and scales that can be read.
      seed.push_back(static_cast<char>(state >> (state >> 30 & 1 ? 56 : 62)));
    }
  }
  return out;
}

}  // namespace quorate::range
