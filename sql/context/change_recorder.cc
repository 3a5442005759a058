#include "sql/context/change_recorder.h"

#include <absl/container/flat_hash_map.h>

#include "base/mark.h"
#include "base/ordered_encoding.h"
#include "range/change_record_key.h"
#include "range/interleaving.h"
#include "sql/catalog/change_record.h"
#include "sql/catalog/large_value_writer.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/xmin.h"
#include "sql/context/context.h"
#include "sql/context/used_publications.h"
#include "sql/exec/spill/kept_rows.h"

namespace quorate::sql {

using runtime::Task;

namespace {

using Recording = ChangeSink::Recording;
using EntryKind = RecordEntry::Kind;

// Of a piece of the stored record, and of a block of entries that wait for the commit.
constexpr size_t kRecordPieceBytes = 256u << 10;
constexpr uint64_t kLsnsOfMicrosecond = uint64_t{1} << Timestamp::kLogicalBits;

// Cuts a record into pieces, and puts them into a transaction.
class PieceWriter {
 public:
  PieceWriter(SessionContext& session, txn::Transaction& txn, BytesView home, RecordHead head)
      : txn_(txn),
        prefix_(range::keys::change_records_prefix(home, session.state.own_database)),
        node_(session.node.catalog.node()),
        now_(session.node.client.now()) {
    const SessionOrigin& origin = session.state.origin;
    head.origin = origin.name;
    head.origin_lsn = origin.lsn;
    head.origin_time = origin.committed;
    append_record_head(head, &piece_);
  }

  Task<Status> add(BytesView entries) {
    while (entries.size() > kRecordPieceBytes - std::min(kRecordPieceBytes, piece_.size())) {
      MARK("sql: a change record has several pieces");
      const size_t room = kRecordPieceBytes - std::min(kRecordPieceBytes, piece_.size());
      CO_RETURN_IF_ERROR(finish(entries.substr(0, room)));
      entries.remove_prefix(room);
      CO_RETURN_IF_ERROR(co_await txn_.relieve());
    }
    piece_ += entries;
    co_return Status();
  }

  // Ends the present piece with these bytes.
  Status finish(BytesView last = {}) {
    const Bytes key = range::keys::change_record_key(prefix_, node_, now_, txn_.id(), pieces_++);
    RETURN_IF_ERROR(txn_.put(key, piece_.append(last), range::kAllColumns, Timestamp()));
    piece_.clear();
    return Status();
  }

 private:
  txn::Transaction& txn_;
  const Bytes prefix_;
  const NodeId node_;
  const Timestamp now_;
  Bytes piece_;
  uint32_t pieces_ = 0;
};

// The first `count` entries of `entries`.
BytesView first_record_entries(BytesView entries, uint64_t count) {
  BytesView rest = entries;
  for (; count > 0; --count) CHECK(take_record_entry(&rest).ok());
  return entries.substr(0, entries.size() - rest.size());
}

// Encoded entries, of which all but the last block may be in a temporary file.
class EntryList {
 public:
  explicit EntryList(SessionContext& session) : session_(session) {}

  uint64_t size() const { return size_; }
  // Empty unless it has all entries.
  BytesView only_block() const { return blocks_.empty() ? BytesView(last_) : BytesView(); }

  Status add(const RecordEntry& entry) {
    append_record_entry(entry, &last_);
    ++size_;
    return last_.size() < kRecordPieceBytes ? Status() : close_block();
  }

  void cut(uint64_t size) {
    if (size >= size_) return;
    size_ = size;
    last_.resize(first_record_entries(last_, size - std::min(size, closed())).size());
    while (!blocks_.empty() && blocks_.back().first >= size) blocks_.pop_back();
    if (!blocks_.empty()) blocks_.back().end = std::min(blocks_.back().end, size);
  }

  bool needs_relief() const { return kept_ != nullptr && kept_->rows.full(); }
  Task<Status> relieve() {
    MARK("sql: a change record goes to a temporary file");
    kept_->unrelieved = 0;
    return kept_->rows.relieve();
  }

