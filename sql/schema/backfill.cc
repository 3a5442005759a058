#include "sql/schema/backfill.h"

#include "base/defect.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_value_reader.h"
#include "sql/catalog/large_value_writer.h"
#include "sql/exec/write/deferrable_keys.h"
#include "sql/exec/write/exclusion.h"
#include "sql/schema/index_entries.h"
#include "sql/schema/reference_proof.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr uint64_t kChunkRows = 500;
// A row may have many entries in a GIN index: a chunk ends early when it has this many.
constexpr size_t kChunkEntries = 20000;
// Or when it has met so many bytes of large values.
constexpr size_t kChunkLargeBytes = 4u << 20;
// One chunk's state: codecs are made once a job.
class Backfiller {
 public:
  Backfiller(std::shared_ptr<const BackfillJob> job, const txn::Client& client)
      : client_(client),
        job_(std::move(job)),
        from_(RowCodec::create(job_->from)),
        entries_(job_),
        rest_(KeySpan::prefix(primary_prefix(*job_->from))) {
    for (uint32_t i = 0; i < from_->row_width(); ++i) wanted_.push_back(i);
  }

  Status open() {
    ASSIGN_OR_RETURN(references_, ReferenceProof::create(job_.get(), &context()->io));
    return {};
  }

  bool finished() const { return rest_.empty(); }

