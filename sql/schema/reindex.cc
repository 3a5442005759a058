#include "sql/schema/reindex.h"

#include "range/interleaving.h"
#include "runtime/sync.h"
#include "sql/analyze/text_rules.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/stored_table.h"
#include "sql/jobs/job_table.h"
#include "sql/schema/changes.h"
#include "sql/schema/index_entries.h"
#include "sql/schema/online_fill.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr uint64_t kMendedInStep = 128;

uint64_t entry_digest(BytesView key, BytesView value) {
  return std::hash<Bytes>()(Bytes(key).append(value));
}

class IndexMender {
 public:
  IndexMender(const DdlContext& c, const CatalogSnapshot& catalog,
              std::shared_ptr<const BackfillJob> job)
      : c_(c), job_(std::move(job)), table_(catalog, job_->to, c.eval->io) {}

  Task<Status> run() {
    const TransactionBody compare = std::bind_front(&IndexMender::compare_digests, this);
    CO_RETURN_IF_ERROR(co_await in_transaction(&client_, &compare, c_.cancel));
    if (sound_) co_return Status();
    const TransactionBody prune = std::bind_front(&IndexMender::prune_chunk, this);
    for (rest_ = table_.span(index_); !rest_.empty(); rest_ = after_chunk_)
      CO_RETURN_IF_ERROR(co_await in_transaction(&client_, &prune, c_.cancel));
    co_return co_await fill_online(job_, nullptr, &client_, c_.cancel);
  }

 private:
  Task<Status> compare_digests(txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(co_await txn->observe_all_nodes());
    CO_ASSIGN_OR_RETURN(const uint64_t expected, co_await digest(txn, 0));
    CO_ASSIGN_OR_RETURN(const uint64_t stored, co_await digest(txn, index_));
    sound_ = expected == stored;
    co_return Status();
  }

  // Of the index's entries, or of those that the rows should have.
  Task<Result<uint64_t>> digest(txn::Transaction* txn, size_t scanned) {
    uint64_t sum = 0;
    txn::ScanOptions scan;
    scan.rows_max = limits::kScanYieldRows;
    for (scan.span = table_.span(scanned); !scan.span.empty();) {
      CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(scan, &scan.span));
      for (size_t i = 0; i < rows.size(); ++i) {
        if (scanned == index_) {
          sum += entry_digest(rows.key(i), rows.value(i));
          continue;
        }
        CO_ASSIGN_OR_RETURN(const auto entries, co_await entries_.by_key(txn, &rows, i));
        for (const auto& entry : entries) sum += entry_digest(entry.first, entry.second);
      }
      co_await runtime::yield(*client_.env().executor);
      CO_RETURN_IF_ERROR(c_.cancel.status());
    }
    co_return sum;
  }

  Task<Status> prune_chunk(txn::Transaction* txn) {
    co_await runtime::yield(*client_.env().executor);
    txn::ScanOptions scan;
    scan.span = rest_;
    scan.rows_max = kMendedInStep;
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->scan(scan, &after_chunk_));
    if (found.size() == 0) co_return Status();
    std::vector<Bytes> keys(found.size());
    for (size_t i = 0; i < found.size(); ++i)
      if (!table_.row_key_of(index_, found.key(i), found.value(i), &keys[i]).ok())
        keys[i] = primary_prefix(*table_.table);  // of no row
    const txn::ReadOptions plain;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(std::move(keys), plain));
    for (size_t i = 0; i < found.size(); ++i) {
      std::map<Bytes, Bytes> entries;
      if (rows.present(i)) {
        CO_ASSIGN_OR_RETURN(entries, co_await entries_.by_key(txn, &rows, i));
      }
      const auto right = entries.find(Bytes(found.key(i)));
      if (right == entries.end())
        CO_RETURN_IF_ERROR(txn->remove(found.key(i), found.ts(i)));
      else if (right->second != found.value(i))
        CO_RETURN_IF_ERROR(txn->put(right->first, right->second, range::kAllColumns, found.ts(i)));
    }
    co_return c_.cancel.status();
  }

  const DdlContext& c_;
  txn::Client& client_ = c_.manager->client();
  const std::shared_ptr<const BackfillJob> job_;
  const StoredTable table_;
  const size_t index_ = job_->indexes[0];
  const IndexEntries entries_{job_};
  bool sound_ = false;
  KeySpan rest_, after_chunk_;
};

}  // namespace

bool has_indexes_to_rebuild(const CatalogSnapshot& catalog, const TableDescriptor& table,
                            DdlContext* c) {
  if (!table.hidden_rowid || table.indexes.size() > 1 || has_other_text_rules(catalog, table))
    return true;
  notice(c, "table \"" + table.name + "\" has no indexes to reindex");
  return false;
}

// The primary key and interleaved indexes lie with the rows. If one is named, its move is refused.
std::vector<SetTablespace> moves_of_rebuild(const RebuildTable& how, const TableDescriptor& table) {
  std::vector<SetTablespace> out;
  for (const IndexDescriptor& index : table.indexes) {
    const bool with_rows =
        &index == table.indexes.data() || range::keys::in_index_form(index_prefix(table, index));
    if (!how.tablespace.empty() && how.concerns(index) && (how.of_index || !with_rows))
      out.push_back({how.tablespace, index.name});
  }
  return out;
}

void tell_rebuilt(const RebuildTable& how, const TableDescriptor& table, DdlContext* c) {
  for (const IndexDescriptor& index : table.indexes)
    if (how.verbose && how.concerns(index) && index.state == SchemaState::kPublic)
      notice(c, "index \"" + index.name + "\" was reindexed");
}

Task<Status> mend_index(DdlContext* c, CatalogPtr catalog, TablePtr table, size_t index) {
  CO_RETURN_IF_ERROR(check_index_rules(catalog, table, index));
  const auto job = std::make_shared<BackfillJob>();
  job->from = job->to = table;
  job->schema = catalog->schema(table->schema)->name;
  job->indexes.push_back(index);
  job->eval = c->eval;
  CO_ASSIGN_OR_RETURN(job->expressions, TableExpressions::compile(table, catalog));
  IndexMender mender(*c, *catalog, job);
  co_return co_await mender.run();
}

}  // namespace quorate::sql
