#include "sql/exec/explain.h"

#include <fmt/format.h>

#include <set>

#include "base/stack.h"
#include "base/work_meter.h"
#include "sql/exec/count_usage.h"
#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/join.h"
#include "sql/plan/nodes/sort.h"
#include "sql/plan/nodes/with.h"
#include "sql/plan/nodes/write.h"
#include "values/functions/text/quote.h"
#include "values/types/json/json.h"

namespace quorate::sql {
namespace {

std::string_view join_prefix(JoinKind kind) {
  switch (kind) {
    case JoinKind::kInner:
      return "";
    case JoinKind::kLeft:
      return " Left";
    case JoinKind::kRight:
      return " Right";
    case JoinKind::kFull:
      return " Full";
    case JoinKind::kSemi:
      return " Semi";
    case JoinKind::kAnti:
      return " Anti";
  }
  UNREACHABLE("join kind");
}

JoinKind join_kind(const PlanNode& n) {
  const auto* lookup = n.get_if<LookupJoinNode>();
  return lookup != nullptr ? lookup->join : n.as<JoinNode>().join;
}

std::string on_table(const ScanNode& n) {
  std::string out = " on " + quoted_identifier(n.table->name);
  if (!n.label.empty() && n.label != n.table->name) out += " " + quoted_identifier(n.label);
  return out;
}

std::string scan_title(const TableScanNode& n) {
  const IndexDescriptor& index = n.table->indexes[n.range.index];
  if (is_sequential(n)) return "Seq Scan" + on_table(n);
  std::string name = n.covered && n.range.index != 0 ? "Index Only Scan" : "Index Scan";
  if (n.reverse) name += " Backward";
  if (!index.name.empty()) name += " using " + quoted_identifier(index.name);
  return name + on_table(n);
}

std::string keyed_title(std::string name, const ScanNode& n) {
  const IndexDescriptor& index = n.table->indexes[n.range.index];
  if (!index.name.empty()) name += " using " + quoted_identifier(index.name);
  return name + on_table(n);
}

std::string set_title(const SetOperationNode& n) {
  std::string name;
  switch (n.set_operation) {
    case SetOperation::kUnion:
      name = n.set_all ? "Append" : "HashSetOp Union";
      break;
    case SetOperation::kIntersect:
      name = "HashSetOp Intersect";
      break;
    case SetOperation::kExcept:
      name = "HashSetOp Except";
      break;
    case SetOperation::kNone:
      name = "SetOp";
      break;
  }
  if (n.set_all && n.set_operation != SetOperation::kUnion) name += " All";
  return name;
}

std::string title(const PlanNode& n) {
  count_work(kCallWork);
  std::string label = n.label.empty() ? "" : " on " + quoted_identifier(n.label);
  switch (n.kind) {
    case NodeKind::kResult:
      return "Result";
    case NodeKind::kValues:
      return "Values Scan" + label;
    case NodeKind::kTableScan:
      return scan_title(n.as<TableScanNode>());
    case NodeKind::kPointGet:
      return keyed_title("Point Get", n.as<ScanNode>());
    case NodeKind::kAppend:
      return n.as<AppendNode>().sort.empty() ? "Append" : "Merge Append";
    case NodeKind::kSystemScan:
      return "System Scan on " + std::string(n.as<SystemScanNode>().system_table->name());
    case NodeKind::kFunctionScan:
      return "Function Scan" + label;
    case NodeKind::kFilter:
      return "Filter";
    case NodeKind::kProject:
      return "Project";
    case NodeKind::kProjectSet:
      return "ProjectSet";
    case NodeKind::kSort:
      return n.as<SortNode>().presorted.empty() ? "Sort" : "Incremental Sort";
    case NodeKind::kLimit:
      return "Limit";
    case NodeKind::kDistinct:
      return "HashAggregate";
    case NodeKind::kAggregate:
      if (!n.as<AggregateNode>().presorted.empty()) return "GroupAggregate";
      return n.as<AggregateNode>().groups.empty() ? "Aggregate" : "HashAggregate";
    case NodeKind::kHashJoin:
      if (!n.as<HashJoinNode>().left_keys.empty())
        return "Hash" + std::string(join_prefix(join_kind(n))) + " Join";
      [[fallthrough]];  // each left row meets all right ones
    case NodeKind::kNestedLoop:
      return "Nested Loop" + std::string(join_prefix(join_kind(n))) +
             (join_kind(n) == JoinKind::kInner ? "" : " Join");
    case NodeKind::kMergeJoin:
      return "Merge" + std::string(join_prefix(join_kind(n))) + " Join";
    case NodeKind::kLookupJoin:
      return keyed_title("Lookup" + std::string(join_prefix(join_kind(n))) + " Join",
                         n.as<ScanNode>());
    case NodeKind::kSetOperation:
      return set_title(n.as<SetOperationNode>());
    case NodeKind::kWindow:
      return "WindowAgg";
    case NodeKind::kCteScan:
      return "CTE Scan" + label;
    case NodeKind::kWith:
      return "With";
    case NodeKind::kRecursiveUnion:
      return "Recursive Union";
    case NodeKind::kWorkTableScan:
      return "WorkTable Scan" + label;
    case NodeKind::kLockRows:
      return "LockRows";
    case NodeKind::kInsert:
      return "Insert on " + quoted_identifier(written_by(n)->table->name);
    case NodeKind::kUpdate:
      return "Update on " + quoted_identifier(written_by(n)->table->name);
    case NodeKind::kMerge:
      return "Merge on " + quoted_identifier(written_by(n)->table->name);
    case NodeKind::kDelete:
      return "Delete on " + quoted_identifier(written_by(n)->table->name);
  }
  UNREACHABLE("plan node");
}

double milliseconds(runtime::Duration d) { return static_cast<double>(d.count()) / 1e6; }

// A node as PostgreSQL would show it: with the filters, projections and sub-queries above it.
struct ShownNode {
  const PlanNode* node = nullptr;  // null: only a heading for its child, as "Hash" is
  const PlanNode* top = nullptr;   // whose rows it gives
  std::string title, relationship, subplan_name;
  std::vector<std::pair<std::string, std::string>> details;
  bool filtered = false;
  // Counts would tell of rows that a policy hides: those of its filter, or all.
  bool tests_policy = false, uncounted = false;
  bool shows_traffic = false;
  std::vector<ShownNode> children;
};

class PlanOutline {
 public:
  ShownNode of(const Plan& plan, bool with_traffic) {
    std::vector<ShownNode> first;
    for (const auto& sub : plan.subplans) {
      if (!sub->is_init_plan()) continue;
      first.push_back(named(*sub->plan, "InitPlan"));
      first.back().subplan_name += fmt::format(" (returns ${})", first.size() - 1);
    }
    ShownNode root = of(*plan.root);
    // Whether an init plan has run may tell that there is a row which a policy hides.
    for (ShownNode& init : first) init.uncounted = tests_any_policy_;
    root.children.insert(root.children.begin(), first.begin(), first.end());
    // One step's round trip may carry the rows of any other, also those that a policy hides.
    if (with_traffic && !tests_any_policy_) show_traffic(&root);
    return root;
  }

