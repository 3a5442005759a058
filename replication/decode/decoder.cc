#include "replication/decode/decoder.h"

#include "base/ordered_encoding.h"
#include "base/work_meter.h"
#include "range/interleaving.h"
#include "replication/decode/plugin.h"
#include "replication/decode/table_rows.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/types.h"
#include "sql/system/catalog_reader.h"

namespace quorate::replication {
namespace {

namespace publishes = sql::publishes;

class RowDecoder final : public Decoder {
 public:
  RowDecoder(Setup setup, Output* output) : setup_(std::move(setup)), output_(*output) {
    eval_.io = setup_.io;
    eval_.io.types = nullptr;
    eval_.io.tid_aliases = nullptr;
  }

  Status start() {
    RETURN_IF_ERROR(check_plugin(setup_.plugin));
    ASSIGN_OR_RETURN(plugin_, setup_.plugin == "pgoutput" ? make_pgoutput(setup_, &eval_.io)
                                                          : make_test_decoding(setup_, &eval_.io));
    change_catalog(std::move(setup_.catalog));
    return {};
  }

  bool is_binary() const override { return plugin_->is_binary(); }
  bool sends_unpublished() const override { return plugin_->sends_unpublished(); }

  std::vector<sql::TablePtr> tables(const sql::CatalogSnapshot& catalog) const override {
    std::vector<sql::TablePtr> out = catalog.tables(setup_.database);
    std::erase_if(out, [&](const sql::TablePtr& t) {
      return !sql::unpublishable_kind(catalog, *t).empty() || !plugin_->wants(catalog, t);
    });
    return out;
  }

  void change_catalog(CatalogVersion catalog) override {
    committed_ = std::move(catalog);
    use_catalog(committed_);
  }

  void begin(TransactionFrame frame) override {
    frame_ = std::move(frame);
    next_lsn_ = frame_.lsns.first_change;
    has_begun_ = false;
  }

  void begin_record(const sql::RecordHead& head) override {
    is_left_out_ = !head.origin.empty() && plugin_->only_local();
    is_transactional_ = head.transactional;
    if (!sends_unpublished()) return;
    for (const sql::LateTable& table : head.late) sent_as_net_.insert(table.oid);
  }

  Status add_recorded(const sql::RecordEntry& entry) override {
    using Kind = sql::RecordEntry::Kind;
    if (is_left_out_) return {};
    if (entry.kind == Kind::kDescriptor) return add_descriptor(entry.number, entry.value);
    if (entry.kind == Kind::kMessage) return send_logical_message(entry.key, entry.value);
    if (changing_ != nullptr) use_catalog(std::exchange(changing_, nullptr));
    const TypesInUse types(this);
    if (entry.kind == Kind::kTruncate) return send_recorded_truncation(entry);
    const bool inserts = entry.kind == Kind::kInsert, deletes = entry.kind == Kind::kDelete;
    const uint8_t action = inserts   ? publishes::kInsert
                           : deletes ? publishes::kDelete
                                     : publishes::kUpdate;
    const BytesView old_key = entry.old_key.empty() ? entry.key : entry.old_key;
    ASSIGN_OR_RETURN(Source* const source, source_of(old_key, action));
    if (source == nullptr || sent_as_net_.contains(source->table->oid)) return {};
    Versions rows;
    if (!deletes) {
      ASSIGN_OR_RETURN(rows.now, source->rows->new_row(entry.key, entry.value));
    }
    if (action == publishes::kUpdate && entry.old_key.empty() &&
        (entry.old_value.empty() || !source->rows->updates_need_old_row())) {
      rows.old = rows.now;  // as far as its identity goes
    } else if (!inserts) {
      ASSIGN_OR_RETURN(rows.old, source->rows->old_row(old_key, entry.old_value));
    }
    return send(source, action, rows);
  }

  void end_record() override {
    changing_.reset();
    sent_as_net_.clear();
    is_left_out_ = false;
    if (catalog_ != committed_) use_catalog(committed_);
  }

  Status add_sole(const StoredChange& change) override {
    using Kind = sql::RecordEntry::Kind;
    return add_recorded({.kind = change.before ? Kind::kUpdate : Kind::kInsert,
                         .old_value = change.before.value_or(BytesView()),
                         .key = in_index_form(change.key),
                         .value = *change.after});
  }

