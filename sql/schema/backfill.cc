#include "sql/schema/backfill.h"

#include "base/defect.h"
#include "base/limits.h"
#include "base/mark.h"
#include "range/keys.h"
#include "runtime/sync.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/key_limit.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/deferrable_keys.h"
#include "sql/exec/exclusion.h"
#include "sql/exec/routines.h"
#include "sql/exec/small_batches.h"
#include "sql/schema/reference_proof.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr uint64_t kChunkRows = 500;
// A row may have many entries in a GIN index: a chunk ends early when it has this many.
constexpr size_t kChunkEntries = 20000;
// Chunks of an online backfill that are loaded in one transaction.
constexpr int kPieceChunks = 32;
// A piece's entries are sorted together, and each piece goes through the whole index. So on a table
// that nobody writes, pieces grow: as far as their entries fit one sort, and for a bounded time.
constexpr int kLargePieceChunks = 2048;
constexpr size_t kLargePieceBytes = limits::kTxnLoadBytesMax * 7 / 8;
constexpr auto kLargePieceTime = std::chrono::seconds(2);
// Rows between two records of an index build's progress.
constexpr uint64_t kCheckpointRows = 8000;

// One chunk's state: codecs are made once a job.
class Backfiller {
 public:
  explicit Backfiller(std::shared_ptr<const BackfillJob> job)
      : job_(std::move(job)),
        from_(RowCodec::create(job_->from)),
        to_(RowCodec::create(job_->to)),
        rest_(KeySpan::prefix(primary_prefix(*job_->from))) {
    for (uint32_t i = 0; i < from_->row_width(); ++i) wanted_.push_back(i);
    const auto computes = [this](size_t i) { return job_->to->indexes[i].has_expressions(); };
    if (context()->session != nullptr && std::ranges::any_of(job_->indexes, computes))
      routines_ = dynamic_cast<Routines*>(context()->session->routines);
  }

  Status open() {
    ASSIGN_OR_RETURN(references_, ReferenceProof::create(job_.get(), &context()->io));
    return {};
  }

  bool finished() const { return rest_.empty(); }

