#include "server/demo/report.h"

#include <fmt/format.h>

#include "values/types/json/json.h"

namespace quorate::server {
namespace {

std::string_view state_name(DemoNode::State state) {
  if (state == DemoNode::State::kKilled) return "killed";
  return state == DemoNode::State::kPaused ? "paused" : "running";
}

std::string node_status(DemoCluster& cluster, DemoNode& node) {
  const DemoNode::View view = node.view();
  std::string out = fmt::format("node {}  ", view.id);
  if (view.state == DemoNode::State::kKilled) {
    out += view.failure.ok() ? "down" : "down  (" + view.failure.message() + ")";
  } else if (view.state == DemoNode::State::kPaused) {
    out += "paused";
  } else if (!view.serving) {
    out += "starting";
  } else {
    out += fmt::format("up    sql {}  leads", cluster.sql_address(node));
    const std::vector<range::RangeStatus> led = node.led_ranges();
    for (const range::RangeStatus& s : led) out += fmt::format(" r{}", s.descriptor.id.value);
    if (led.empty()) out += " nothing";
  }
  if (const std::string region = cluster.region(node); !region.empty()) out += "  in " + region;
  if (const int ms = cluster.host(node).clock_ms; ms != 0)
    out += fmt::format("  clock {:+} ms", ms);
  if (cluster.host(node).disk_full) out += "  disk full";
  if (view.drained) out += "  drained";
  return out + "  (" + cluster.localities().of(node.slot()) + ")";
}

// Empty for a link without a fault.
std::string link_status(const FaultBoard::Link& link) {
  if (link.cut) return "cut";
  return link.delay_ms == 0 ? "" : fmt::format("{} ms", link.delay_ms.load());
}

}  // namespace

std::string demo_status(DemoCluster& cluster) {
  const std::vector<DemoNode*> nodes = cluster.nodes();
  std::vector<std::string> lines;
  for (DemoNode* node : nodes) lines.push_back(node_status(cluster, *node));
  for (const DemoNode* from : nodes) {
    for (const DemoNode* to : nodes) {
      const std::string text = link_status(cluster.link(*from, *to));
      const bool both = text == link_status(cluster.link(*to, *from));
      if (text.empty() || (both && from->slot() > to->slot())) continue;
      lines.push_back(fmt::format("link {} {} {}  {}", from->view().id, both ? "<->" : "->",
                                  to->view().id, text));
    }
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

std::string demo_state(DemoCluster& cluster) {
  const std::vector<DemoNode*> all = cluster.nodes();
  std::vector<std::string> nodes, links, faults;
  for (const DemoNode* node : all) {
    const DemoNode::View view = node->view();
    const FaultBoard::Host& host = cluster.host(*node);
    nodes.push_back(fmt::format(R"({{"id":{},"state":"{}","region":"{}","sql":"{}","http":"{}",)"
                                R"("locality":"{}","clock_ms":{},"disk_full":{}}})",
                                view.id, state_name(view.state), cluster.region(*node),
                                cluster.sql_address(*node), cluster.http_address(*node),
                                cluster.localities().of(node->slot()), host.clock_ms.load(),
                                host.disk_full.load()));
    for (const DemoNode* to : all) {
      if (to == node) continue;
      const FaultBoard::Link& link = cluster.link(*node, *to);
      links.push_back(fmt::format(R"({{"from":{},"to":{},"cut":{},"delay_ms":{}}})", view.id,
                                  to->view().id, link.cut.load(), link.delay_ms.load()));
    }
  }
  for (const DemoCluster::Fault& f : cluster.history())
    faults.push_back(fmt::format(R"({{"at_us":{},"words":{}}})", f.at_us, json_string(f.words)));
  return fmt::format(R"({{"nodes":[{}],"links":[{}],"faults":[{}]}})", fmt::join(nodes, ","),
                     fmt::join(links, ","), fmt::join(faults, ","));
}

std::string json_string(std::string_view text) {
  Bytes out;
  sql::json_quote(text, out);
  return out;
}

}  // namespace quorate::server