  // One message for all, since foreign keys may tie them. So an option counts only if all had it.
  Status add_net_truncation(std::span<const TableId> storage) override {
    const TypesInUse types(this);
    std::vector<Source*> truncated;
    sql::Truncations how{.cascade = true, .restart_identity = true};
    for (const TableId id : storage) {
      Source& source = sources_.at(id);
      ASSIGN_OR_RETURN(const bool wanted, sends_truncation(&source));
      if (!wanted) continue;
      truncated.push_back(&source);
      how.cascade &= source.table->truncations.cascade;
      how.restart_identity &= source.table->truncations.restart_identity;
    }
    return send_truncation(truncated, how);
  }

  Status add_net(const StoredChange& change) override {
    const TypesInUse types(this);
    if (!change.before) RETURN_IF_ERROR(send_held());
    const BytesView key = in_index_form(change.key);
    const uint8_t action = !change.after   ? publishes::kDelete
                           : change.before ? publishes::kUpdate
                                           : publishes::kInsert;
    ASSIGN_OR_RETURN(Source* const source, source_of(key, action));
    if (source == nullptr) return {};
    const StoredChange own{key, change.before, change.after};
    ASSIGN_OR_RETURN(const Versions rows, read(source, own));
    if (rows.old && rows.now && !setup_.planted.has<"updates_unordered">())
      if (UniqueMoves moves = source->rows->moves(*rows.old, *rows.now, &eval_); !moves.empty())
        return hold(source, own, std::move(moves));
    return send(source, action, rows);
  }

  Status end_net() override {
    const TypesInUse types(this);
    postpones_ = false;
    return send_held();
  }

  Status add_postponed(BytesView key, BytesView value) override {
    const TypesInUse types(this);
    ASSIGN_OR_RETURN(Source* const source, source_of(key, publishes::kUpdate));
    CHECK(source != nullptr);
    return send_update(source, {key, std::nullopt, value});
  }

  bool commit() override {
    if (message_.capacity() > kHeldBytesMax) Bytes().swap(message_);
    if (!has_begun_) return false;
    message_.clear();
    plugin_->commit(frame_, &message_);
    output_.message({frame_.lsns.end(), frame_.xid, message_});
    return true;
  }

 private:
  struct Source {
    sql::TablePtr table;
    std::unique_ptr<TableRows> rows;  // from its first change on
    std::vector<Bytes> description;
  };
  struct Versions {
    std::optional<RowValues> old, now;
  };
  struct HeldUpdate {
    Source* source = nullptr;
    Bytes key, before, after;
  };
  // What the client was last told under a table's OID.
  struct Described {
    const Source* by = nullptr;
    std::vector<Bytes> messages;
  };
  // While it lives, values are printed and filters are evaluated by the catalog in use.
  class TypesInUse {
   public:
    explicit TypesInUse(RowDecoder* d)
        : io_(d->eval_.io), scope_(d->catalog_.get(), d->setup_.database, d->setup_.search_path) {
      io_.types = &scope_;
    }
    ~TypesInUse() { io_.types = nullptr; }
    TypesInUse(const TypesInUse&) = delete;

   private:
    sql::IoContext& io_;
    const sql::CatalogTypeScope scope_;
  };

  // --- tables ---

  void use_catalog(CatalogVersion catalog) {
    catalog_ = std::move(catalog);
    eval_.io.catalog = &names_.emplace(catalog_, setup_.database, setup_.search_path);
    sources_.clear();
    for (const sql::TablePtr& t : tables(*catalog_)) sources_[t->storage].table = t;
    std::erase_if(described_, [this](const auto& d) { return !catalog_->table(d.first); });
    for (auto& [oid, described] : described_) described.by = nullptr;
  }

  Status add_descriptor(sql::Oid oid, BytesView descriptor) {
    if (setup_.planted.has<"own_schema_changes_ignored">()) return {};
    if (changing_ == nullptr) changing_ = std::make_shared<sql::CatalogData>(*catalog_);
    if (descriptor.empty()) {
      changing_->remove(oid);
      return {};
    }
    RETURN_IF_ERROR(sql::catalog_store::decode_descriptor(descriptor, changing_.get()));
    // At the commit, another publication may have its name.
    const sql::ObjectPtr object = changing_->object(oid);
    if (object == nullptr || object->kind() != sql::ObjectKind::kPublication) return {};
    for (const sql::ObjectPtr& other :
         changing_->objects(object->kind(), object->parent, object->name))
      if (other->oid != oid) changing_->remove(other->oid);
    return {};
  }