  // Works on the next rows within `txn`; `*rest` is where the following chunk begins. `loads`: as
  // sorted runs, where a unique entry that is there already is an error.
  Task<Status> chunk(txn::Transaction* txn, KeySpan* rest, bool loads) {
    txn::ScanOptions options;
    options.span = rest_;
    options.rows_max = small_ ? 3 : kChunkRows;
    auto rows = co_await txn->scan(options, rest);
    if (!rows.ok()) co_return rows.status();
    std::vector<Entry> entries;
    entries.reserve(rows->size());
    std::vector<ReferenceProof::Reference> references;
    std::vector<Datum> row(std::max(from_->row_width(), to_->row_width()));
    chunk_rows_ = rows->size();
    for (size_t i = skips_a_row_ ? 1 : 0; i < rows->size(); ++i) {
      if (entries.size() >= kChunkEntries) {
        *rest = KeySpan{Bytes(rows->key(i)), rest_.end};
        chunk_rows_ = i;
        break;
      }
      CO_RETURN_IF_ERROR(from_->decode_primary(rows->key(i), rows->value(i), wanted_, row));
      if (generates()) CO_RETURN_IF_ERROR(co_await generate(done_ + i, row));
      CO_RETURN_IF_ERROR(prove(row));
      if (!job_->checks.empty()) CO_RETURN_IF_ERROR(co_await prove_checks(row));
      CO_RETURN_IF_ERROR(collect_as_owner(row, &entries));
      CO_RETURN_IF_ERROR(references_->collect(row, &references));
    }
    CO_RETURN_IF_ERROR(co_await references_->check(txn, std::move(references)));
    if (loads) co_return co_await load(txn, std::move(entries));
    co_return co_await write(txn, std::move(entries));
  }
  Result<std::map<Bytes, Bytes>> entries_of(BytesView key, BytesView value) const {
    std::vector<Datum> row(from_->row_width());
    std::vector<Entry> entries;
    RETURN_IF_ERROR(from_->decode_primary(key, value, wanted_, row));
    RETURN_IF_ERROR(collect_as_owner(row, &entries));
    std::map<Bytes, Bytes> out;
    for (Entry& e : entries) out.emplace(std::move(e.key), std::move(e.value));
    return out;
  }
  // The end of a job within one transaction.
  Task<Status> settle(txn::Transaction* txn) {
    Status s = co_await txn->settle();
    co_return told(txn, std::move(s));
  }
  // After settle(): the entries of deferrable keys were written unchecked.
  Task<Status> prove_deferrable_keys(txn::Transaction* txn) {
    for (size_t index : job_->indexes) {
      const IndexDescriptor& d = job_->to->indexes[index];
      if (d.deferrable == Deferrable::kNo || d.excludes()) continue;
      txn->begin_statement();
      KeySpan all = KeySpan::prefix(index_prefix(*job_->to, job_->to->indexes[index]));
      CO_ASSIGN_OR_RETURN(const auto twice,
                          co_await find_duplicate(txn, to_.get(), index, std::move(all)));
      if (twice) co_return taken(twice->first, twice->second);
    }
    co_return Status();
  }
  // Likewise.
  Task<Status> prove_exclusions(txn::Transaction* txn, runtime::CancelToken cancel) {
    for (size_t index : job_->indexes) {
      if (!job_->to->indexes[index].excludes()) continue;
      txn->begin_statement();
      const Exclusion exclusion(*to_, job_->expressions, index, context(), routines_);
      for (ExclusionSweep sweep(exclusion); !sweep.done();) {
        CO_RETURN_IF_ERROR(cancel.status());
        CO_ASSIGN_OR_RETURN(const auto found, co_await sweep.next(txn));
        if (!found.empty())
          co_return exclusion.violation(job_->schema, found[0].first, found[0].second, true);
      }
    }
    co_return Status();
  }
  void advance(KeySpan rest) {
    rest_ = std::move(rest);
    done_ += chunk_rows_;
  }
  using Position = std::pair<KeySpan, uint64_t>;
  Position position() const { return {rest_, done_}; }
  void go_back(const Position& to) { std::tie(rest_, done_) = to; }
  void resume(const PlantedBugs& planted) {
    const IndexBuild* build = job_->build;
    if (build == nullptr || (build->resumed == 0 && build->next.empty())) return;
    MARK("sql: an index build is resumed");
    // Not if the table has got other storage since.
    if (build->next >= rest_.start && build->next < rest_.end) {
      rest_.start = build->next;
      done_ = build->rows;
    }
    skips_a_row_ = planted.has<"resume_skips_rows">();
  }
  // When all before the position has committed. A lost record only costs work.
  Task<void> checkpoint(txn::Client* client) {
    IndexBuild* build = job_->build;
    if (build == nullptr || finished() || done_ < build->rows + kCheckpointRows) co_return;
    build->rows = done_;
    build->next = rest_.start;
    (void)co_await update_index_build(client, build, build->resumed);
  }
  size_t loaded_bytes() const { return loaded_bytes_; }
  void use_small_batches() { small_ = true; }
  int piece_chunks() const { return small_ ? 1 : kPieceChunks; }
  // A writer that meets a piece waits for its commit, which CONCURRENTLY must keep short.
  bool may_grow() const { return job_->build != nullptr && !job_->build->concurrently; }
  uint64_t rows() const { return done_; }
  // Whether a chunk that is run again may write something else.
  bool repeatable() const { return job_->computed.empty(); }

 private:
  struct Entry {
    Bytes key, value;
    bool unique = false;
  };

  EvalContext* context() const { return job_->eval != nullptr ? job_->eval : &plain_context_; }
  bool generates() const { return job_->from->storage != job_->to->storage; }
  Task<Status> generate(uint64_t at, std::span<Datum> row) const {
    for (const ColumnNumbers& n : job_->numbered) {
      Result<int64_t> value = numbered_value(*n.sequence, at);
      if (!value.ok()) co_return value.status();
      row[n.column] = Datum::of_int(*value);
    }
    if (job_->to->hidden_rowid && !job_->from->hidden_rowid)
      row.back() = Datum::of_int(static_cast<int64_t>(at));
    std::vector<Datum> values(job_->converted.size());
    for (size_t i = 0; i < values.size(); ++i)
      CO_RETURN_IF_ERROR(co_await evaluate(&job_->converted[i].second, row, &values[i]));
    for (size_t i = 0; i < values.size(); ++i) row[job_->converted[i].first] = std::move(values[i]);
    for (const auto& column : job_->computed)
      CO_RETURN_IF_ERROR(co_await evaluate(&column.second, row, &row[column.first]));
    co_return job_->expressions.generate(row, context(), job_->old_columns);
  }

