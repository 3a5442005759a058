// Functions of a tsvector.
#include <set>

#include "base/memory.h"
#include "fmt/format.h"
#include "values/search/calls.h"
#include "values/types/text_io.h"

namespace quorate::sql::search {
namespace {

// `edit` may change a lexeme's positions, and says whether the lexeme stays.
Result<Datum> edited(const Datum& vector,
                     const std::function<bool(std::string_view, std::vector<Position>&)>& edit) {
  VectorBuilder out;
  for (const Lexeme& lexeme : lexemes_of(vector))
    if (std::vector<Position> positions = lexeme.positions(); edit(lexeme.text, positions))
      out[lexeme.text] = std::move(positions);
  return out.finish();
}

std::set<std::string, CountedLess> texts_in(const Datum& array) {
  std::set<std::string, CountedLess> texts;
  for (const Datum& v : Array::open(array).values) texts.emplace(v.as_bytes());
  return texts;
}

Result<int> weight_named(const Datum& letter) {
  const BytesView text = letter.as_bytes();
  if (!text.empty() && weight_of_letter(text[0]) >= 0) return weight_of_letter(text[0]);
  return invalid_argument(
      fmt::format("unrecognized weight: \"{}\"", to_text(Type{oid::kChar}, letter, IoContext())));
}

Result<Datum> vector_length(EvalContext&, Args a) {
  return Datum::of_int(std::ssize(lexemes_of(a[0])));
}

Result<Datum> strip(EvalContext&, Args a) {
  return edited(a[0], [](auto, auto& positions) {
    positions.clear();
    return true;
  });
}

Result<Datum> set_weight(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const int weight, weight_named(a[1]));
  const auto only = a.size() > 2 ? std::optional(texts_in(a[2])) : std::nullopt;
  return edited(a[0], [&](auto text, auto& positions) {
    if (!only || only->contains(std::string(text)))
      for (Position& p : positions) p.weight = weight;
    return true;
  });
}

Result<Datum> delete_lexeme(EvalContext&, Args a) {
  return edited(a[0], [&](auto text, auto&) { return text != a[1].as_bytes(); });
}

Result<Datum> delete_lexemes(EvalContext&, Args a) {
  const auto going = texts_in(a[1]);
  return edited(a[0], [&](auto text, auto&) { return !going.contains(std::string(text)); });
}

Result<Datum> filter_weights(EvalContext&, Args a) {
  std::array<bool, 4> kept = {};
  for (const Datum& letter : Array::open(a[1]).values) {
    if (letter.is_null())
      return invalid_argument("weight array may not contain nulls", sqlstate::kNullValueNotAllowed);
    ASSIGN_OR_RETURN(const int weight, weight_named(letter));
    kept[weight] = true;
  }
  return edited(a[0], [&](auto, auto& positions) {
    std::erase_if(positions, [&](Position p) { return !kept[p.weight]; });
    return !positions.empty();
  });
}

Result<Datum> concatenate(EvalContext&, Args a) {
  VectorBuilder out;
  int last = 0;
  for (const Datum& vector : a) {
    const int offset = last;
    for (const Lexeme& lexeme : lexemes_of(vector)) {
      std::vector<Position>& all = out[lexeme.text];
      for (const Position p : lexeme.positions()) {
        last = std::max(last, p.at);
        if (all.empty() || all.back().at < kLastPosition)
          all.push_back({std::min(p.at + offset, kLastPosition), p.weight});
      }
    }
  }
  return out.finish();
}

Result<Datum> vector_to_array(EvalContext&, Args a) {
  std::vector<Datum> texts;
  for (const Lexeme& lexeme : lexemes_of(a[0])) texts.push_back(Datum::view(lexeme.text));
  return Array::of(kText, std::move(texts)).to_datum();
}

Result<Datum> array_to_vector(EvalContext&, Args a) {
  VectorBuilder out;
  for (const Datum& text : Array::open(a[0]).values) {
    if (text.is_null())
      return invalid_argument("lexeme array may not contain nulls", sqlstate::kNullValueNotAllowed);
    if (text.as_bytes().empty())
      return invalid_argument("lexeme array may not contain empty strings", SqlState("2200F"));
    if (!out.is_overfull()) out[text.as_bytes()];
  }
  return out.finish();
}

constexpr OutColumn kLexemeColumns[] = {
    {"lexeme", kText}, {"positions", oid::kInt2Array}, {"weights", kTextArray}};

RowsResult unnest_vector(EvalContext&, Args a) {
  std::vector<Datum> out;
  for (const Lexeme& lexeme : lexemes_of(a[0])) {
    std::vector<Datum> positions, weights;
    for (const Position p : lexeme.positions()) {
      positions.push_back(Datum::of_int(p.at));
      weights.push_back(Datum::of_bytes(kWeightLetters.substr(p.weight, 1)));
    }
    out.push_back(Datum::of_bytes(lexeme.text));
    out.push_back(positions.empty() ? Datum() : Array::of(oid::kInt2, positions).to_datum());
    out.push_back(weights.empty() ? Datum() : Array::of(kText, weights).to_datum());
  }
  return rows_of(std::move(out), kLexemeColumns);
}

constexpr OutColumn kStatisticColumns[] = {{"word", kText}, {"ndoc", kInt4}, {"nentry", kInt4}};

RowsResult word_statistics(EvalContext& context, Args a) {
  constexpr size_t kBytesPerWord = 200;  // in the map and in the result, besides its text
  QueryNode filter;
  for (const char letter : a.size() > 1 ? a[1].as_bytes() : "")
    if (const int weight = weight_of_letter(letter); weight >= 0)
      filter.weights |= static_cast<uint8_t>(1 << weight);
  struct Counts {
    int64_t documents = 0, entries = 0;
  };
  std::map<std::string, Counts, std::greater<>> words;
  size_t bytes = 0;
  const auto count = [&](Args row) -> Status {
    if (row[0].is_null()) return {};
    for (const Lexeme& lexeme : lexemes_of(row[0])) {
      const int64_t entries = std::ranges::count_if(
          lexeme.positions(), [&](Position p) { return filter.accepts(p.weight); });
      if (entries == 0 && filter.weights != 0) continue;
      Counts& counts = words[std::string(lexeme.text)];
      if (counts.documents++ == 0) bytes += kBytesPerWord + 2 * lexeme.text.size();
      counts.entries += std::max<int64_t>(entries, 1);
    }
    return bytes > context.io.memory_limit ? value_too_large() : Status();
  };
  RETURN_IF_ERROR(read_query(context, a[0], {kTsvector},
                             invalid_argument("ts_stat query must return one tsvector column"),
                             count));
  std::vector<Datum> out;
  for (const auto& [word, counts] : words) {
    count_work(kCallWork);
    out.insert(out.end(), {Datum::of_bytes(word), Datum::of_int(counts.documents),
                           Datum::of_int(counts.entries)});
  }
  return rows_of(std::move(out), kStatisticColumns);
}

constexpr FunctionInfo kVectorFunctions[] = {
    scalar<vector_length>(3711, "length", kInt4, {kTsvector}),
    scalar<strip>(3623, "strip", kTsvector, {kTsvector}),
    scalar<set_weight>(3624, "setweight", kTsvector, {kTsvector, oid::kChar}),
    scalar<set_weight>(3320, "setweight", kTsvector, {kTsvector, oid::kChar, kTextArray}),
    scalar<delete_lexeme>(3321, "ts_delete", kTsvector, {kTsvector, kText}),
    scalar<delete_lexemes>(3323, "ts_delete", kTsvector, {kTsvector, kTextArray}),
    scalar<filter_weights>(3319, "ts_filter", kTsvector, {kTsvector, oid::kCharArray}),
    scalar<concatenate>(3625, "tsvector_concat", kTsvector, {kTsvector, kTsvector}),
    scalar<vector_to_array>(3326, "tsvector_to_array", kTextArray, {kTsvector}),
    scalar<array_to_vector>(3327, "array_to_tsvector", kTsvector, {kTextArray}),
    table<unnest_vector>(3322, "unnest", kLexemeColumns, {kTsvector}),
    running_queries(table<word_statistics>(3689, "ts_stat", kStatisticColumns, {kText})),
    running_queries(table<word_statistics>(3690, "ts_stat", kStatisticColumns, {kText, kText})),
};

}  // namespace

std::span<const FunctionInfo> vector_functions() { return kVectorFunctions; }

}  // namespace quorate::sql::search