  // Works on the next rows. Their entries are loaded as sorted runs.
  Task<Status> chunk(txn::Transaction* txn) {
    txn::ScanOptions options;
    options.span = rest_;
    options.rows_max = kChunkRows;
    auto rows = co_await txn->scan(options, &rest_);
    if (!rows.ok()) co_return rows.status();
    std::vector<Entry> entries;
    entries.reserve(rows->size());
    std::vector<ReferenceProof::Reference> references;
    std::vector<Datum> row(std::max(from_->row_width(), entries_.codec().row_width()));
    LargeValueReader large_values(txn, nullptr);
    size_t large_bytes = 0;
    for (size_t i = 0; i < rows->size(); ++i, ++done_) {
      if (entries.size() >= kChunkEntries || large_bytes >= kChunkLargeBytes) {
        rest_ = KeySpan{Bytes(rows->key(i)), options.span.end};
        break;
      }
      CO_RETURN_IF_ERROR(from_->decode_primary(rows->key(i), rows->value(i), wanted_, row));
      large_values.adopt(row, time_of_version(*txn, rows->ts(i)));
      const std::vector<Datum> read =
          range::has_references(rows->value(i)) ? row : std::vector<Datum>();
      if (generates()) CO_RETURN_IF_ERROR(generate(done_, row));
      CO_RETURN_IF_ERROR(prove(row));
      if (!job_->checks.empty()) CO_RETURN_IF_ERROR(prove_checks(row));
      CO_RETURN_IF_ERROR(entries_.add(row, &entries));
      CO_RETURN_IF_ERROR(references_->collect(row, &references));
      for (const Datum& d : read)
        large_bytes += d.deferred() != nullptr && d.deferred()->is_loaded() ? d.byte_size() : 0;
    }
    CO_RETURN_IF_ERROR(co_await references_->check(txn, std::move(references)));
    co_return co_await load(txn, std::move(entries));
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
                          co_await find_duplicate(txn, &entries_.codec(), index, std::move(all)));
      if (twice) co_return entries_.duplicate(twice->first, twice->second);
    }
    co_return Status();
  }
  // Likewise.
  Task<Status> prove_exclusions(txn::Transaction* txn, runtime::CancelToken cancel) {
    for (size_t index : job_->indexes) {
      if (!job_->to->indexes[index].excludes()) continue;
      txn->begin_statement();
      const Exclusion exclusion(entries_.codec(), job_->expressions, index, context(),
                                entries_.routines());
      for (ExclusionSweep sweep(exclusion); !sweep.done();) {
        CO_RETURN_IF_ERROR(cancel.status());
        CO_ASSIGN_OR_RETURN(const auto found, co_await sweep.next(txn));
        if (!found.empty())
          co_return exclusion.violation(job_->schema, found[0].first, found[0].second, true);
      }
    }
    co_return Status();
  }
  uint64_t rows() const { return done_; }

 private:
  using Entry = IndexEntries::Entry;

  EvalContext* context() const { return entries_.context(); }
  bool generates() const { return job_->from->storage != job_->to->storage; }
  Status generate(uint64_t at, std::span<Datum> row) const {
    for (const ColumnNumbers& n : job_->numbered) {
      ASSIGN_OR_RETURN(const int64_t value, numbered_value(*n.sequence, at));
      row[n.column] = Datum::of_int(value);
    }
    if (job_->to->hidden_rowid && (!job_->from->hidden_rowid || job_->from->has_former_key()))
      row.back() = Datum::of_int(static_cast<int64_t>(at));
    std::vector<Datum> values(job_->converted.size());
    for (size_t i = 0; i < values.size(); ++i) {
      ASSIGN_OR_RETURN(values[i], job_->converted[i].second.value_for(row, context()));
    }
    for (size_t i = 0; i < values.size(); ++i) row[job_->converted[i].first] = std::move(values[i]);
    for (const auto& [column, expression] : job_->computed) {
      ASSIGN_OR_RETURN(row[column], expression.value_for(row, context()));
    }
    return job_->expressions.generate(row, context(), job_->old_columns);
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

  Status prove_checks(std::span<const Datum> row) const {
    const TableDescriptor& t = *job_->to;
    for (const auto& [name, check] : job_->checks) {
      ASSIGN_OR_RETURN(const Datum out, check.value_for(row, context()));
      if (out.is_null() || out.as_bool()) continue;
      if (!job_->violation.ok()) return job_->violation;
      return Status(StatusCode::kFailedPrecondition, sqlstate::kCheckViolation,
                    "check constraint \"" + name + "\" of relation \"" + t.name +
                        "\" is violated by some row")
          .with_table(job_->schema, t.name)
          .with_constraint(name);
    }
    return Status();
  }

  Task<Status> load(txn::Transaction* txn, std::vector<Entry> entries) {
    LargeValueWriter large_values(entries_.codec());
    for (const Entry& e : entries) {
      BytesView value = e.value;
      if (e.is_row) {
        CO_ASSIGN_OR_RETURN(value, large_values.store(txn, client_, e.key, e.value,
                                                      LargeValueWriter::Row::kLoaded));
      }
      CO_RETURN_IF_ERROR(txn->load(e.key, value, e.unique));
    }
    Status s = co_await txn->relieve();
    co_return told(txn, std::move(s));
  }

  Status told(txn::Transaction* txn, Status s) const {
    if (s.code() != StatusCode::kAlreadyExists) return s;
    const auto& [key, value] = txn->taken();
    return entries_.duplicate(key, value);
  }

  const txn::Client& client_;
  std::shared_ptr<const BackfillJob> job_;
  std::shared_ptr<const RowCodec> from_;
  const IndexEntries entries_;
  std::unique_ptr<const ReferenceProof> references_;
  KeySpan rest_;
  std::vector<uint32_t> wanted_;
  uint64_t done_ = 0;
};

}  // namespace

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
                                    const txn::Client* client, runtime::CancelToken cancel) try {
  Backfiller work(std::move(job), *client);
  CO_RETURN_IF_ERROR(work.open());
  while (!work.finished()) {
    CO_RETURN_IF_ERROR(cancel.status());
    CO_RETURN_IF_ERROR(co_await work.chunk(txn));
  }
  CO_RETURN_IF_ERROR(co_await work.settle(txn));
  CO_RETURN_IF_ERROR(co_await work.prove_deferrable_keys(txn));
  CO_RETURN_IF_ERROR(co_await work.prove_exclusions(txn, cancel));
  co_return work.rows();
} catch (const Refusal& refusal) {
  co_return refusal.status();  // so that the change is undone as after any other error
}

}  // namespace quorate::sql