  Task<Status> evaluate(const CompiledExpr* expression, std::span<const Datum> row,
                        Datum* out) const {
    Datum value;
    for (;;) {
      Frame frame;
      frame.row = row;
      frame.context = context();
      if (expression->eval(frame, &value)) break;
      if (frame.error.code() != StatusCode::kUnavailable || !job_->await_missing)
        co_return frame.error;
      CO_RETURN_IF_ERROR(co_await job_->await_missing());
    }
    if (context()->session != nullptr) context()->session->settled();
    *out = value.own();
    co_return Status();
  }

  Status prove(std::span<const Datum> row) const {
    const TableDescriptor& t = *job_->to;
    if (job_->bound) {
      ASSIGN_OR_RETURN(const bool fits, job_->bound->holds(row, context()));
      if (!fits) return job_->violation;
    }
    for (size_t column : job_->not_null)
      if (row[column].is_null())
        return Status(StatusCode::kFailedPrecondition, sqlstate::kNotNullViolation,
                      "column \"" + t.columns[column].name + "\" of relation \"" + t.name +
                          "\" contains null values")
            .with_table(job_->schema, t.name)
            .with_column(t.columns[column].name);
    return {};
  }

  Task<Status> prove_checks(std::span<const Datum> row) const {
    const TableDescriptor& t = *job_->to;
    for (const auto& [name, check] : job_->checks) {
      Datum out;
      CO_RETURN_IF_ERROR(co_await evaluate(&check, row, &out));
      if (out.is_null() || out.as_bool()) continue;
      if (!job_->violation.ok()) co_return job_->violation;
      co_return Status(StatusCode::kFailedPrecondition, sqlstate::kCheckViolation,
                       "check constraint \"" + name + "\" of relation \"" + t.name +
                           "\" is violated by some row")
          .with_table(job_->schema, t.name)
          .with_constraint(name);
    }
    co_return Status();
  }

  // Index expressions run as the table's owner. All others run as the caller, as in PostgreSQL.
  Status collect_as_owner(std::span<const Datum> row, std::vector<Entry>* out) const {
    if (routines_ == nullptr) return collect(row, out);
    return routines_->restricted(job_->to->ownership.owner, [&] { return collect(row, out); });
  }

  Status collect(std::span<const Datum> row, std::vector<Entry>* out) const {
    auto fitting = row.subspan(0, to_->row_width());
    for (size_t index : job_->indexes) {
      if (is_gin(job_->to->indexes[index])) {
        RETURN_IF_ERROR(collect_terms(index, fitting, out));
        continue;
      }
      Entry e;
      if (index == 0) {
        RETURN_IF_ERROR(to_->encode_primary(fitting, &e.key, &e.value));
      } else {
        ASSIGN_OR_RETURN(const auto made, job_->expressions.encode(*to_, index, fitting, context(),
                                                                   &e.key, &e.value));
        if (made == TableExpressions::Entry::kNone) continue;
      }
      const IndexDescriptor& d = job_->to->indexes[index];
      e.unique = d.unique || index == 0;
      out->push_back(std::move(e));
    }
    return {};
  }

  Status collect_terms(size_t index, std::span<const Datum> row, std::vector<Entry>* out) const {
    ASSIGN_OR_RETURN(const GinTerms terms,
                     job_->expressions.terms(*job_->to, index, row, context()));
    Entry primary;
    RETURN_IF_ERROR(to_->encode_primary(row, &primary.key, &primary.value));
    for (uint64_t term : terms) {
      ASSIGN_OR_RETURN(Bytes key, gin_key(*job_->to, index, term, primary.key));
      out->push_back({std::move(key), Bytes(kGinValue), false});
    }
    return {};
  }