  Task<Status> write(PieceWriter* writer) {
    RowBatch batch;
    for (const Block& block : blocks_) {
      CO_RETURN_IF_ERROR(session_.cancel.status());
      batch.reset(1);
      CO_RETURN_IF_ERROR(co_await kept_->rows.give(block.row, &batch));
      const BytesView used =
          first_record_entries(batch.row(0)[0].as_bytes(), block.end - block.first);
      CO_RETURN_IF_ERROR(co_await writer->add(used));
      CO_RETURN_IF_ERROR(co_await breathe(kept_->exec));
    }
    co_return co_await writer->add(last_);
  }

 private:
  struct Block {
    uint64_t row = 0;             // in Kept::rows
    uint64_t first = 0, end = 0;  // the numbers of its entries that have not been cut off
  };
  struct Kept {
    TemporaryUse use;  // temp_file_limit is for a statement's files
    ExecContext exec;
    KeptRows rows{exec, 1};
    size_t unrelieved = 0;
  };

  uint64_t closed() const { return blocks_.empty() ? 0 : blocks_.back().end; }

  Status close_block() {
    if (kept_ == nullptr) {
      kept_ = std::make_unique<Kept>();
      session_.runner.fill_exec(&kept_->exec, {});
      kept_->exec.system.catalog = nullptr;
      kept_->exec.cancel = {};
      kept_->exec.temporary_use = &kept_->use;
    }
    if (kept_->rows.full()) kept_->unrelieved += last_.size();
    blocks_.push_back({kept_->rows.rows(), closed(), size_});
    kept_->rows.add(std::array{Datum::view(last_)});
    last_.clear();
    if (last_.capacity() > 4 * kRecordPieceBytes) Bytes().swap(last_);
    if (kept_->unrelieved <= limits::kTxnBufferBytesMax) return Status();
    return resource_exhausted("transaction exceeds the write buffer limit", sqlstate::kOutOfMemory);
  }

  SessionContext& session_;
  uint64_t size_ = 0;
  std::vector<Block> blocks_;
  std::unique_ptr<Kept> kept_;
  Bytes last_;
};

// Whether a stream can tell an old row's replica identity from its key. A partition may be sent under
// the identity of its root.
bool key_identifies_row(const TableWrite& write) {
  const TableDescriptor& table = *write.table;
  if (table.partition_of != 0 || has_full_identity(table)) return false;
  if (replica_identity_index(table) == nullptr) return true;
  return std::ranges::none_of(write.codec->stored_positions(), [&](uint32_t at) {
    return at < table.columns.size() && is_in_identity(table, table.columns[at].id);
  });
}

// What a record needs to know of a transaction that may never get one. It is kept with the session, so
// that such a transaction needs no participant.
struct RecordNotes {
  TxnId of;
  // Tables that it has written while they were not published, with the catalog version that said so last.
  absl::flat_hash_map<Oid, uint64_t> unpublished;
  uint64_t number = 0;  // its pg_current_xact_id(); 0: it has not asked
  const TableUsesPtr publications_lock =
      std::make_shared<const TableUses>(1, TableUse{kPublicationsLock, TableMode::kRowExclusive});

  // Forgets what an earlier transaction has left.
  RecordNotes& current(const SessionContext& session) {
    const txn::Transaction* const txn = session.transaction.txn.get();
    const TxnId id = txn != nullptr ? txn->id() : TxnId();
    if (id == of) return *this;
    of = id;
    unpublished.clear();
    number = 0;
    return *this;
  }
};

class ChangeRecorder final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kChangeRecord;
  ChangeRecorder(SessionContext& session, RecordNotes& notes)
      : s_(session),
        t_(session.transaction),
        notes_(notes),
        entries_(session),
        began_(s_.node.client.now()) {}

  bool has_work() const override { return entries_.size() > 0 || !late_.empty(); }
  bool needs_txn() const override { return has_work(); }
  uint64_t mark() const override { return entries_.size(); }
  void undo_statement(uint64_t mark) override {
    if (s_.node.client.planted.has<"record_keeps_undone">()) return;
    entries_.cut(mark);
    publications_.repeat_changes();
    for (auto& [oid, table] : tables_) table.version = 0;
    while (!catalogs_.empty() && catalogs_.back().entries > mark) catalogs_.pop_back();
  }

