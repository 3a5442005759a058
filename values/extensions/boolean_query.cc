#include "values/extensions/boolean_query.h"

#include "base/work_meter.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

void BooleanQuery::add_operator(char symbol) {
  const size_t last_operand = items_.back().first;
  items_.push_back({symbol, {}, symbol == '!' ? last_operand : items_[last_operand - 1].first});
}

Result<BooleanQuery> BooleanQuery::parse(std::string_view text, OperandReader read_operand) {
  const auto bad_syntax = [] { return invalid_argument("syntax error", sqlstate::kSyntaxError); };
  BooleanQuery out;
  std::string waiting;  // operators and open parentheses
  const auto release = [&](std::string_view symbols) {
    for (; !waiting.empty() && symbols.find(waiting.back()) != symbols.npos; waiting.pop_back())
      out.add_operator(waiting.back());
  };
  TextReader in{text};
  for (bool wants_operand = true; wants_operand || !in.at_end();) {
    count_work(kItemWork);
    if (out.items_.size() + waiting.size() > 2 * kItemsMax) break;
    if (wants_operand && in.take_token('!')) {
      waiting += '!';
    } else if (wants_operand && in.take_token('(')) {
      waiting += '(';
    } else if (wants_operand) {
      ASSIGN_OR_RETURN(const size_t size, read_operand(in.rest));
      out.items_.push_back({0, in.rest.substr(0, size), out.items_.size()});
      in.rest.remove_prefix(size);
      wants_operand = false;
    } else if (in.take_token(')')) {
      release("!&|");
      if (waiting.empty()) return bad_syntax();
      waiting.pop_back();
    } else {
      const char symbol = in.rest[0];
      if (!in.take('&') && !in.take('|')) return bad_syntax();
      release(symbol == '&' ? "!&" : "!&|");
      waiting += symbol;
      wants_operand = true;
    }
  }
  if (out.items_.size() + waiting.size() > kItemsMax)
    return resource_exhausted("query is too large", sqlstate::kProgramLimitExceeded);
  release("!&|");
  if (!waiting.empty()) return bad_syntax();
  return out;
}

std::string BooleanQuery::text(
    absl::FunctionRef<void(std::string_view, std::string&)> put_operand) const {
  struct Step {
    std::string_view literal;  // empty: print the item
    size_t item = 0;
  };
  std::string out;
  std::vector<Step> steps = {{"", items_.size() - 1}};
  const auto push = [&](size_t item, bool parentheses) {
    if (parentheses) steps.push_back({" )"});
    steps.push_back({"", item});
    if (parentheses) steps.push_back({"( "});
  };
  while (!steps.empty()) {
    count_work(kItemWork);
    const Step step = steps.back();
    steps.pop_back();
    const Item& item = items_[step.item];
    if (!step.literal.empty()) {
      out += step.literal;
    } else if (item.symbol == 0) {
      put_operand(item.operand, out);
    } else if (const size_t right = step.item - 1; item.symbol == '!') {
      out += '!';
      push(right, items_[right].symbol != 0);
    } else {
      const size_t left = items_[right].first - 1;
      push(right, items_[right].symbol == '|');
      steps.push_back({item.symbol == '&' ? " & " : " | "});
      push(left, items_[left].symbol == '|');
    }
  }
  return out;
}

bool BooleanQuery::holds(absl::FunctionRef<bool(std::string_view)> operand_holds) const {
  absl::InlinedVector<bool, 16> values;
  for (const Item& item : items_) {
    count_work(kItemWork);
    if (item.symbol == 0) {
      values.push_back(operand_holds(item.operand));
    } else if (item.symbol == '!') {
      values.back() = !values.back();
    } else {
      const bool right = values.back();
      values.pop_back();
      values.back() = item.symbol == '&' ? values.back() && right : values.back() || right;
    }
  }
  return values.back();
}

// A chain of one operator becomes one list, since a TermQuery may not be deep.
TermQuery BooleanQuery::terms(absl::FunctionRef<TermQuery(std::string_view)> of_operand) const {
  struct Chain {
    char symbol = '&';
    std::vector<TermQuery> parts;
    TermQuery close() {
      return symbol == '&' ? TermQuery::all(std::move(parts)) : TermQuery::any(std::move(parts));
    }
  };
  std::vector<Chain> chains;
  for (const Item& item : items_) {
    count_work(kCallWork);
    if (item.symbol == 0) {
      chains.emplace_back().parts.push_back(of_operand(item.operand));
    } else if (item.symbol == '!') {
      chains.back() = Chain();
    } else {
      TermQuery right = chains.back().close();
      chains.pop_back();
      Chain& left = chains.back();
      if (left.symbol != item.symbol) {
        TermQuery closed = left.close();
        left = Chain{item.symbol, {}};
        left.parts.push_back(std::move(closed));
      }
      left.parts.push_back(std::move(right));
    }
  }
  return chains.back().close();
}

}  // namespace quorate::sql
