// Functions that the catalog queries of pg_dump, psql and drivers need.
#include <map>

#include "base/work_meter.h"
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

Result<std::unique_ptr<RowGenerator>> options_to_table(EvalContext&, std::span<const Datum> a) {
  const Array options = Array::open(a[0]);
  std::vector<Datum> values;
  values.reserve(2 * options.values.size());
  for (const Datum& option : options.values) {
    count_work(kCallWork);
    if (option.is_null())
      return invalid_argument("null array element not allowed in this context",
                              sqlstate::kNullValueNotAllowed);
    const std::string_view text = option.as_bytes();
    const size_t equals = text.find('=');
    values.push_back(Datum::of_bytes(text.substr(0, equals)));
    values.push_back(equals == text.npos ? Datum::null()
                                         : Datum::of_bytes(text.substr(equals + 1)));
  }
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 2));
}

// name[i]: a name is 64 bytes, padded with zeros.
Result<Datum> name_byte(EvalContext&, std::span<const Datum> a) {
  const std::string_view name = a[0].as_bytes();
  const auto at = static_cast<uint64_t>(a[1].as_int());
  if (at >= 64) return Datum::null();
  return Datum::of_bytes(name.substr(std::min<size_t>(at, name.size()), 1));
}

// The elements of a catalog's array with their positions, from 1.
Result<std::unique_ptr<RowGenerator>> numbered_elements(EvalContext&, std::span<const Datum> a) {
  const Array array = Array::open(a[0]);
  std::vector<Datum> values;
  values.reserve(2 * array.values.size());
  int64_t position = 0;
  for (const Datum& element : array.values) {
    count_work(kItemWork);
    values.push_back(element.own());
    values.push_back(Datum::of_int(++position));
  }
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 2));
}

// The keywords of PostgreSQL 15's grammar, as its pg_get_keywords() lists them.
struct KeywordGroup {
  std::string_view category, description;
  bool bare_label;         // can name an output column without AS
  std::string_view words;  // each followed by a space
};

constexpr KeywordGroup kKeywordGroups[] = {
    {"U", "unreserved", true,
     "abort absolute access action add admin after aggregate also alter always asensitive "
     "assertion assignment at atomic attach attribute backward before begin breadth by cache "
     "call called cascade cascaded catalog chain characteristics checkpoint class close "
     "cluster columns comment comments commit committed compression configuration conflict "
     "connection constraints content continue conversion copy cost csv cube current cursor "
     "cycle data database deallocate declare defaults deferred definer delete delimiter "
     "delimiters depends depth detach dictionary disable discard document domain double drop "
     "each enable encoding encrypted enum escape event exclude excluding exclusive execute "
     "explain expression extension external family finalize first following force forward "
     "function functions generated global granted groups handler header hold identity if "
     "immediate immutable implicit import include including increment index indexes inherit "
     "inherits inline input insensitive insert instead invoker isolation key label language "
     "large last leakproof level listen load local location lock locked logged mapping match "
     "matched materialized maxvalue merge method minvalue mode move name names new next nfc "
     "nfd nfkc nfkd no normalized nothing notify nowait nulls object of off oids old operator "
     "option options ordinality others overriding owned owner parallel parameter parser "
     "partial partition passing password plans policy preceding prepare prepared preserve "
     "prior privileges procedural procedure procedures program publication quote range read "
     "reassign recheck recursive ref referencing refresh reindex relative release rename "
     "repeatable replace replica reset restart restrict return returns revoke role rollback "
     "rollup routine routines rows rule savepoint schema schemas scroll search security "
     "sequence sequences serializable server session set sets share show simple skip snapshot "
     "sql stable standalone start statement statistics stdin stdout storage stored strict "
     "strip subscription support sysid system tables tablespace temp template temporary text "
     "ties transaction transform trigger truncate trusted type types uescape unbounded "
     "uncommitted unencrypted unknown unlisten unlogged until update vacuum valid validate "
     "validator value version view views volatile whitespace work wrapper write xml yes zone "},
    {"U", "unreserved", false,
     "day filter hour minute month over second varying within without year "},
    {"C", "unreserved (cannot be function or type name)", true,
     "between bigint bit boolean coalesce dec decimal exists extract float greatest grouping "
     "inout int integer interval least national nchar none normalize nullif numeric out "
     "overlay position real row setof smallint substring time timestamp treat trim values "
     "varchar xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces xmlparse "
     "xmlpi xmlroot xmlserialize xmltable "},
    {"C", "unreserved (cannot be function or type name)", false, "char character precision "},
    {"T", "reserved (can be function or type name)", true,
     "authorization binary collation concurrently cross current_schema freeze full ilike inner "
     "is join left like natural outer right similar tablesample verbose "},
    {"T", "reserved (can be function or type name)", false, "isnull notnull overlaps "},
    {"R", "reserved", true,
     "all analyse analyze and any asc asymmetric both case cast check collate column "
     "constraint current_catalog current_date current_role current_time current_timestamp "
     "current_user default deferrable desc distinct do else end false foreign in initially "
     "lateral leading localtime localtimestamp not null only or placing primary references "
     "select session_user some symmetric table then trailing true unique user using variadic "
     "when "},
    {"R", "reserved", false,
     "array as create except fetch for from grant group having intersect into limit offset on "
     "order returning to union where window with "},
};