  Task<Status> before_commit() override {
    const UsedPublications::Descriptors replaced = replaced_definitions();
    const bool is_plain = replaced.empty() && late_.empty();
    const uint64_t number = notes_.current(s_).number;
    if (const std::optional<RecordEntry> sole = sole_change(); sole && is_plain && number == 0) {
      MARK("sql: a row stands for its transaction's change record");
      Bytes value(sole->value);
      set_row_note(RowNote::kSoleChange, &value);
      co_return t_.txn->put(sole->key, value, 0, std::nullopt);
    }
    if (t_.txn->has_guessed()) co_return aborted("a guessed write cannot have a change record");
    has_home_ &= is_plain;
    RecordHead head;
    head.xid = number != 0 ? static_cast<uint32_t>(number) : xmin_of(t_.txn->id());
    head.entries = entries_.size() + replaced.size();
    head.new_storage = new_storage();
    head.late = late_tables();
    // Its LSNs end at its commit. They must not reach back to a transaction that ended before it.
    if (head.entries > kLsnsOfMicrosecond / 2)
      t_.commit_above.forward(
          began_.add_micros(static_cast<int64_t>(head.entries / kLsnsOfMicrosecond) + 2));
    PieceWriter writer(s_, *t_.txn, has_home_ ? home_ : shared_record_home(), std::move(head));
    for (const auto& definition : replaced) {
      Bytes entry;
      append_record_entry(descriptor_entry(definition.first, definition.second), &entry);
      CO_RETURN_IF_ERROR(co_await writer.add(entry));
    }
    if (replaced.empty() && !entries_.only_block().empty())
      co_return writer.finish(entries_.only_block());
    CO_RETURN_IF_ERROR(co_await entries_.write(&writer));
    co_return writer.finish();
  }

  EntryList& entries() { return entries_; }

  bool is_recorded(Oid table) const {
    const auto known = tables_.find(table);
    return known != tables_.end() && known->second.is_recorded && !is_late(table);
  }
  bool is_late(Oid table) const { return late_.contains(table); }
  bool knows(Oid table) const { return tables_.contains(table); }

  // For a table that is published, or was so earlier in the transaction.
  // `own_truncations`: how many of the table's truncations belong to the statement that asks.
  bool records(const TableDescriptor& table, uint64_t own_truncations) {
    const auto known = tables_.find(table.oid);
    if (known != tables_.end()) return known->second.is_recorded;
    if (notes_.current(s_).unpublished.contains(table.oid)) {
      MARK("sql: a table is published after a transaction has written it");
      if (!s_.node.client.planted.has<"earlier_writes_published">()) late_.insert(table.oid);
      return tables_[table.oid].is_recorded = true;
    }
    const TablePtr old = t_.writer != nullptr ? t_.writer->published().table(table.oid) : nullptr;
    const bool is_untouched =
        !s_.usage.has_written(table.oid) &&
        (old == nullptr || old->truncations.count + own_truncations == table.truncations.count);
    return tables_[table.oid].is_recorded = is_untouched;
  }

  Recording recording(const TableWrite& write) {
    if (!records(*write.table, 0)) return Recording::kNone;
    last_asked_ = write.table->oid;
    Table& known = tables_[write.table->oid];
    if (known.descriptor != write.table) {
      known.descriptor = write.table;
      known.recording = key_identifies_row(write) ? Recording::kOldKeys : Recording::kOldRows;
    }
    return known.recording;
  }

  // Of the table that recording() was last asked about.
  Status add_row(const RowChange& change) {
    RETURN_IF_ERROR(note_publications(last_asked_));
    RETURN_IF_ERROR(note_catalog());
    const bool inserts = change.old_key.empty(), deletes = change.new_key.empty();
    note_home(deletes ? change.old_key : change.new_key);
    return entries_.add({.kind = inserts   ? EntryKind::kInsert
                                 : deletes ? EntryKind::kDelete
                                           : EntryKind::kUpdate,
                         .old_key = change.old_key == change.new_key ? BytesView() : change.old_key,
                         .old_value = change.old_value,
                         .key = change.new_key,
                         .value = change.new_value});
  }