 private:
  static void show_traffic(ShownNode* shown) {
    check_stack();
    shown->shows_traffic = true;
    for (ShownNode& child : shown->children) show_traffic(&child);
  }

  ShownNode of(const PlanNode& n) {
    check_stack();
    const bool folded = n.kind == NodeKind::kFilter || n.kind == NodeKind::kProject;
    ShownNode out = folded ? of(*n.children[0]) : with_children(n);
    out.top = &n;
    out.filtered |= n.kind == NodeKind::kFilter && !n.as<FilterNode>().once;
    for (const std::string& note : n.notes) {
      const std::string name = note.substr(0, note.find(": "));
      const std::string text = note.substr(std::min(note.size(), name.size() + 2));
      if (!out.details.empty() && out.details.back().first == name)
        out.details.back().second = fmt::format("({} AND {})", out.details.back().second, text);
      else
        out.details.emplace_back(name, text);
    }
    for (const SubPlan* sub : n.subplans) out.children.push_back(named(*sub->plan, "SubPlan"));
    out.tests_policy |= n.tests_policy;
    tests_any_policy_ |= n.tests_policy;
    for (ShownNode& child : out.children)
      child.uncounted |= n.tests_policy && child.relationship != "Outer";
    return out;
  }

  ShownNode named(const PlanNode& n, std::string_view relationship) {
    ShownNode out = of(n);
    out.relationship = relationship;
    out.subplan_name = fmt::format("{} {}", relationship, ++subplans_);
    return out;
  }