Result<std::unique_ptr<RowGenerator>> keyword_rows(EvalContext&, std::span<const Datum>) {
  std::map<std::string_view, const KeywordGroup*> sorted;
  for (const KeywordGroup& group : kKeywordGroups)
    for (std::string_view rest = group.words; !rest.empty(); rest.remove_prefix(rest.find(' ') + 1))
      sorted[rest.substr(0, rest.find(' '))] = &group;
  std::vector<Datum> values;
  for (const auto& [word, group] : sorted) {
    values.push_back(Datum::of_bytes(word));
    values.push_back(Datum::of_bytes(group->category));
    values.push_back(Datum::of_bool(group->bare_label));
    values.push_back(Datum::of_bytes(group->description));
    values.push_back(Datum::of_bytes(group->bare_label ? "can be bare label" : "requires AS"));
  }
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 5));
}

template <Oid kElement>
constexpr OutColumn kNumberedColumns[2] = {{"x", kElement}, {"n", 23}};
constexpr OutColumn kKeywordColumns[] = {
    {"word", 25}, {"catcode", 18}, {"barelabel", 16}, {"catdesc", 25}, {"baredesc", 25}};
constexpr OutColumn kOptionColumns[] = {{"option_name", 25}, {"option_value", 25}};

constexpr FunctionInfo kDumpFunctions[] = {
    // clang-format off
    {2289, "pg_options_to_table", 2249, {1009}, Volatility::kStable, true, nullptr, options_to_table, 0, false, 0, kOptionColumns},
    {13960, "quorate.name_byte", 18, {19, 23}, Volatility::kImmutable, true, name_byte},
    {1686, "pg_get_keywords", 2249, {}, Volatility::kStable, true, nullptr, keyword_rows, 0, false, 0, kKeywordColumns},
    {13962, "information_schema._pg_expandarray", 2249, {22}, Volatility::kImmutable, true, nullptr, numbered_elements, 0, false, 0, kNumberedColumns<21>},
    {13963, "information_schema._pg_expandarray", 2249, {1005}, Volatility::kImmutable, true, nullptr, numbered_elements, 0, false, 0, kNumberedColumns<21>},
    {13964, "information_schema._pg_expandarray", 2249, {30}, Volatility::kImmutable, true, nullptr, numbered_elements, 0, false, 0, kNumberedColumns<26>},
    {13965, "information_schema._pg_expandarray", 2249, {1028}, Volatility::kImmutable, true, nullptr, numbered_elements, 0, false, 0, kNumberedColumns<26>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> dump_functions() { return kDumpFunctions; }

}  // namespace quorate::sql
