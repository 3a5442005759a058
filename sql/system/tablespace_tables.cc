// pg_tablespace, and quorate.placement: how each table stands against its tablespace.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "range/keys.h"
#include "sql/catalog/placed_spans.h"
#include "sql/system/access/access.h"
#include "sql/system/cluster_tables.h"
#include "sql/system/hints.h"
#include "sql/system/placement_check.h"

namespace quorate::sql::system {
namespace {

// pg_dumpall prints them into a statement as they stand. No valid value holds a quote.
Parameters with_quoted_values(Parameters options) {
  for (std::string& option : options)
    if (!option.starts_with("replicas="))
      option.insert(option.find('=') + 1, 1, '\'').push_back('\'');
  return options;
}

void fill_tablespace(const Source& s, Rows* out) {
  for (const TablespacePtr& t : all_tablespaces(s.catalog))
    out->add({num(t->oid), text(t->name), num(t->ownership.owner),
              acl_datum(s.catalog, t->ownership.acl),
              parameter_array(with_quoted_values(t->options))});
}

Datum locality_list(const std::vector<std::string>& list) {
  return text_or_null(fmt::format("{}", fmt::join(list, ", ")));
}

void add_placements(const SystemTableContext& context, const std::vector<NodeRow>& nodes,
                    const PlacementCheck& check, Rows* out) {
  const CatalogSnapshot& catalog = *context.catalog;
  // No table can be used without these.
  const KeySpan vital{Bytes(), range::keys::table_prefix(range::keys::kFirstUserTable)};
  const range::Survival of_system = check.judge(range::Policy(), std::vector{vital}).survives;
  for (const TablePtr& table : catalog.tables(context.database)) {
    for (const PlacedPart& part : placed_parts(catalog, *table)) {
      const TablespacePtr space = find_tablespace(catalog, part.tablespace);
      const range::Policy policy = space->policy();
      const std::string_view goal = range::survival_name(policy.survive);
      PlacementCheck::Verdict now = check.judge(policy, part.spans);
      if (!now.missing.empty()) {
        if (std::string lack = shortfall_of(policy, nodes); !lack.empty()) now.missing = lack;
      } else if (policy.replicas > 1 && of_system < policy.survive) {
        now.missing = fmt::format("the system's ranges would not survive the loss of a {}", goal);
      }
      out->add({text(catalog.schema(table->schema)->name), text(table->name),
                part.index != nullptr ? text(part.index->name) : null(), text(space->name),
                num(static_cast<int64_t>(policy.replicas)), locality_list(policy.nodes), text(goal),
                locality_list(policy.leases), locality_list(policy.read_replicas),
                flag(now.missing.empty()),
                text(range::survival_name(std::min(now.survives, of_system))),
                text_or_null(now.missing)});
    }
  }
}

runtime::Task<Status> fill_placement(SystemTableContext context, Rows* out) {
  auto ranges = co_await context.cluster->ranges(context.cancel);
  if (!ranges.ok()) co_return ranges.status();
  auto nodes = co_await context.cluster->nodes(context.cancel);
  if (!nodes.ok()) co_return nodes.status();
  add_placements(context, *nodes, PlacementCheck(*nodes, std::move(*ranges)), out);
  co_return Status();
}

constexpr SystemRelation kTablespaceTables[] = {
    {kPgCatalog, kTablespaceClass, "pg_tablespace", 'r',
     "oid oid!, spcname name!, spcowner oid!, spcacl _aclitem, spcoptions _text", fill_tablespace},
    {kQuorateSchema, 13907, "placement", 'v',
     "schema_name text, table_name text, index_name text, tablespace text, replicas int8, "
     "nodes text, survive text, leases text, read_replicas text, "
     "is_met bool, survives text, missing text",
     nullptr, fill_placement},
};

}  // namespace

std::span<const SystemRelation> tablespace_tables() { return kTablespaceTables; }

}  // namespace quorate::sql::system
