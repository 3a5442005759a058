#include "backup/restore/restore_copy.h"

#include "backup/format/blocking.h"
#include "backup/format/reader.h"
#include "base/memory_claim.h"
#include "base/ordered_encoding.h"
#include "range/interleaving.h"
#include "runtime/contain.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::backup {

using runtime::Task;

namespace {

constexpr size_t kCopiesAtOnce = 3;
// A larger row is renumbered on a helper thread.
constexpr size_t kRenumberedInStepMax = 1u << 20;
// Each index takes a run, and a range holds only so many (limits::kRangeRunsMax).
constexpr size_t kIndexesInPieceMax = 256;
// So a range has half the size at which it splits, and two are too large to merge.
constexpr size_t kCutsInRange = 4;

struct PieceToCopy {
  KeySpan span;
  size_t range = 0;  // ascending
};

// No piece reaches over a cut, and each begins and ends in what is wanted.
std::vector<PieceToCopy> pieces_to_copy(const std::vector<KeySpan>& wanted,
                                        const std::vector<Bytes>& cuts) {
  std::vector<PieceToCopy> out;
  size_t cut = 0, room = 0;
  for (KeySpan rest : wanted) {
    while (!rest.empty()) {
      for (; cut < cuts.size() && cuts[cut] <= rest.start; ++cut) room = 0;
      if (room == 0) {
        out.push_back({rest, cut / kCutsInRange});
        room = kIndexesInPieceMax;
      }
      --room;
      rest.start = cut < cuts.size() ? std::min(cuts[cut], rest.end) : rest.end;
      out.back().span.end = rest.start;
    }
  }
  return out;
}

Bytes copied_piece_name(size_t number) {
  Bytes name("c");
  put_ordered_u64(number, name);
  return name;
}

class ImageCopy {
 public:
  ImageCopy(const Context& context, const sql::JobRun& run, const OpenImage& source,
            const RestoredKeys& keys, const RenumberedTables& renumbered)
      : context_(context), run_(run), source_(source), keys_(keys), renumbered_(renumbered) {}