  Status add_other(const RecordEntry& entry) {
    has_home_ = false;
    if (entry.kind != EntryKind::kMessage) RETURN_IF_ERROR(note_catalog());
    return entries_.add(entry);
  }

  // Before a change of a recorded table.
  Status note_publications(Oid table) {
    const uint64_t version = s_.node.catalog.newest()->version();
    if (std::exchange(tables_[table].version, version) == version) return Status();
    const auto newest = std::static_pointer_cast<const CatalogData>(s_.node.catalog.last_known());
    // It may be newer than the statement's (safety: commit-above-catalog).
    t_.commit_above.forward(newest->published_at());
    const auto changed = publications_.use(newest, s_.state.own_database, table);
    if (changed.empty()) return Status();
    MARK("sql: publications change between two writes of a transaction");
    const std::set<Oid> own = t_.writer != nullptr ? t_.writer->changed_objects() : std::set<Oid>();
    for (const auto& [oid, descriptor] : changed)
      if (!own.contains(oid)) RETURN_IF_ERROR(entries_.add(descriptor_entry(oid, descriptor)));
    return Status();
  }

 private:
  struct Table {
    bool is_recorded = false;
    uint64_t version = 0;  // of the catalog at its last change
    TablePtr descriptor;   // that `recording` was found for
    Recording recording = Recording::kNone;
  };
  // The first `entries` entries have the transaction's first `changes` schema changes.
  struct NotedCatalog {
    uint64_t entries = 0;
    size_t changes = 0;
  };

  static RecordEntry descriptor_entry(Oid oid, BytesView descriptor) {
    return {.kind = EntryKind::kDescriptor, .number = oid, .value = descriptor};
  }

  // Empty if the catalog at the commit will have them. With the lock, whoever changes a publication
  // commits after this transaction. A schema change can't tell, since it still waits for its turn.
  UsedPublications::Descriptors replaced_definitions() {
    const PlantedBugs& planted = s_.node.client.planted;
    if (tables_.empty() || planted.has<"published_as_committed">()) return {};
    if (t_.writer == nullptr &&
        (planted.has<"publications_not_locked">() || t_.locks.try_lock(notes_.publications_lock)) &&
        publications_.are_unchanged(*s_.node.catalog.newest()))
      return {};
    MARK("sql: a change record carries the definitions of publications");
    return publications_.first_definitions();
  }

  std::vector<LateTable> late_tables() const {
    std::vector<LateTable> out;
    for (const Oid oid : late_) {
      const CatalogData& now = t_.writer != nullptr ? t_.writer->data() : *s_.node.catalog.newest();
      if (const TablePtr table = now.table(oid))
        out.push_back({oid, table->storage, xmin_of(t_.txn->id())});
    }
    return out;
  }

  Status note_catalog() {
    if (t_.writer == nullptr) return Status();
    const size_t noted = catalogs_.empty() ? 0 : catalogs_.back().changes;
    if (noted == t_.writer->mark()) return Status();
    for (const auto& [oid, descriptor] :
         t_.writer->descriptors_since(noted < t_.writer->mark() ? noted : 0)) {
      has_home_ = false;
      RETURN_IF_ERROR(entries_.add(descriptor_entry(oid, descriptor)));
    }
    catalogs_.push_back({entries_.size(), t_.writer->mark()});
    return Status();
  }

  // A record lies with its rows only if every stream that sends one of them reads that place: they
  // are of one table, or of one interleaved group.
  void note_home(BytesView key) {
    if (!has_home_) return;
    constexpr size_t kTableBytes = 1 + sizeof(uint32_t), kGroupAt = kTableBytes + 2;
    const bool is_interleaved = range::keys::in_index_form(key);
    const BytesView place =
        is_interleaved ? key.substr(kGroupAt, sizeof(uint32_t)) : key.substr(0, kTableBytes);
    if (!home_.empty()) {
      has_home_ = place == place_ || s_.node.client.planted.has<"record_in_first_table">();
      return;
    }
    place_ = place;
    home_ = place;
    if (!is_interleaved) return;
    home_ = range::keys::through_prefix(range::keys::stored_key(key));
    home_ += key.substr(1, sizeof(uint32_t));
    has_home_ = home_.size() <= limits::kShortKeyBytesMax / 2;
  }

