// PostgreSQL's logical replication protocol, versions 1 to 3. Without streamed and prepared
// transactions their messages are the same.
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>

#include <set>

#include "base/defect.h"
#include "base/ordered_encoding.h"
#include "pgwire/codec.h"
#include "replication/decode/plugin.h"
#include "sql/catalog/types.h"
#include "sql/settings/settings.h"
#include "values/types/binary_io.h"
#include "values/types/text/client_encoding.h"
#include "values/types/text_io.h"

namespace quorate::replication {
namespace {

constexpr uint32_t kPgoutputVersionMax = 3;
constexpr sql::Oid kFirstDescribedType = 10000;  // clients know those below

struct PgoutputOptions {
  uint32_t version = 0;
  std::vector<std::string> publications;
  bool binary = false, streaming = false, messages = false, only_local = false;

  Status set(const std::string& name, const std::optional<std::string>& value) {
    if (name == "proto_version")
      return absl::SimpleAtoi(value.value_or(""), &version)
                 ? Status()
                 : invalid_argument("invalid proto_version");
    if (name == "publication_names") {
      auto names = sql::split_identifiers(value.value_or(""));
      if (!names)
        return invalid_argument("invalid publication_names syntax", sqlstate::kInvalidName);
      publications = std::move(*names);
      return {};
    }
    if (name == "origin") {  // as in PostgreSQL 16
      only_local = absl::EqualsIgnoreCase(value.value_or(""), "none");
      if (only_local || absl::EqualsIgnoreCase(value.value_or(""), "any")) return {};
      return invalid_argument("unrecognized origin value: \"" + value.value_or("") + "\"");
    }
    if (name != "binary" && name != "streaming" && name != "messages" && name != "two_phase")
      return invalid_argument("unrecognized pgoutput option: " + name);
    const std::optional<bool> on = plugin_flag(value);
    if (!on) return invalid_argument(name + " requires a Boolean value", sqlstate::kSyntaxError);
    if (name == "binary") binary = *on;
    if (name == "messages") messages = *on;
    if (name == "streaming") streaming = *on;
    return name == "two_phase" && *on ? unimplemented("two-phase decoding") : Status();
  }

  Status check() const {
    if (version < 1 || version > kPgoutputVersionMax)
      return invalid_argument(
          fmt::format("client sent proto_version={} but we only support protocol {} or {}", version,
                      version < 1 ? 1 : kPgoutputVersionMax, version < 1 ? "higher" : "lower"),
          sqlstate::kFeatureNotSupported);
    if (publications.empty()) return invalid_argument("publication_names parameter missing");
    if (streaming && version < 2)
      return invalid_argument(
          "requested proto_version=1 does not support streaming, need 2 or higher",
          sqlstate::kFeatureNotSupported);
    return {};
  }
};

class Pgoutput final : public Plugin {
 public:
  Pgoutput(PgoutputOptions options, sql::Oid database, const sql::IoContext* io)
      : options_(std::move(options)), database_(database), io_(*io) {}

  bool is_binary() const override { return true; }
  bool only_local() const override { return options_.only_local; }
  bool sends_unpublished() const override { return false; }

  // While a publication is missing, a change of any table is an error.
  bool wants(const sql::CatalogSnapshot& catalog, const sql::TablePtr& table) const override {
    return std::ranges::any_of(options_.publications, [&](const std::string& name) {
      const sql::PublicationPtr p = sql::find_publication(catalog, database_, name);
      return p == nullptr || sql::published_as(catalog, *p, table) != nullptr;
    });
  }

  Result<SentTable> choose(const sql::CatalogPtr& catalog,
                           const sql::TablePtr& table) const override {
    std::vector<sql::PublicationPtr> publications;
    for (const std::string& name : options_.publications) {
      publications.push_back(sql::find_publication(*catalog, database_, name));
      if (publications.back() == nullptr) return sql::no_such_publication(name);
    }
    return SentTable::published(catalog, table, publications);
  }

  std::vector<Bytes> describe(const sql::CatalogSnapshot& catalog,
                              const SentTable& t) const override {
    std::vector<Bytes> messages;
    Bytes relation;
    put_head('R', t, &relation);
    put_name(t.schema, &relation);
    put_name(t.named->name, &relation);
    put_ordered_u8(t.named->hints.replica_identity, relation);
    pgwire::put_int16(relation, static_cast<int16_t>(t.columns.size()));
    for (const SentTable::Column& column : t.columns) {
      const sql::ColumnDescriptor& c = *column.descriptor;
      if (c.type.oid >= kFirstDescribedType) messages.push_back(type_message(catalog, c.type));
      put_ordered_u8(sql::is_in_identity(*t.named, c.id) ? 1 : 0, relation);
      put_name(c.name, &relation);
      put_ordered_u32(c.type.oid, relation);
      pgwire::put_int32(relation, c.type.typmod);
    }
    messages.push_back(std::move(relation));
    return messages;
  }