  Task<Status> load(txn::Transaction* txn, std::vector<Entry> entries) {
    for (const Entry& e : entries) {
      CO_RETURN_IF_ERROR(txn->load(e.key, e.value, e.unique));
      loaded_bytes_ += e.key.size() + e.value.size();
    }
    Status s = co_await txn->relieve();
    co_return told(txn, std::move(s));
  }

  Status told(txn::Transaction* txn, Status s) const {
    if (s.code() != StatusCode::kAlreadyExists) return s;
    const auto& [key, value] = txn->taken();
    return taken(key, value);
  }

  size_t index_of(BytesView key) const {
    TableId table;
    IndexId id;
    BytesView rest;
    size_t index = 0;
    CHECK(range::keys::parse_table_key(key, table, id, rest));
    while (index < job_->to->indexes.size() && job_->to->indexes[index].id != id) ++index;
    CHECK(index < job_->to->indexes.size());
    return index;
  }

  // What to say of an entry whose key another row has.
  Status taken(BytesView key, BytesView value) const {
    const size_t index = index_of(key);
    const std::string& name = job_->to->indexes[index].name;
    const IoContext& io = context()->io;
    return Status(StatusCode::kAlreadyExists, sqlstate::kUniqueViolation,
                  "could not create unique index \"" + name + "\"")
        .with_detail(may_show(io, *job_->to, 0)
                         ? to_->describe_key(index, key, value, io) + " is duplicated."
                         : "Duplicate keys exist.")
        .with_table(job_->schema, job_->to->name)
        .with_constraint(name);
  }

  Task<Status> write(txn::Transaction* txn, std::vector<Entry> entries) {
    if (entries.empty()) co_return Status();
    std::vector<Bytes> keys;
    for (const auto& e : entries) keys.push_back(e.key);
    auto rows = co_await txn->get(std::move(keys), {});
    if (!rows.ok()) co_return rows.status();
    std::map<BytesView, size_t> seen;
    for (size_t i = 0; i < entries.size(); ++i) {
      const Entry& e = entries[i];
      if (e.unique && !seen.emplace(e.key, i).second) co_return taken(e.key, e.value);
      if (rows->present(i)) {
        // A writer that knows the index already, or an earlier run of this chunk, made it.
        if (rows->value(i) == e.value) {
          MARK("sql: a backfill meets an entry that is there");
          continue;
        }
        if (e.unique) co_return taken(e.key, e.value);
      }
      CO_RETURN_IF_ERROR(txn->put(e.key, e.value, range::kAllColumns, rows->ts(i)));
    }
    co_return Status();
  }

  std::shared_ptr<const BackfillJob> job_;
  std::shared_ptr<const RowCodec> from_, to_;
  std::unique_ptr<const ReferenceProof> references_;
  Routines* routines_ = nullptr;  // where an index has expressions
  KeySpan rest_;
  std::vector<uint32_t> wanted_;
  uint64_t done_ = 0, chunk_rows_ = 0;
  size_t loaded_bytes_ = 0;
  bool small_ = false;
  bool skips_a_row_ = false;           // a planted bug
  mutable EvalContext plain_context_;  // where nothing is asked of a session
};

Task<Status> own_chunk(Backfiller* work, txn::Client* client, KeySpan* rest) {
  auto txn = client->begin({});
  txn->begin_statement();
  Status s = co_await work->chunk(txn.get(), rest, false);
  if (!s.ok()) {
    co_await txn->rollback();
    co_return s;
  }
  co_return co_await txn->commit();
}

Task<Status> load_piece(Backfiller* work, txn::Transaction* txn, runtime::Executor* executor,
                        int chunks) {
  const size_t bytes_end = work->loaded_bytes() + kLargePieceBytes;
  const runtime::Instant end = executor->now() + kLargePieceTime;
  for (int i = 0; i < chunks && !work->finished(); ++i) {
    if (i >= work->piece_chunks() && (work->loaded_bytes() >= bytes_end || executor->now() >= end))
      break;
    KeySpan rest;
    CO_RETURN_IF_ERROR(co_await work->chunk(txn, &rest, true));
    work->advance(std::move(rest));
  }
  CO_RETURN_IF_ERROR(co_await work->settle(txn));
  co_return co_await txn->commit();
}

