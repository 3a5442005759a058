#include "replication/decode/decoder.h"

#include "range/interleaving.h"
#include "replication/decode/plugin.h"
#include "replication/decode/table_rows.h"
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
    ASSIGN_OR_RETURN(plugin_, setup_.plugin == "pgoutput"
                                  ? make_pgoutput(setup_.options, setup_.database, &eval_.io)
                                  : make_test_decoding(setup_.options, &eval_.io));
    use_catalog(std::move(setup_.catalog));
    return {};
  }

  bool is_binary() const override { return plugin_->is_binary(); }

  std::vector<sql::TablePtr> tables(const sql::CatalogSnapshot& catalog) const override {
    std::vector<sql::TablePtr> out = wanted_tables(catalog);
    std::erase_if(out, [](const sql::TablePtr& t) { return t->partition_key.has_value(); });
    return out;
  }

  void begin(Timestamp at) override {
    at_ = at;
    changes_ = 0;
    has_begun_ = false;
  }

  Status begin_step(const sql::CatalogPtr& catalog) override {
    rewritten_.clear();
    postpones_ = false;
    if (catalog == catalog_) return {};
    const sql::CatalogPtr before = catalog_;
    use_catalog(catalog);
    const sql::CatalogTypeScope types = type_scope();
    std::vector<Source*> truncated;
    for (auto& [storage, source] : sources_) {
      const sql::TablePtr old = before->table(source.table->oid);
      if (old == nullptr || old->storage == storage) continue;
      if (sql::is_rewritten(*old, *source.table))
        rewritten_.insert(storage);
      else
        truncated.push_back(&source);
    }
    return send_truncate(truncated);
  }

  Status add(const StoredChange& change) override {
    if (change.before == change.after) return {};
    const sql::CatalogTypeScope types = type_scope();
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

  Status end_step() override {
    const sql::CatalogTypeScope types = type_scope();
    return send_held();
  }

  Status add_postponed(BytesView key, BytesView value) override {
    const sql::CatalogTypeScope types = type_scope();
    ASSIGN_OR_RETURN(Source* const source, source_of(key, publishes::kUpdate));
    CHECK(source != nullptr);
    return send_update(source, {key, std::nullopt, value});
  }

  bool commit() override {
    if (!has_begun_) return false;
    Bytes message;
    plugin_->commit(at_, &message);
    output_.message(end_lsn(at_), message, false);
    if (message_.capacity() > kHeldBytesMax) Bytes().swap(message_);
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

  // --- tables ---

  sql::CatalogTypeScope type_scope() const {
    return {catalog_.get(), setup_.database, setup_.search_path};
  }

  std::vector<sql::TablePtr> wanted_tables(const sql::CatalogSnapshot& catalog) const {
    std::vector<sql::TablePtr> out = catalog.tables(setup_.database);
    std::erase_if(out, [&](const sql::TablePtr& t) {
      return !sql::unpublishable_kind(catalog, *t).empty() || !plugin_->wants(catalog, t);
    });
    return out;
  }

  void use_catalog(sql::CatalogPtr catalog) {
    catalog_ = std::move(catalog);
    eval_.io.catalog = &names_.emplace(catalog_, setup_.database, setup_.search_path);
    sources_.clear();
    for (const sql::TablePtr& t : wanted_tables(*catalog_)) sources_[t->storage].table = t;
    std::erase_if(described_, [this](const auto& d) { return !catalog_->table(d.first); });
    for (auto& [oid, described] : described_) described.by = nullptr;
  }

  Result<bool> sends(Source* source, uint8_t action) {
    if (source->rows == nullptr) {
      ASSIGN_OR_RETURN(SentTable sent, plugin_->choose(catalog_, source->table));
      source->description = plugin_->describe(*catalog_, sent);
      ASSIGN_OR_RETURN(TableRows rows, TableRows::open(catalog_, std::move(sent)));
      source->rows = std::make_unique<TableRows>(std::move(rows));
    }
    return (source->rows->sent().actions & action) != 0;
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
    if (found == sources_.end() || index != found->second.table->indexes[0].id ||
        (rewritten_.contains(storage) && !setup_.planted.has<"rewrite_sent">()))
      return nullptr;
    ASSIGN_OR_RETURN(const bool wanted, sends(&found->second, action));
    return wanted ? &found->second : nullptr;
  }

  static Result<Versions> read(Source* source, const StoredChange& change) {
    Versions out;
    if (change.after) {
      ASSIGN_OR_RETURN(out.now, source->rows->new_row(change.key, *change.after));
    }
    if (change.before && change.after && !source->rows->updates_need_old_row()) {
      out.old.emplace();
    } else if (change.before) {
      ASSIGN_OR_RETURN(out.old, source->rows->old_row(change.key, *change.before));
    }
    return out;
  }

  // --- updates of unique columns ---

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
      ASSIGN_OR_RETURN(const bool passes, t.passes(action, **row, &eval_));
      if (!passes) row->reset();
    }
    message_.clear();
    if (rows.old && rows.now) {
      const bool with_old = source->rows->sends_old_row(*rows.old, *rows.now);
      plugin_->update(t, with_old ? *rows.old : RowValues(), *rows.now, &message_);
    } else if (rows.old) {
      plugin_->remove(t, *rows.old, &message_);
    } else if (rows.now) {
      plugin_->insert(t, *rows.now, &message_);
    }
    if (message_.empty()) return {};
    introduce(*source);
    output_.message(change_lsn(at_, changes_++), message_, false);
    return {};
  }

  // One message for all, since foreign keys may tie them. So an option counts only if all had it.
  Status send_truncate(const std::vector<Source*>& truncated) {
    std::vector<const SentTable*> sent;
    sql::Truncations how{.cascade = true, .restart_identity = true};
    for (Source* source : truncated) {
      ASSIGN_OR_RETURN(const bool wanted, sends(source, publishes::kTruncate));
      if (!wanted || source->rows->sent().named != source->table) continue;
      introduce(*source);
      sent.push_back(&source->rows->sent());
      how.cascade &= source->table->truncations.cascade;
      how.restart_identity &= source->table->truncations.restart_identity;
    }
    if (sent.empty()) return {};
    message_.clear();
    plugin_->truncate(sent, how, &message_);
    output_.message(change_lsn(at_, changes_++), message_, false);
    return {};
  }

  // Sends what the client lacks before a change of the table.
  void introduce(const Source& source) {
    const Lsn lsn = change_lsn(at_, changes_);
    if (!std::exchange(has_begun_, true)) {
      Bytes message;
      plugin_->begin(at_, &message);
      output_.message(lsn, message, false);
    }
    Described& known = described_[source.rows->sent().named->oid];
    if (std::exchange(known.by, &source) == &source || known.messages == source.description) return;
    known.messages = source.description;
    for (const Bytes& message : known.messages) output_.message(lsn, message, true);
  }

  Setup setup_;
  Output& output_;
  sql::EvalContext eval_;
  std::unique_ptr<Plugin> plugin_;
  std::map<sql::Oid, Described> described_;
  Bytes key_, message_;

  // Of the catalog's version:
  sql::CatalogPtr catalog_;
  std::optional<sql::CatalogReader> names_;
  std::map<TableId, Source> sources_;

  // Of the transaction:
  Timestamp at_;
  uint64_t changes_ = 0;
  bool has_begun_ = false;

  // Of the step:
  std::set<TableId> rewritten_;  // their rows are copies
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