  // The transaction's only entry, if the row that it has written can stand for the record.
  std::optional<RecordEntry> sole_change() const {
    BytesView block = entries_.only_block();
    if (entries_.size() != 1 || t_.writer != nullptr || !s_.state.origin.name.empty()) return {};
    const Result<std::optional<RecordEntry>> entry = take_record_entry(&block);
    if (!entry.ok() || !*entry || !(*entry)->old_key.empty()) return {};
    // A stream reads no pieces for it, and takes each reference for a value that has not changed.
    if (LargeValueWriter::has_large_slot((*entry)->value) ||
        LargeValueWriter::has_large_slot((*entry)->old_value))
      return {};
    return (*entry)->kind == EntryKind::kMessage ? std::nullopt : *entry;
  }

  std::vector<TableId> new_storage() const {
    std::vector<TableId> out;
    if (t_.writer == nullptr) return out;
    for (const Oid oid : t_.writer->changed_objects()) {
      const TablePtr old = t_.writer->published().table(oid), now = t_.writer->data().table(oid);
      if (is_recorded(oid) && now != nullptr && (old == nullptr || old->storage != now->storage))
        out.push_back(now->storage);
    }
    return out;
  }

  SessionContext& s_;
  TransactionState& t_;
  RecordNotes& notes_;
  EntryList entries_;
  const Timestamp began_;
  absl::flat_hash_map<Oid, Table> tables_;  // that were published when it wrote them
  std::set<Oid> late_;                      // those that it had written before
  Oid last_asked_ = 0;
  UsedPublications publications_;
  std::vector<NotedCatalog> catalogs_;
  Bytes place_, home_;  // of its first row: the table or group, and the prefix for the record
  bool has_home_ = true;
};

ChangeRecorder* change_recorder_of(const SessionContext& session) {
  const Participants& participants = session.transaction.participants;
  return participants.empty() ? nullptr : participants.find<ChangeRecorder>();
}

bool is_published_in(const CatalogData& catalog, Oid oid) {
  const TablePtr table = catalog.publications().empty() ? nullptr : catalog.table(oid);
  return table != nullptr && is_published(catalog, table);
}

class SessionChangeSink final : public ChangeSink {
 public:
  explicit SessionChangeSink(SessionContext& session) : s_(session) {}

  Recording recording(const TableWrite& write) override {
    ChangeRecorder* const recorder = recorder_for(write.table->oid, write.published);
    return recorder != nullptr ? recorder->recording(write) : Recording::kNone;
  }
  Status add(const RowChange& change) override { return change_recorder_of(s_)->add_row(change); }
  bool needs_relief() const override {
    ChangeRecorder* const recorder = change_recorder_of(s_);
    return recorder != nullptr && recorder->entries().needs_relief();
  }
  Task<Status> relieve() override { return change_recorder_of(s_)->entries().relieve(); }

  RecordNotes& notes() { return notes_.current(s_); }
  ChangeRecorder& recorder() {
    return s_.transaction.participants.join<ChangeRecorder>(s_, notes_);
  }

  // For a change of the table. Null if it is not published. `planned`: it is so by the statement's
  // catalog, which a long statement outlives.
  ChangeRecorder* recorder_for(Oid table, bool planned) {
    if (planned) return &recorder();
    if (ChangeRecorder* const known = change_recorder_of(s_); known && known->knows(table))
      return known;
    const CatalogData& newest = *s_.node.catalog.newest();
    auto& unpublished = notes().unpublished;
    const auto checked = unpublished.find(table);
    if (checked != unpublished.end() && checked->second == newest.version()) return nullptr;
    if (is_published_in(newest, table)) return &recorder();
    unpublished[table] = newest.version();
    return nullptr;
  }

 private:
  SessionContext& s_;
  RecordNotes notes_;
};

SessionChangeSink& change_sink_of(SessionContext& session) {
  return static_cast<SessionChangeSink&>(*session.changes);
}

Task<Result<Timestamp>> commit_lone_message(SessionContext* session, RecordEntry message) {
  const std::unique_ptr<txn::Transaction> txn = session->node.client.begin({});
  txn->begin_statement();
  txn->set_cancel(session->cancel);
  RecordHead head;
  head.entries = 1;
  head.transactional = false;
  PieceWriter writer(*session, *txn, shared_record_home(), std::move(head));
  Bytes entry;
  append_record_entry(message, &entry);
  CO_RETURN_IF_ERROR(co_await writer.add(entry));
  CO_RETURN_IF_ERROR(writer.finish());
  CO_RETURN_IF_ERROR(co_await txn->commit());
  co_return txn->commit_timestamp();
}

}  // namespace

