// A line of text for each change of any table.
#include "replication/decode/plugin.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"

namespace quorate::replication {
namespace {

class TestDecoding final : public Plugin {
 public:
  TestDecoding(const sql::IoContext* io, bool only_local) : io_(*io), only_local_(only_local) {}

  Status set(const std::string& name, const std::optional<std::string>& value) {
    bool* const flag = name == "include-xids"        ? &xids_
                       : name == "include-timestamp" ? &times_
                       : name == "force-binary"      ? &binary_
                       : name == "only-local"        ? &only_local_
                                                     : nullptr;
    // There are no empty or streamed transactions here.
    const bool is_moot = name == "skip-empty-xacts" || name == "stream-changes";
    const bool is_refused = name == "include-rewrites";
    if (flag == nullptr && !is_moot && !is_refused)
      return invalid_argument(
          fmt::format("option \"{}\" = \"{}\" is unknown", name, value.value_or("(null)")));
    const std::optional<bool> on = plugin_flag(value);
    if (!on)
      return invalid_argument(fmt::format("could not parse value \"{}\" for parameter \"{}\"",
                                          value.value_or(""), name));
    if (flag != nullptr) *flag = *on;
    return is_refused && *on ? unimplemented("the option \"" + name + "\"") : Status();
  }

  bool is_binary() const override { return binary_; }
  bool only_local() const override { return only_local_; }
  bool sends_unpublished() const override { return true; }
  bool wants(const sql::CatalogSnapshot&, const sql::TablePtr&) const override { return true; }
  Result<SentTable> choose(const sql::CatalogPtr& catalog,
                           const sql::TablePtr& table) const override {
    return SentTable::whole(*catalog, table);
  }

  std::vector<Bytes> begin(const TransactionFrame& frame) const override {
    std::vector<Bytes> out(1);
    put_border("BEGIN", frame, out.data());
    return out;
  }

  void logical_message(const LogicalMessage& message, Bytes* out) const override {
    *out += fmt::format("message: transactional: {} prefix: {}, sz: {} content:{}",
                        message.transactional ? 1 : 0, message.prefix, message.content.size(),
                        message.content);
  }

  void commit(const TransactionFrame& frame, Bytes* out) const override {
    put_border("COMMIT", frame, out);
    if (!times_) return;
    const sql::Datum time = sql::Datum::of_int(frame.committed);
    sql::IoContext iso;
    iso.time_zone = io_.time_zone;
    *out += fmt::format(" (at {})", sql::to_text(sql::Type{sql::oid::kTimestamptz}, time, iso));
  }

  void insert(const SentTable& t, RowValues row, Bytes* out) const override {
    *out += fmt::format("table {}: INSERT:", name_of(t));
    put_row(t, row, out);
  }

  void update(const SentTable& t, RowValues old, RowValues row, Bytes* out) const override {
    *out += fmt::format("table {}: UPDATE:", name_of(t));
    if (!old.empty()) {
      *out += " old-key:";
      put_identity(t, old, out);
      *out += " new-tuple:";
    }
    put_row(t, row, out);
  }

  void remove(const SentTable& t, RowValues old, Bytes* out) const override {
    *out += fmt::format("table {}: DELETE:", name_of(t));
    if (!t.has_identity()) *out += " (no-tuple-data)";
    put_identity(t, old, out);
  }

  void truncate(std::span<const SentTable* const> tables, const sql::Truncations& how,
                Bytes* out) const override {
    for (const SentTable* t : tables)
      out->append(t == tables[0] ? "table " : ", ").append(name_of(*t));
    *out += ": TRUNCATE:";
    if (how.restart_identity) *out += " restart_seqs";
    if (how.cascade) *out += " cascade";
    if (!how.restart_identity && !how.cascade) *out += " (no-flags)";
  }

 private:
  static std::string name_of(const SentTable& t) {
    return sql::quoted_identifier(t.schema) + "." + sql::quoted_identifier(t.named->name);
  }

  void put_border(std::string_view word, const TransactionFrame& frame, Bytes* out) const {
    *out += word;
    if (xids_) *out += fmt::format(" {}", frame.xid);
  }

  void put_row(const SentTable& t, RowValues row, Bytes* out) const {
    for (const SentTable::Column& c : t.columns) put_column(*c.descriptor, row[c.position], out);
  }

  void put_identity(const SentTable& t, RowValues row, Bytes* out) const {
    for (const SentTable::Column& c : t.columns)
      if (c.identifies && !row[c.position].is_null())
        put_column(*c.descriptor, row[c.position], out);
  }

  void put_column(const sql::ColumnDescriptor& c, const sql::Datum& value, Bytes* out) const {
    using namespace sql::oid;
    static constexpr sql::Oid kNumbers[] = {kInt2, kInt4, kInt8, kOid, kFloat4, kFloat8, kNumeric};
    *out += fmt::format(" {}[{}]:", sql::quoted_identifier(c.name), sql::format_type(c.type.oid));
    if (value.is_null()) {
      *out += "null";
    } else if (is_unchanged_value(value)) {
      *out += "unchanged-toast-datum";
    } else if (c.type.oid == kBool) {
      *out += value.as_bool() ? "true" : "false";
    } else if (std::ranges::count(kNumbers, c.type.oid) > 0) {
      sql::output_text(c.type, value, io_, *out);
    } else {
      *out += c.type.oid == kBit || c.type.oid == kVarbit ? "B'" : "'";
      for (const char letter : sql::to_text(c.type, value, io_)) {
        if (letter == '\'') *out += letter;
        *out += letter;
      }
      *out += '\'';
    }
  }

  const sql::IoContext& io_;
  bool xids_ = true, times_ = false, binary_ = false, only_local_;
};

}  // namespace

Result<std::unique_ptr<Plugin>> make_test_decoding(const Decoder::Setup& setup,
                                                   const sql::IoContext* io) {
  auto plugin = std::make_unique<TestDecoding>(io, setup.only_local);
  for (const auto& [name, value] : setup.options) RETURN_IF_ERROR(plugin->set(name, value));
  return std::unique_ptr<Plugin>(std::move(plugin));
}

}  // namespace quorate::replication