  Result<bool> sends(Source* source, uint8_t action) {
    if (source->rows == nullptr) {
      ASSIGN_OR_RETURN(SentTable sent, plugin_->choose(catalog_, source->table));
      RETURN_IF_ERROR(interruptibly([&] {
        source->description = plugin_->describe(*catalog_, sent);
        return Status();
      }));
      ASSIGN_OR_RETURN(TableRows rows, TableRows::open(catalog_, std::move(sent)));
      source->rows = std::make_unique<TableRows>(std::move(rows));
    }
    return (source->rows->sent().actions & action) != 0;
  }

  // A partition that is sent under its root's name is emptied only with the root.
  Result<bool> sends_truncation(Source* source) {
    ASSIGN_OR_RETURN(const bool wanted, sends(source, publishes::kTruncate));
    return wanted && source->rows->sent().named == source->table;
  }

  BytesView in_index_form(BytesView key) {
    if (!key.starts_with(range::keys::kInterleavedPrefix)) return key;
    key_ = range::keys::index_form(key);
    return key_;
  }

  // Null: the change is not sent.
  Result<Source*> source_of(BytesView key, uint8_t action) {
    TableId storage;
    IndexId index;
    BytesView rest;
    const bool is_of_table = range::keys::parse_table_key(key, storage, index, rest);
    const auto found = is_of_table ? sources_.find(storage) : sources_.end();
    if (found == sources_.end()) return nullptr;
    ASSIGN_OR_RETURN(const bool wanted, sends(&found->second, action));
    return wanted ? &found->second : nullptr;
  }

  // --- net changes ---

  static Result<Versions> read(Source* source, const StoredChange& change) {
    Versions out;
    if (change.after) {
      ASSIGN_OR_RETURN(out.now, source->rows->new_row(change.key, *change.after));
    }
    if (change.before) {
      ASSIGN_OR_RETURN(out.old, source->rows->old_row(change.key, *change.before));
    }
    return out;
  }

  Status hold(Source* source, const StoredChange& change, UniqueMoves moves) {
    held_.push_back({source, Bytes(change.key), Bytes(*change.before), Bytes(*change.after)});
    held_bytes_ += sizeof(HeldUpdate) + change.key.size() + change.before->size() +
                   change.after->size() + moves.bytes();
    moves_.push_back(std::move(moves));
    postpones_ |= held_bytes_ > kHeldBytesMax && held_.size() > 1;
    if (!postpones_) return {};
    for (const HeldUpdate& u : take_held()) {
      RETURN_IF_ERROR(send_update(u.source, {u.key, u.before, std::nullopt}));
      output_.postpone(u.key, u.after);
    }
    return {};
  }

  std::vector<HeldUpdate> take_held() {
    held_bytes_ = 0;
    moves_.clear();
    return std::exchange(held_, {});
  }

  Status send_held() {
    if (held_.empty()) return {};
    const std::vector<UpdatePart> parts = order_updates(moves_);
    const std::vector<HeldUpdate> held = take_held();
    for (const UpdatePart& part : parts) {
      const HeldUpdate& u = held[part.update];
      StoredChange change{u.key, u.before, u.after};
      if (part.kind == UpdatePart::Kind::kDelete) change.after.reset();
      if (part.kind == UpdatePart::Kind::kInsert) change.before.reset();
      RETURN_IF_ERROR(send_update(u.source, change));
    }
    return {};
  }

  // Or a half of one.
  Status send_update(Source* source, const StoredChange& change) {
    ASSIGN_OR_RETURN(const Versions rows, read(source, change));
    return send(source, publishes::kUpdate, rows);
  }

  // --- messages ---

  // For the client, a version that fails the filters does not exist.
  Status send(const Source* source, uint8_t action, Versions rows) {
    const SentTable& t = source->rows->sent();
    for (std::optional<RowValues>* row : {&rows.old, &rows.now}) {
      if (!*row) continue;
      ASSIGN_OR_RETURN(const bool passes, t.passes(action, **row, &eval_, setup_.present));
      if (!passes) row->reset();
    }
    message_.clear();
    // A value may have a character that the client's encoding lacks.
    RETURN_IF_ERROR(interruptibly([&] {
      if (rows.old && rows.now) {
        const bool with_old = source->rows->sends_old_row(*rows.old, *rows.now);
        plugin_->update(t, with_old ? *rows.old : RowValues(), *rows.now, &message_);
      } else if (rows.old) {
        plugin_->remove(t, *rows.old, &message_);
      } else if (rows.now) {
        plugin_->insert(t, *rows.now, &message_);
      }
      return Status();
    }));
    if (message_.empty()) return {};
    introduce(*source);
    send_change();
    return {};
  }