std::unique_ptr<ChangeSink> make_change_sink(SessionContext& session) {
  return std::make_unique<SessionChangeSink>(session);
}

void note_unpublished_write(SessionContext& session, Oid table) {
  change_sink_of(session).notes().unpublished[table] = session.transaction.catalog->version();
}

Status record_truncation(SessionContext& session, std::span<const Oid> tables, bool cascade,
                         bool restart_identity) {
  const CatalogData& catalog = session.transaction.writer->data();
  Bytes recorded;
  for (const Oid oid : tables) {
    const TablePtr table = catalog.table(oid);
    ChangeRecorder* const recorder =
        change_sink_of(session).recorder_for(oid, is_published(catalog, table));
    if (recorder == nullptr || !recorder->records(*table, 1)) continue;
    RETURN_IF_ERROR(recorder->note_publications(oid));
    put_ordered_u32(oid, recorded);
  }
  if (recorded.empty()) return Status();
  return change_recorder_of(session)->add_other(
      {.kind = EntryKind::kTruncate,
       .number = (cascade ? RecordEntry::kCascade : 0) |
                 (restart_identity ? RecordEntry::kRestartIdentity : 0),
       .value = recorded});
}

bool is_recorded(const SessionContext& session, Oid table) {
  const ChangeRecorder* const recorder = change_recorder_of(session);
  return recorder != nullptr && recorder->is_recorded(table);
}

bool is_recorded_late(const SessionContext& session, Oid table) {
  const ChangeRecorder* const recorder = change_recorder_of(session);
  return recorder != nullptr && recorder->is_late(table);
}

void record_late_tables(SessionContext& session) {
  const CatalogWriter* const writer = session.transaction.writer.get();
  const CatalogData& newest = *session.node.catalog.newest();
  const CatalogData& own = writer != nullptr ? writer->data() : newest;
  if (newest.publications().empty() && own.publications().empty()) return;
  SessionChangeSink& sink = change_sink_of(session);
  for (const auto& [oid, version] : sink.notes().unpublished) {
    if (writer == nullptr && version == newest.version()) continue;
    const TablePtr table = own.table(oid);
    if (table != nullptr && (is_published(own, table) || is_published_in(newest, oid)))
      sink.recorder().records(*table, 0);
  }
}

void record_transaction_number(SessionContext& session, uint64_t number) {
  change_sink_of(session).notes().number = number;
}

Task<Result<uint64_t>> record_message(SessionContext* session, bool transactional, Bytes prefix,
                                      Bytes content) {
  const RecordEntry message{.kind = EntryKind::kMessage, .key = prefix, .value = content};
  TransactionState& t = session->transaction;
  if (!transactional) {
    ++session->statement.irreversible_calls;
    CO_ASSIGN_OR_RETURN(const Timestamp at, co_await commit_lone_message(session, message));
    const Timestamp end_of_microsecond(at.packed | (kLsnsOfMicrosecond - 1));
    t.commit_above.forward(end_of_microsecond);
    co_return end_of_microsecond.packed;
  }
  if (t.is_read_only()) {
    co_return failed_precondition(
        "cannot emit a transactional logical message in a read-only transaction",
        sqlstate::kReadOnlySqlTransaction);
  }
  ChangeRecorder* const recorder = &change_sink_of(*session).recorder();
  CO_RETURN_IF_ERROR(recorder->add_other(message));
  if (recorder->entries().needs_relief())
    CO_RETURN_IF_ERROR(co_await recorder->entries().relieve());
  const uint64_t place = std::min(recorder->entries().size(), kLsnsOfMicrosecond / 2);
  co_return Timestamp::from_micros(t.txn->read_timestamp().micros()).packed + place;
}

}  // namespace quorate::sql
