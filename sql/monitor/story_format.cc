// A story as text and as JSON.
#include <fmt/format.h>

#include "sql/monitor/story.h"
#include "values/types/json/json.h"

namespace quorate::sql {
namespace {

// By Story::Outcome.
constexpr std::string_view kOutcomeNames[] = {"open", "committed", "read only", "rolled back",
                                              "unknown"};
constexpr std::string_view kOutcomeTexts[] = {
    "Not committed yet: the commit comes later. SET quorate.trace_consensus = on shows it",
    "Committed", "Done: nothing was written, so nothing is replicated", "Rolled back",
    "The outcome of the commit is unknown"};

std::string millis(std::optional<int64_t> ns) {
  return ns ? fmt::format("{:.3f}", static_cast<double>(*ns) / 1e6) : "";
}

void print_line(const StoryLine& line, size_t indent, bool timing, std::string& out) {
  out += '\n';
  if (timing) out += fmt::format("{:>10}{:>10}", millis(line.start_ns), millis(line.duration_ns));
  out.append(indent, ' ');
  for (char c : line.text) out += c == '\n' ? ' ' : c;
  for (const StoryLine& event : line.events) print_line(event, indent + 2, timing, out);
}

std::string json_string(std::string_view text) {
  std::string out;
  json_quote(text, out);
  return out;
}

// The members of an object or array, one a line.
class JsonLines {
 public:
  explicit JsonLines(size_t indent) : indent_(indent) {}
  size_t inner() const { return indent_ + 2; }
  void add(const std::string& item) {
    text_ += (text_.empty() ? "\n" : ",\n") + std::string(inner(), ' ') + item;
  }
  template <class T>
  void add(std::string_view name, const T& json) {
    add(fmt::format("\"{}\": {}", name, json));
  }
  std::string object() const { return fmt::format("{{{}\n{:{}}}}", text_, "", indent_); }
  std::string array() const { return fmt::format("[{}\n{:{}}]", text_, "", indent_); }

 private:
  size_t indent_;
  std::string text_;
};

std::string lines_json(const std::vector<StoryLine>& lines, size_t indent, bool timing) {
  JsonLines all(indent);
  for (const StoryLine& line : lines) {
    JsonLines o(all.inner());
    o.add("Kind", json_string(line.kind));
    o.add("Text", json_string(line.text));
    if (timing && line.start_ns) o.add("Start", millis(line.start_ns));
    if (timing && line.duration_ns) o.add("Duration", millis(line.duration_ns));
    for (const auto& [name, value] : line.fields) o.add(name, value);
    if (!line.events.empty()) o.add("Events", lines_json(line.events, o.inner(), timing));
    all.add(o.object());
  }
  return all.array();
}

}  // namespace

std::string story_text(const Story& story, bool timing) {
  const txn::Trace& t = *story.trace;
  std::string out = "Consensus: " + transaction_text(story.transaction, t.node);
  if (timing) out += "\n     at ms   took ms";
  for (const StoryLine& step : story.steps) print_line(step, 2, timing, out);
  StoryLine last;
  last.text = "(" + counted_text(t.omitted, "step") + " not shown)";
  if (t.omitted > 0) print_line(last, 2, timing, out);
  last.text = kOutcomeTexts[static_cast<size_t>(story.outcome)];
  last.start_ns = story.total_ns;
  print_line(last, 2, timing, out);
  out +=
      fmt::format("\n  Round Trips: {} ({} to leaseholders, {} from there to a quorum)",
                  t.round_trips.total(), t.round_trips.to_leaseholders, t.round_trips.to_quorums);
  if (story.outcome == Story::Outcome::kCommitted)
    out += fmt::format(", {} of them to commit", t.commit_round_trips);
  if (timing && !story.links.empty()) {
    out += "\n  Links, there and back:";
    for (const auto& [ends, time] : story.links)
      out += fmt::format(" nodes {}-{} {} ms,", ends.first.value, ends.second.value, millis(time));
    out.pop_back();
    if (story.predicted_ns)
      out +=
          fmt::format("\n  Predicted from the links: {} ms; measured, with disks and waits: {} ms",
                      millis(story.predicted_ns), millis(story.total_ns));
  }
  out += fmt::format("\n  Clock Uncertainty: {} ms; {} repeated because of it",
                     t.uncertainty_micros / 1000, counted_text(t.uncertain_reads, "read"));
  if (timing && t.staleness_micros)
    out += fmt::format("\n  Staleness: {} ms", *t.staleness_micros / 1000);
  if (!story.page.empty()) out += "\n  Timeline: " + story.page;
  return out;
}

std::string story_json(const Story& story, bool timing) {
  const txn::Trace& t = *story.trace;
  JsonLines o(4);
  o.add("Transaction", json_string(story.transaction.to_string()));
  o.add("Node", t.node.value);
  o.add("Outcome", json_string(kOutcomeNames[static_cast<size_t>(story.outcome)]));
  o.add("Steps", lines_json(story.steps, o.inner(), timing));
  o.add("Steps Omitted", t.omitted);
  o.add("Round Trips", t.round_trips.total());
  o.add("Leaseholder Round Trips", t.round_trips.to_leaseholders);
  o.add("Quorum Round Trips", t.round_trips.to_quorums);
  o.add("Commit Round Trips", t.commit_round_trips);
  o.add("Retries", t.retries);
  o.add("Clock Uncertainty", millis(t.uncertainty_micros * 1000));
  o.add("Uncertain Reads", t.uncertain_reads);
  if (timing && t.staleness_micros) o.add("Staleness", millis(*t.staleness_micros * 1000));
  if (timing) {
    JsonLines links(o.inner());
    for (const auto& [ends, time] : story.links)
      links.add(fmt::format(R"({{"Nodes": [{}, {}], "Round Trip Time": {}}})", ends.first.value,
                            ends.second.value, millis(time)));
    o.add("Links", links.array());
    o.add("Predicted Time", story.predicted_ns ? millis(story.predicted_ns) : "null");
    o.add("Measured Time", millis(story.total_ns));
  }
  if (!story.page.empty()) o.add("Timeline", json_string(story.page));
  return o.object();
}

}  // namespace quorate::sql