  ShownNode with_children(const PlanNode& n) {
    ShownNode out;
    out.node = &n;
    out.title = title(n);
    const auto* scan = n.get_if<CteScanNode>();
    if (scan != nullptr && ctes_.insert(scan->cte_plan.get()).second) {
      ShownNode& cte = out.children.emplace_back(of(*scan->cte_plan));
      cte.relationship = "InitPlan";
      cte.subplan_name = "CTE " + n.label;
    }
    const bool appends = out.title.ends_with("Append");
    for (const PlanPtr& below : n.children) {
      ShownNode child = of(*below);
      child.relationship = appends ? "Member" : out.children.empty() ? "Outer" : "Inner";
      if (appends && child.title == "Append" && !child.filtered)
        std::ranges::move(child.children, std::back_inserter(out.children));
      else
        out.children.push_back(std::move(child));
    }
    if (n.kind == NodeKind::kHashJoin) {
      ShownNode kept;
      kept.top = n.children[1].get();
      kept.title = n.as<HashJoinNode>().left_keys.empty() ? "Materialize" : "Hash";
      kept.relationship = std::exchange(out.children[1].relationship, "Outer");
      kept.children.push_back(std::move(out.children[1]));
      out.children[1] = std::move(kept);
    }
    return out;
  }

  std::set<const PlanNode*> ctes_;  // shown already
  int subplans_ = 0;
  bool tests_any_policy_ = false;
};

using PlanCounters = std::map<const PlanNode*, NodeCounters>;

// Actual times and rows are averages over the loops.
struct NodeFigures {
  NodeFigures(const ShownNode& s, const PlanCounters* counters)
      : startup_cost((s.node != nullptr ? s.top->startup_cost : s.top->cost) * kRowCost),
        cost(s.top->cost * kRowCost) {
    for (const Type& type : s.top->types) {
      const TypeInfo* info = is_user_type(type.oid) ? nullptr : find_type(type.oid);
      width += info != nullptr && info->len > 0 ? info->len : kVariableWidth;
    }
    if (counters == nullptr || !counters->contains(s.top)) return;
    const NodeCounters& c = counters->at(s.top);
    loops = c.loops;
    const double runs = std::max(1.0, static_cast<double>(loops));
    startup_time = milliseconds(s.node != nullptr ? c.startup_time : c.time) / runs;
    time = milliseconds(c.time) / runs;
    rows = static_cast<double>(c.rows) / runs;
    if (s.shows_traffic && counters->contains(s.node)) traffic = &counters->at(s.node);
    if (s.tests_policy || !counters->contains(s.node)) return;
    const NodeCounters& own = counters->at(s.node);
    if (s.filtered) removed = static_cast<double>(own.rows) / runs - rows;
    at_leaseholder = static_cast<double>(own.at_leaseholder) / runs;
  }
  static constexpr double kRowCost = 0.01;  // PostgreSQL's cpu_tuple_cost
  static constexpr int kVariableWidth = 32;
  double startup_cost, cost, startup_time = 0, time = 0, rows = 0, removed = 0, at_leaseholder = 0;
  int width = 0;
  uint64_t loops = 0;
  const NodeCounters* traffic = nullptr;  // totals over the loops
  bool has_traffic() const { return traffic != nullptr && !traffic->leaseholders.empty(); }
  std::string leaseholders() const {
    std::string list;
    for (const NodeId id : traffic->leaseholders)
      list += (list.empty() ? "" : ", ") + id.to_string();
    return list;
  }
};

void print_text(const ShownNode& s, const ExplainOptions& options, const PlanCounters* counters,
                std::string indent, std::vector<std::string>* lines) {
  check_stack();
  if (!s.subplan_name.empty()) {
    lines->push_back(indent + s.subplan_name);
    indent += "  ";
  }
  const NodeFigures f(s, counters);
  std::string line = indent + (indent.empty() ? "" : "->  ") + s.title;
  if (options.costs)
    line += fmt::format("  (cost={:.2f}..{:.2f} rows={:.0f} width={})", f.startup_cost, f.cost,
                        s.top->rows, f.width);
  if (f.loops > 0) {
    line += " (actual ";
    if (options.timing) line += fmt::format("time={:.3f}..{:.3f} ", f.startup_time, f.time);
    line += fmt::format("rows={:.0f} loops={})", f.rows, f.loops);
  } else if (counters != nullptr) {
    line += " (never executed)";
  }
  lines->push_back(std::move(line));
  indent.append(indent.empty() ? 2 : 6, ' ');
  for (const auto& [name, text] : s.details) lines->push_back(indent + name + ": " + text);
  if (f.removed > 0)
    lines->push_back(fmt::format("{}Rows Removed by Filter: {:.0f}", indent, f.removed));
  if (f.at_leaseholder > 0)
    lines->push_back(
        fmt::format("{}Rows Handled by Leaseholder: {:.0f}", indent, f.at_leaseholder));
  if (f.has_traffic()) {
    lines->push_back(fmt::format("{}Network: round trips={} bytes={} nodes={}", indent,
                                 f.traffic->round_trips, f.traffic->bytes_received,
                                 f.leaseholders()));
  }
  for (const ShownNode& child : s.children)
    print_text(child, options, child.uncounted ? nullptr : counters, indent, lines);
}

// Indented as PostgreSQL's is. A member of an array has no name.
class PlanJson {
 public:
  void raw(std::string_view name, std::string_view value) {
    if (!out.empty()) out += out.back() == '[' || out.back() == '{' ? "\n" : ",\n";
    out.append(2 * depth_, ' ');
    if (!name.empty()) out += fmt::format("\"{}\": ", name);
    out += value;
  }
  void text(std::string_view name, std::string_view value) {
    raw(name, "");
    json_quote(value, out);
  }
  void number(std::string_view name, double value, int digits = 0) {
    raw(name, fmt::format("{:.{}f}", value, digits));
  }
  // Of expressions with commas between them.
  void list(std::string_view name, std::string_view items) {
    raw(name, "[");
    size_t begin = 0;
    int nesting = 0;
    char quote = 0;
    for (size_t i = 0; i < items.size(); ++i) {
      const char c = items[i];
      if (c == '\'' || c == '"') quote = quote == 0 ? c : quote == c ? '\0' : quote;
      if (quote == 0) nesting += (c == '(' || c == '[') - (c == ')' || c == ']');
      if (quote != 0 || nesting != 0 || !items.substr(i).starts_with(", ")) continue;
      json_quote(items.substr(begin, i - begin), out);
      out += ", ";
      begin = i + 2;
    }
    json_quote(items.substr(begin), out);
    out += ']';
  }
  void open(std::string_view name, std::string_view bracket) {
    raw(name, bracket);
    ++depth_;
  }
  void close(char bracket) { out.append("\n").append(2 * --depth_, ' ').push_back(bracket); }
  std::string out;