  Status send_recorded_truncation(const sql::RecordEntry& entry) {
    std::vector<Source*> truncated;
    BytesView oids = entry.value;
    for (sql::Oid oid = 0; take_ordered_u32(oids, oid);) {
      const sql::TablePtr table = catalog_->table(oid);
      const auto found = table != nullptr ? sources_.find(table->storage) : sources_.end();
      if (found == sources_.end() || sent_as_net_.contains(oid)) continue;
      ASSIGN_OR_RETURN(const bool wanted, sends_truncation(&found->second));
      if (wanted) truncated.push_back(&found->second);
    }
    return send_truncation(
        truncated, {.cascade = (entry.number & sql::RecordEntry::kCascade) != 0,
                    .restart_identity = (entry.number & sql::RecordEntry::kRestartIdentity) != 0});
  }

  Status send_truncation(const std::vector<Source*>& truncated, const sql::Truncations& how) {
    if (truncated.empty()) return {};
    std::vector<const SentTable*> sent;
    for (const Source* source : truncated) {
      introduce(*source);
      sent.push_back(&source->rows->sent());
    }
    message_.clear();
    plugin_->truncate(sent, how, &message_);
    send_change();
    return {};
  }

  // A consumer that confirms the LSN of a message outside transactions does not get it again.
  Status send_logical_message(BytesView prefix, BytesView content) {
    const Lsn lsn = frame_.transactional ? next_lsn_ : frame_.lsns.end();
    message_.clear();
    plugin_->logical_message({is_transactional_, lsn, prefix, content}, &message_);
    if (message_.empty()) return {};
    if (!frame_.transactional) {
      output_.message({lsn, 0, message_});
      return {};
    }
    send_begin();
    send_change();
    return {};
  }

  void send_change() {
    CHECK(next_lsn_ < frame_.lsns.commit);
    output_.message({next_lsn_, frame_.xid, message_});
    if (!setup_.planted.has<"change_lsn_repeated">()) ++next_lsn_;
  }

  void send_begin() {
    if (std::exchange(has_begun_, true)) return;
    for (const Bytes& message : plugin_->begin(frame_))
      output_.message({next_lsn_, frame_.xid, message});
  }

  // Sends what the client lacks before a change of the table.
  void introduce(const Source& source) {
    send_begin();
    Described& known = described_[source.rows->sent().named->oid];
    if (std::exchange(known.by, &source) == &source || known.messages == source.description) return;
    known.messages = source.description;
    for (const Bytes& message : known.messages)
      output_.message({next_lsn_, frame_.xid, message, true});
  }

  Setup setup_;
  Output& output_;
  sql::EvalContext eval_;
  std::unique_ptr<Plugin> plugin_;
  std::map<sql::Oid, Described> described_;
  Bytes key_, message_;
  CatalogVersion committed_;

  // Of the catalog in use. Within a record that is `committed_` with the descriptors that it carries.
  CatalogVersion catalog_;
  std::optional<sql::CatalogReader> names_;
  std::map<TableId, Source> sources_;

  // Of the transaction:
  TransactionFrame frame_;
  Lsn next_lsn_ = 0;
  bool has_begun_ = false;

  // Of the record:
  std::shared_ptr<sql::CatalogData> changing_;  // the next catalog to use
  std::set<sql::Oid> sent_as_net_;              // tables whose entries are left out
  bool is_left_out_ = false, is_transactional_ = true;

  // Of the net changes of a timestamp:
  std::vector<HeldUpdate> held_;
  std::vector<UniqueMoves> moves_;  // of each of these
  size_t held_bytes_ = 0;
  bool postpones_ = false;
};

}  // namespace

Status Decoder::check_plugin(std::string_view name) {
  if (name == "pgoutput" || name == "test_decoding") return {};
  return not_found(fmt::format("could not access file \"{}\": No such file or directory", name),
                   sqlstate::kUndefinedFile)
      .with_hint("The output plugins are pgoutput and test_decoding.");
}

Result<std::unique_ptr<Decoder>> Decoder::create(Setup setup, Output* output) {
  auto decoder = std::make_unique<RowDecoder>(std::move(setup), output);
  RETURN_IF_ERROR(decoder->start());
  return std::unique_ptr<Decoder>(std::move(decoder));
}

}  // namespace quorate::replication
