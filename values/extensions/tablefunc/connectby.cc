// connectby(): the rows of a table that is a tree, depth first. It runs one query for each row.
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/extensions/tablefunc/tables.h"
#include "values/functions/text/quote.h"
#include "values/types/text/find_bytes.h"

namespace quorate::sql::tablefunc {
namespace {

// The result has a key, its parent and its level, then perhaps its branch, then perhaps its position.
Status check_tree_columns(const std::vector<Type>& types, bool branch, bool position) {
  if (types.size() != size_t{3} + branch + position)
    return bad_return_type("Query-specified return tuple has wrong number of columns.");
  if (types[0].oid != types[1].oid)
    return bad_return_type("First two columns must be the same type.");
  if (types[2].oid != oid::kInt4) return bad_return_type("Third column must be type integer.");
  if (branch && types[3].oid != oid::kText)
    return bad_return_type("Fourth column must be type text.");
  if (position && types.back().oid != oid::kInt4)
    return invalid_argument(
        fmt::format("query-specified return tuple not valid for Connectby: {} column must be type "
                    "integer",
                    branch ? "fifth" : "fourth"),
        sqlstate::kDatatypeMismatch);
  return {};
}

Status check_key_types(std::span<const Type> given, const std::vector<Type>& wanted) {
  if (given.size() < 2) return bad_return_type("Query must return at least two columns.");
  for (size_t i = 0; i < 2; ++i)
    if (wanted[i].oid != given[i].oid || (wanted[i].typmod >= 0 && wanted[i] != given[i]))
      return bad_return_type(fmt::format(
          "SQL {0} field type {1} does not match return {0} field type {2}.",
          i == 0 ? "key" : "parent key", format_type(given[i]), format_type(wanted[i])));
  return {};
}

struct TreeNode {
  std::optional<std::string> key, parent;
  int64_t level = 0;
  size_t branch_size = 0;  // of its parent's branch
};

}  // namespace

// Arguments: the table, the key, the parent's key, with `ordered` the order of siblings, the first
// key, the greatest depth, and perhaps what separates the keys of a branch. The first three or four
// are SQL, as the caller wrote it.
Rows walk_tree(EvalContext& ctx, std::span<const Datum> args, bool ordered) {
  const std::span<const Datum> rest = args.subspan(ordered ? 4 : 3);
  const bool shows_branch = rest.size() > 2;
  const std::string separator(shows_branch ? rest[2].as_bytes() : "~");
  const std::string order = ordered ? fmt::format(" ORDER BY {}", args[3].as_bytes()) : "";
  const int64_t depth_max = rest[1].as_int() > 0 ? rest[1].as_int() : INT32_MAX;
  ASSIGN_OR_RETURN(ResultTable table, ResultTable::open(ctx));
  RETURN_IF_ERROR(check_tree_columns(table.types(), shows_branch, ordered));
  const auto check = [&](std::span<const Type> given) {
    return check_key_types(given, table.types());
  };

  std::vector<TreeNode> waiting = {{std::string(rest[0].as_bytes()), std::nullopt}};
  std::string branch =
      separator;  // with the separator also before the first and after the last key
  waiting[0].branch_size = branch.size();
  for (int64_t position = 1; !waiting.empty(); ++position) {
    const TreeNode node = std::move(waiting.back());
    waiting.pop_back();
    branch.resize(node.branch_size);
    count_work(kCallWork + branch.size());
    if (node.key && node.level > 0 &&
        find_bytes(branch, separator + *node.key + separator) != BytesView::npos)
      return invalid_argument("infinite recursion detected", sqlstate::kInvalidRecursion);
    if (node.key) branch += *node.key + separator;
    TextRow row = {node.key, node.parent, std::to_string(node.level)};
    if (shows_branch)
      row.emplace_back(branch.substr(separator.size(), branch.size() - 2 * separator.size()));
    if (ordered) row.emplace_back(std::to_string(position));
    RETURN_IF_ERROR(table.add(row));
    if (!node.key || node.level == depth_max) continue;

    const std::string sql = fmt::format(
        "SELECT {1}, {2} FROM {0} WHERE {2} = {3} AND {1} IS NOT NULL AND {1} <> {2}{4}",
        args[0].as_bytes(), args[1].as_bytes(), args[2].as_bytes(), quoted_literal(*node.key),
        order);
    const auto before = std::ssize(waiting);
    RETURN_IF_ERROR(read_texts(ctx, sql, check, [&](const TextRow& child) {
      waiting.push_back({child[0], child[1], node.level + 1, branch.size()});
      return table.count_memory(sizeof(TreeNode) + child[0].value_or("").size() + node.key->size());
    }));
    std::reverse(waiting.begin() + before, waiting.end());
  }
  return table.finish();
}

}  // namespace quorate::sql::tablefunc