  std::vector<Bytes> begin(const TransactionFrame& frame) const override {
    std::vector<Bytes> out(1, "B");
    put_ordered_u64(frame.lsns.commit, out.back());
    put_ordered_u64(static_cast<uint64_t>(frame.committed), out.back());
    put_ordered_u32(frame.xid, out.back());
    if (frame.origin.empty()) return out;
    put_ordered_u64(frame.origin_lsn, out.emplace_back("O"));
    put_name(frame.origin, &out.back());
    return out;
  }

  void commit(const TransactionFrame& frame, Bytes* out) const override {
    out->append({'C', '\0'});
    put_ordered_u64(frame.lsns.commit, *out);
    put_ordered_u64(frame.lsns.end(), *out);
    put_ordered_u64(static_cast<uint64_t>(frame.committed), *out);
  }

  void logical_message(const LogicalMessage& message, Bytes* out) const override {
    if (!options_.messages) return;
    out->append({'M', static_cast<char>(message.transactional)});
    put_ordered_u64(message.lsn, *out);
    put_name(message.prefix, out);
    put_ordered_u32(static_cast<uint32_t>(message.content.size()), *out);
    out->append(message.content);
  }

  void insert(const SentTable& t, RowValues row, Bytes* out) const override {
    put_head('I', t, out);
    put_row('N', t, row, out);
  }

  void update(const SentTable& t, RowValues old, RowValues row, Bytes* out) const override {
    put_head('U', t, out);
    if (!old.empty()) put_row(old_kind(t), t, old, out);
    put_row('N', t, row, out);
  }

  void remove(const SentTable& t, RowValues old, Bytes* out) const override {
    if (!t.has_identity()) return;  // the row was deleted before the table was published
    put_head('D', t, out);
    put_row(old_kind(t), t, old, out);
  }

  void truncate(std::span<const SentTable* const> tables, const sql::Truncations& how,
                Bytes* out) const override {
    *out += 'T';
    put_ordered_u32(static_cast<uint32_t>(tables.size()), *out);
    *out += static_cast<char>((how.cascade ? 1 : 0) | (how.restart_identity ? 2 : 0));
    for (const SentTable* t : tables) put_ordered_u32(t->named->oid, *out);
  }

 private:
  static char old_kind(const SentTable& t) { return sql::has_full_identity(*t.named) ? 'O' : 'K'; }
  void put_name(std::string_view name, Bytes* out) const {
    if (Status s = sql::text_to_client(io_, name, *out); !s.ok()) throw Refusal(std::move(s));
    out->push_back('\0');
  }
  static void put_head(char kind, const SentTable& t, Bytes* out) {
    *out += kind;
    put_ordered_u32(t.named->oid, *out);
  }

  // A domain has the name of its base type.
  Bytes type_message(const sql::CatalogSnapshot& catalog, sql::Type type) const {
    const sql::TypeName base = sql::name_of_type(catalog, database_, base_type(catalog, type).oid);
    const sql::SchemaDescriptor* schema = catalog.schema(base.schema);
    Bytes out(1, 'Y');
    put_ordered_u32(type.oid, out);
    put_name(schema != nullptr ? schema->name : "", &out);
    put_name(base.name, &out);
    return out;
  }

  void put_row(char kind, const SentTable& t, RowValues row, Bytes* out) const {
    *out += kind;
    pgwire::put_int16(*out, static_cast<int16_t>(t.columns.size()));
    for (const SentTable::Column& c : t.columns) {
      if ((kind != 'N' && !c.identifies) || row[c.position].is_null())
        *out += 'n';
      else if (is_unchanged_value(row[c.position]))
        *out += 'u';
      else
        put_value(c.descriptor->type, row[c.position], out);
    }
  }

  // As text also where the type has no binary form.
  void put_value(sql::Type type, const sql::Datum& value, Bytes* out) const {
    const size_t head = out->size(), data = head + 1 + sizeof(uint32_t);
    out->resize(data);
    const bool binary = options_.binary && sql::send_binary(type, value, io_, *out).ok();
    if (!binary) {
      out->resize(data);
      if (Status s = sql::send_as_text(type, value, io_, *out); !s.ok())
        throw Refusal(std::move(s));
    }
    (*out)[head] = binary ? 'b' : 't';
    for (size_t at = data, size = out->size() - data; --at > head; size >>= 8)
      (*out)[at] = static_cast<char>(size);
  }

  const PgoutputOptions options_;
  const sql::Oid database_;
  const sql::IoContext& io_;
};

}  // namespace

Result<std::unique_ptr<Plugin>> make_pgoutput(const Decoder::Setup& setup,
                                              const sql::IoContext* io) {
  PgoutputOptions read;
  read.only_local = setup.only_local;
  std::set<std::string_view> given;
  for (const auto& [name, value] : setup.options) {
    if (!given.insert(name).second)
      return invalid_argument("conflicting or redundant options", sqlstate::kSyntaxError);
    RETURN_IF_ERROR(read.set(name, value));
  }
  RETURN_IF_ERROR(read.check());
  return std::unique_ptr<Plugin>(std::make_unique<Pgoutput>(std::move(read), setup.database, io));
}

}  // namespace quorate::replication