  Task<Result<CopiedRows>> run() {
    const std::vector<KeySpan> wanted = keys_.spans();
    if (wanted.empty()) co_return copied_;
    const KeySpan tables{wanted.front().start, wanted.back().end};
    CO_ASSIGN_OR_RETURN(const std::vector<Bytes> cuts,
                        co_await cut_points(source_.folder, source_.image, tables,
                                            context_.options.restore_piece_bytes, run_.cancel));
    pieces_ = pieces_to_copy(wanted, cuts);
    const sql::TransactionBody resume = [this](txn::Transaction* txn) { return find_missing(txn); };
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &resume, run_.cancel));
    std::vector<Task<bool>> workers;
    for (size_t i = 0; i < kCopiesAtOnce; ++i) workers.push_back(work());
    (void)co_await runtime::when_all(*context_.env.executor, std::move(workers));
    CO_RETURN_IF_ERROR(failure_);
    co_return copied_;
  }

 private:
  Task<Status> find_missing(txn::Transaction* txn) {
    const Bytes first = copied_piece_name(0);
    CO_ASSIGN_OR_RETURN(const auto records,
                        co_await sql::read_job_pieces(txn, run_.claim.id, first));
    copied_ = {0, txn->read_timestamp()};
    missing_.clear();
    for (size_t number = 0; number < pieces_.size(); ++number) {
      const Bytes name = copied_piece_name(number);
      const auto record = std::ranges::lower_bound(records, name, {}, &sql::JobPiece::name);
      CopiedPiece piece;
      if (record != records.end() && record->name == name)
        CO_RETURN_IF_ERROR(decode(record->value, piece));
      if (piece.span == pieces_[number].span)
        copied_.rows += piece.rows;
      else
        missing_.push_back(number);
    }
    done_ = pieces_.size() - missing_.size();
    co_return co_await save_progress(txn);
  }

  // After a failure the others finish their pieces, so a shortage that they share ends.
  Task<bool> work() {
    while (failure_.ok() && !missing_.empty()) {
      const size_t number = missing_.front();
      missing_.pop_front();
      Task<Status> copying = runtime::contained(&context_.env, "restoring rows", copy(number));
      Status copied = co_await copying;
      if (failure_.ok()) failure_ = std::move(copied);
    }
    co_return failure_.ok();
  }

  // Only now, since empty ranges merge soon. The part that is split off is still empty.
  Task<void> split_behind(size_t number) {
    const auto next =
        std::ranges::upper_bound(pieces_, pieces_[number].range, {}, &PieceToCopy::range);
    if (next == pieces_.end() || std::exchange(split_before_, next->range) == next->range)
      co_return;
    Task<Status> splitting = context_.split(keys_.border(next->span.start));
    const Status split = co_await splitting;
    // Then the range splits when it has grown.
    if (!split.ok()) context_.env.log.debug("restore: could not split: {}", split.message());
  }

  Task<Status> copy(size_t number) {
    co_await split_behind(number);
    const txn::TxnOptions options;
    const auto txn = context_.client.begin(options);
    txn->set_cancel(run_.cancel);
    txn->begin_statement();
    CopiedPiece piece;
    piece.span = pieces_[number].span;
    CO_ASSIGN_OR_RETURN(piece.rows, co_await load(txn.get(), piece.span));
    sql::JobPiece record{copied_piece_name(number), encode(piece)};
    CO_RETURN_IF_ERROR(co_await sql::put_job_piece(txn.get(), run_.claim, std::move(record)));
    CO_RETURN_IF_ERROR(co_await txn->commit());
    ++done_;
    copied_.rows += piece.rows;
    copied_.until.forward(txn->commit_timestamp());
    // Apart, or the pieces would wait for each other's runs.
    const sql::TransactionBody report = [this](txn::Transaction* t) { return save_progress(t); };
    co_return co_await sql::in_transaction(&context_.client, &report, run_.cancel);
  }

  Task<Result<uint64_t>> load(txn::Transaction* txn, KeySpan span) {
    MemoryClaim memory;  // the transaction claims its own
    CO_RETURN_IF_ERROR(memory.raise_to(Reader::memory_bytes(source_.image)));
    Reader reader(source_.folder, source_.image, std::move(span), run_.cancel);
    uint64_t loaded = 0;
    for (Bytes key;;) {
      CO_RETURN_IF_ERROR(run_.cancel.status());
      CO_ASSIGN_OR_RETURN(const RowChunk rows, co_await reader.next());
      if (rows.empty()) break;
      for (size_t i = 0; i < rows.size(); ++i) {
        if (!keys_.translate(rows.key(i), &key)) continue;
        if (const RenumberedRows* table = renumbered_table(rows.key(i))) {
          CO_RETURN_IF_ERROR(co_await load_renumbered(txn, table, &rows, i));
        } else {
          CO_RETURN_IF_ERROR(txn->load(key, rows.value(i), /*must_be_absent=*/false));
        }
        ++loaded;
      }
      CO_RETURN_IF_ERROR(co_await txn->relieve());
      co_await runtime::yield(*context_.env.executor);
    }
    CO_RETURN_IF_ERROR(co_await txn->settle());
    co_return loaded;
  }

  const RenumberedRows* renumbered_table(BytesView key) const {
    if (renumbered_.empty()) return nullptr;
    TableId storage;
    IndexId index;
    BytesView rest;
    range::keys::parse_table_key(range::keys::index_form(key), storage, index, rest);
    const auto found = renumbered_.find(storage);
    return found != renumbered_.end() ? &found->second : nullptr;
  }

  Task<Status> load_renumbered(txn::Transaction* txn, const RenumberedRows* table,
                               const RowChunk* rows, size_t at) {
    Bytes key = range::keys::index_form(rows->key(at));
    const BytesView value = rows->value(at);
    CO_ASSIGN_OR_RETURN(const auto entries,
                        co_await renumbered_entries(&context_, table, key, value));
    for (const RenumberedRows::Entry& entry : entries)
      if (keys_.translate(range::keys::stored_key(entry.key), &key))
        CO_RETURN_IF_ERROR(txn->load(key, entry.value, /*must_be_absent=*/false));
    co_return co_await txn->relieve();  // a row grows by the defaults of added columns
  }

  Task<Status> save_progress(txn::Transaction* txn) const {
    return sql::save_job_progress(
        txn, run_.claim,
        {.phase = "copying rows", .done = done_, .total = pieces_.size(), .rows = copied_.rows});
  }

  const Context& context_;
  const sql::JobRun& run_;
  const OpenImage& source_;
  const RestoredKeys& keys_;
  const RenumberedTables& renumbered_;
  std::vector<PieceToCopy> pieces_;
  std::deque<size_t> missing_;
  size_t done_ = 0, split_before_ = 0;
  CopiedRows copied_;
  Status failure_;
};

}  // namespace

RenumberedTables include_tables(const sql::CatalogData& saved,
                                std::span<const sql::TablePtr> tables, const Renumbering* numbers,
                                RestoredKeys* keys) {
  RenumberedTables renumbered;
  for (const sql::TablePtr& table : tables) {
    if (!sql::has_storage(*table) || sql::is_temporary_schema(saved, table->schema)) continue;
    keys->include(*table);
    if (numbers != nullptr && RenumberedRows::needed(saved, *table, *numbers))
      renumbered.try_emplace(table->storage, saved, table, *numbers);
  }
  return renumbered;
}

Task<Result<std::vector<RenumberedRows::Entry>>> renumbered_entries(const Context* context,
                                                                    const RenumberedRows* table,
                                                                    BytesView key,
                                                                    BytesView value) {
  if (value.size() <= kRenumberedInStepMax) co_return table->translate(key, value);
  const auto work = [&] { return table->for_another_thread().translate(key, value); };
  co_return co_await format::blocking(context->env, work);
}

Task<Result<CopiedRows>> copy_image_rows(const Context* context, const sql::JobRun* run,
                                         const OpenImage* source, const RestoredKeys* keys,
                                         const RenumberedTables* renumbered) {
  ImageCopy copy(*context, *run, *source, *keys, *renumbered);
  co_return co_await copy.run();
}

}  // namespace quorate::backup