 private:
  size_t depth_ = 0;
};

// What the title says, member by member.
void print_json_title(const ShownNode& s, PlanJson* json) {
  if (s.node == nullptr) return json->text("Node Type", s.title);
  const PlanNode& n = *s.node;
  std::string type = s.title;
  for (const char* tail : {" on ", " using ", " Backward"}) type = type.substr(0, type.find(tail));
  const TableWrite* write = written_by(n);
  if (write != nullptr) {
    json->text("Node Type", "ModifyTable");
    json->text("Operation", type);
  } else if (type.ends_with("Aggregate")) {
    json->text("Node Type", "Aggregate");
    json->text("Strategy", type == "Aggregate" ? "Plain" : "Hashed");
  } else if (type.starts_with("Nested") || type.ends_with("Join")) {
    json->text("Node Type", type.starts_with("Nested") ? "Nested Loop"
                                                       : type.substr(0, type.find(' ')) + " Join");
    json->text("Join Type",
               join_kind(n) == JoinKind::kInner ? "Inner" : join_prefix(join_kind(n)).substr(1));
  } else {
    json->text("Node Type", type);
  }
  if (type.starts_with("Index"))
    json->text("Scan Direction", n.as<TableScanNode>().reverse ? "Backward" : "Forward");
  if (const auto* scan = n.get_if<ScanNode>()) {
    if (type != "Seq Scan") json->text("Index Name", scan->table->indexes[scan->range.index].name);
    json->text("Relation Name", scan->table->name);
  }
  if (write != nullptr) json->text("Relation Name", write->table->name);
  if (const auto* scan = n.get_if<SystemScanNode>())
    json->text("Relation Name", scan->system_table->name());
  if (!n.label.empty()) json->text("Alias", n.label);
}

void print_json(const ShownNode& s, const ExplainOptions& options, const PlanCounters* counters,
                PlanJson* json) {
  check_stack();
  json->open(s.relationship.empty() ? "Plan" : "", "{");
  print_json_title(s, json);
  if (!s.relationship.empty()) json->text("Parent Relationship", s.relationship);
  if (!s.subplan_name.empty()) json->text("Subplan Name", s.subplan_name);
  json->raw("Parallel Aware", "false");
  json->raw("Async Capable", "false");
  const NodeFigures f(s, counters);
  if (options.costs) {
    json->number("Startup Cost", f.startup_cost, 2);
    json->number("Total Cost", f.cost, 2);
    json->number("Plan Rows", s.top->rows);
    json->number("Plan Width", f.width);
  }
  if (counters != nullptr) {
    if (options.timing) json->number("Actual Startup Time", f.startup_time, 3);
    if (options.timing) json->number("Actual Total Time", f.time, 3);
    json->number("Actual Rows", f.rows);
    json->number("Actual Loops", static_cast<double>(f.loops));
  }
  for (const auto& [name, text] : s.details) {
    if (name.ends_with(" Key"))
      json->list(name, text);
    else
      json->text(name, text);
  }
  if (counters != nullptr && s.filtered && !s.tests_policy)
    json->number("Rows Removed by Filter", f.removed);
  if (f.at_leaseholder > 0) json->number("Rows Handled by Leaseholder", f.at_leaseholder);
  if (f.has_traffic()) {
    json->number("Round Trips", static_cast<double>(f.traffic->round_trips));
    json->number("Bytes Received", static_cast<double>(f.traffic->bytes_received));
    json->raw("Nodes", "[" + f.leaseholders() + "]");
  }
  if (!s.children.empty()) {
    json->open("Plans", "[");
    for (const ShownNode& child : s.children)
      print_json(child, options, child.uncounted ? nullptr : counters, json);
    json->close(']');
  }
  json->close('}');
}

}  // namespace

std::vector<std::string> explain_plan(const Plan& plan, const ExplainOptions& options,
                                      const PlanCounters* counters) {
  const ShownNode root = PlanOutline().of(plan, options.traffic);
  std::vector<std::pair<std::string_view, runtime::Duration>> times;
  std::vector<std::pair<std::string_view, uint64_t>> counts;
  if (options.summary) times.emplace_back("Planning Time", options.planning_time);
  if (options.summary && options.analyze) {
    const txn::TxnStats& s = options.stats;
    counts = {{"ranges", s.ranges},       {"requests", s.requests},   {"remote", s.remote_requests},
              {"proposals", s.proposals}, {"refreshes", s.refreshes}, {"retries", s.retries}};
    times.emplace_back("Execution Time", options.execution_time);
    if (options.commit_time) times.emplace_back("Commit Time", *options.commit_time);
  }
  if (!options.json) {
    std::vector<std::string> lines;
    print_text(root, options, counters, "", &lines);
    if (!counts.empty()) lines.emplace_back("Transaction:");
    for (const auto& [name, n] : counts) lines.back() += fmt::format(" {}={}", name, n);
    for (const auto& [name, time] : times)
      lines.push_back(fmt::format("{}: {:.3f} ms", name, milliseconds(time)));
    return lines;
  }
  PlanJson json;
  json.open("", "[");
  json.open("", "{");
  print_json(root, options, counters, &json);
  if (!counts.empty()) {
    json.open("Transaction", "{");
    for (const auto& [name, n] : counts) json.number(name, static_cast<double>(n));
    json.close('}');
  }
  for (const auto& [name, time] : times) json.number(name, milliseconds(time), 3);
  json.close('}');
  json.close(']');
  return {std::move(json.out)};
}

}  // namespace quorate::sql