// Sorted runs are several times faster than single writes, but a piece fails if anybody changes one
// of its rows. After a failure, whatever it is, small pieces go on from there, or single chunks.
Task<void> load_while_undisturbed(Backfiller* work, txn::Client* client,
                                  runtime::CancelToken cancel) {
  const int least = work->piece_chunks();
  int chunks = least;
  bool grows = work->may_grow();
  while (!work->finished() && cancel.status().ok()) {
    txn::TxnOptions options;
    options.lock_timeout_ms = 1;
    auto txn = client->begin(options);
    txn->set_cancel(cancel);
    txn->begin_statement();
    const Backfiller::Position before = work->position();
    const Status loaded = co_await load_piece(work, txn.get(), client->env().executor, chunks);
    if (!loaded.ok()) {
      MARK("sql: a backfill gives up loading");
      if (chunks == least || !client->planted.has<"large_piece_skipped">()) work->go_back(before);
      co_await txn->rollback();
      if (std::exchange(chunks, least) == least) co_return;
      MARK("sql: small pieces of an index follow a large one that failed");
      grows = false;
      continue;
    }
    if (grows) chunks = kLargePieceChunks;
    co_await work->checkpoint(client);
  }
}

}  // namespace

RowEntries row_entries(std::shared_ptr<const BackfillJob> job) {
  return std::bind_front(&Backfiller::entries_of, std::make_shared<Backfiller>(std::move(job)));
}

Result<int64_t> numbered_value(const SequenceDescriptor& s, uint64_t at) {
  const bool up = s.increment > 0;
  const __int128 begin = up ? s.min : s.max, end = up ? s.max : s.min, step = s.increment;
  __int128 value = s.start + step * at;
  if (s.cycle && (up ? value > end : value < end)) {
    const __int128 first_round = (end - s.start) / step + 1, round = (end - begin) / step + 1;
    value = begin + step * ((at - first_round) % round);
  }
  if (value <= s.max && value >= s.min) return static_cast<int64_t>(value);
  return Status(StatusCode::kFailedPrecondition, sqlstate::kSequenceGeneratorLimitExceeded,
                "nextval: reached " + std::string(up ? "maximum" : "minimum") +
                    " value of sequence \"" + s.name + "\" (" + std::to_string(up ? s.max : s.min) +
                    ")");
}

Task<Result<uint64_t>> run_backfill(std::shared_ptr<const BackfillJob> job, txn::Transaction* txn,
                                    txn::Client* client, runtime::CancelToken cancel) try {
  CHECK((txn == nullptr) != (client == nullptr));
  Backfiller work(std::move(job));
  CO_RETURN_IF_ERROR(work.open());
  if (client != nullptr) work.resume(client->planted);
  if (wants_small_batches(client)) work.use_small_batches();
  if (client != nullptr && work.repeatable())
    co_await load_while_undisturbed(&work, client, cancel);
  while (!work.finished()) {
    CO_RETURN_IF_ERROR(cancel.status());
    KeySpan rest;
    if (txn != nullptr) {
      CO_RETURN_IF_ERROR(co_await work.chunk(txn, &rest, true));
      work.advance(std::move(rest));
      continue;
    }
    Status s = co_await own_chunk(&work, client, &rest);
    if (s.ok()) {
      work.advance(std::move(rest));
      co_await work.checkpoint(client);
      continue;
    }
    // An ambiguous commit may have happened: what it wrote is recognized when it is written again.
    bool again = s.code() == StatusCode::kAborted || s.code() == StatusCode::kUnavailable ||
                 (s.code() == StatusCode::kAmbiguous && work.repeatable());
    if (!again) co_return s;
    MARK("sql: a chunk of a backfill is written again");
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(*client->env().executor, std::chrono::milliseconds(5), cancel));
  }
  if (txn != nullptr) CO_RETURN_IF_ERROR(co_await work.settle(txn));
  if (txn != nullptr) CO_RETURN_IF_ERROR(co_await work.prove_deferrable_keys(txn));
  if (txn != nullptr) CO_RETURN_IF_ERROR(co_await work.prove_exclusions(txn, cancel));
  co_return work.rows();
} catch (const Refusal& refusal) {
  co_return refusal.status();  // so that the change is undone as after any other error
}

}  // namespace quorate::sql
