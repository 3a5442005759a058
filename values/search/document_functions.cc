// Functions that read a text with a parser, a dictionary or a configuration.
#include "fmt/format.h"
#include "values/functions/regex/regex_cache.h"
#include "values/search/calls.h"
#include "values/search/headline.h"
#include "values/search/json_document.h"
#include "values/search/match.h"

namespace quorate::sql::search {
namespace {

using oid::kJson, oid::kJsonb, oid::kRegconfig, oid::kRegdictionary;
constexpr Volatility kStable = Volatility::kStable;

// The one that the first argument names, or else the session's.
Result<Oid> configuration_of_call(EvalContext& context, Args a) {
  if (a[0].holds_int()) return static_cast<Oid>(a[0].as_int());
  return current_configuration(context);
}

template <auto kFn>
auto with_configuration(EvalContext& context, Args a)
    -> decltype(kFn(context, std::declval<Configuration&>(), a)) {
  const bool named = a[0].holds_int();
  ASSIGN_OR_RETURN(const Oid oid, configuration_of_call(context, a));
  ASSIGN_OR_RETURN(Configuration configuration,
                   Configuration::open(oid, context.io, context.alphabet()));
  return kFn(context, configuration, a.subspan(named ? 1 : 0));
}

template <auto kFn>
constexpr FunctionInfo configured(Oid oid, std::string_view name, Oid result, TypeList args) {
  return scalar<with_configuration<kFn>>(oid, name, result, args,
                                         args[0] == kRegconfig ? Volatility::kImmutable : kStable);
}

Result<Datum> text_to_vector(EvalContext& context, Configuration& configuration, Args a) {
  VectorBuilder out;
  Words(context, configuration).add_to(out, a[0].as_bytes());
  return out.finish();
}

Result<Datum> json_to_vector(EvalContext& context, Configuration& configuration, Args a) {
  return vector_of_json({context, configuration}, a[0].as_bytes(),
                        a.size() > 1 ? a[1].as_bytes() : "\"string\"");
}

template <QuerySyntax kSyntax>
Result<Datum> text_to_query(EvalContext& context, Args a) {
  ASSIGN_OR_RETURN(const Oid oid, configuration_of_call(context, a));
  const std::string_view text = a.back().as_bytes();
  // A filter asks the same for each row. Longer texts are not kept, so a cut one is never found.
  constexpr size_t kKeptBytesMax = 256;
  auto& kept = context.regexes().search_queries;
  std::tuple key(oid, static_cast<int>(kSyntax), std::string(text.substr(0, kKeptBytesMax + 1)));
  if (const auto found = kept.find(key); found != kept.end()) return found->second;

  ASSIGN_OR_RETURN(Configuration configuration,
                   Configuration::open(oid, context.io, context.alphabet()));
  ASSIGN_OR_RETURN(Datum query, query_of_text(context, configuration, text, kSyntax));
  // A user's configuration may change, and an empty query comes with a notice.
  if (text.size() > kKeptBytesMax || std::ranges::count(builtins(), oid, &Builtin::oid) == 0 ||
      TsQuery::open(query).empty())
    return query;
  if (kept.size() >= RegexCache::kPatternsMax) kept.clear();
  kept.emplace(std::move(key), query.own());
  return query;
}

Result<Datum> text_matches_query(EvalContext& context, Configuration& configuration, Args a) {
  ASSIGN_OR_RETURN(const Datum vector, text_to_vector(context, configuration, a));
  return Datum::of_bool(matches(TsQuery::open(a[1]), lexemes_of(vector)));
}

Result<Datum> text_matches_text(EvalContext& context, Configuration& configuration, Args a) {
  ASSIGN_OR_RETURN(const Datum query,
                   query_of_text(context, configuration, a[1].as_bytes(), QuerySyntax::kPlain));
  return text_matches_query(context, configuration, std::array{a[0], query});
}

template <Oid kType>
Result<Datum> headline_of(EvalContext& context, Configuration& configuration, Args a) {
  ASSIGN_OR_RETURN(const HeadlineOptions options,
                   HeadlineOptions::parse(a.size() > 2 ? a[2].as_bytes() : ""));
  const TsQuery query = TsQuery::open(a[1]);
  const auto of = [&](std::string_view text) {
    return headline({context, configuration}, text, query, options);
  };
  if (kType == kText) return Datum::of_bytes(of(a[0].as_bytes()));
  return with_strings_replaced(a[0].as_bytes(), kType == kJsonb, of);
}

Result<Datum> session_configuration(EvalContext& context, Args) {
  ASSIGN_OR_RETURN(const Oid oid, current_configuration(context));
  return Datum::of_int(oid);
}

Datum lexeme_array(const Dictionary& dictionary, std::string_view word, Alphabet alphabet) {
  const std::optional<std::string> lexeme = dictionary.lexize(word, alphabet);
  if (!lexeme) return {};
  return Array::of(kText, std::vector(lexeme->empty() ? 0 : 1, Datum::view(*lexeme))).to_datum();
}

Result<Datum> lexize_word(EvalContext& context, Args a) {
  ASSIGN_OR_RETURN(const Dictionary dictionary,
                   Dictionary::open(static_cast<Oid>(a[0].as_int()), context.io));
  return lexeme_array(dictionary, a[1].as_bytes(), context.alphabet());
}

Status check_parser(const Datum& parser) {
  if (parser.holds_bytes()) return check_parser_name(parser.as_bytes());
  if (parser.as_int() == kDefaultParser) return {};
  return not_found(fmt::format("text search parser with OID {} does not exist", parser.as_int()));
}

constexpr OutColumn kTokenTypeColumns[] = {
    {"tokid", kInt4}, {"alias", kText}, {"description", kText}};

RowsResult list_token_types(EvalContext&, Args a) {
  RETURN_IF_ERROR(check_parser(a[0]));
  std::vector<Datum> out;
  for (const TokenName& t : token_names())
    out.insert(out.end(), {Datum::of_int(static_cast<int>(t.type)), Datum::view(t.alias),
                           Datum::view(t.description)});
  return rows_of(std::move(out), kTokenTypeColumns);
}

constexpr OutColumn kTokenColumns[] = {{"tokid", kInt4}, {"token", kText}};

// A row for each token of a text. The text is parsed only as far as rows are read.
class TokenRows final : public RowGenerator {
 public:
  using RowOfToken = std::function<std::vector<Datum>(Token)>;
  TokenRows(const Datum& text, Alphabet alphabet, RowOfToken row_of)
      : text_(text.own()), tokens_(text_.as_bytes(), alphabet), row_of_(std::move(row_of)) {}

  Result<bool> next(std::vector<Datum>* row) override {
    const std::optional<Token> token = tokens_.next();
    if (token) *row = row_of_(*token);
    return token.has_value();
  }

 private:
  const Datum text_;
  Tokenizer tokens_;
  RowOfToken row_of_;
};

RowsResult list_tokens(EvalContext& context, Args a) {
  RETURN_IF_ERROR(check_parser(a[0]));
  return RowsResult(std::make_unique<TokenRows>(a[1], context.alphabet(), [](Token t) {
    return std::vector{Datum::of_int(static_cast<int>(t.type)), Datum::of_bytes(t.text)};
  }));
}

constexpr Oid kRegdictionaryArray = 3770;
constexpr OutColumn kDebugColumns[] = {{"alias", kText},
                                       {"description", kText},
                                       {"token", kText},
                                       {"dictionaries", kRegdictionaryArray},
                                       {"dictionary", kRegdictionary},
                                       {"lexemes", kTextArray}};

std::vector<Datum> explain_token(Configuration& configuration, Token t) {
  std::vector<Datum> asked;
  Datum answering, lexemes;
  for (const Oid oid : configuration.dictionaries_for(t.type)) {
    asked.push_back(Datum::of_int(oid));
    if (!lexemes.is_null()) continue;
    lexemes = lexeme_array(configuration.dictionary(oid), t.text, configuration.alphabet());
    if (!lexemes.is_null()) answering = asked.back();
  }
  const TokenName& name = token_names()[static_cast<size_t>(t.type) - 1];
  return {Datum::view(name.alias),
          Datum::view(name.description),
          Datum::of_bytes(t.text),
          Array::of(kRegdictionary, asked).to_datum(),
          answering,
          lexemes};
}

RowsResult explain_tokens(EvalContext&, Configuration& configuration, Args a) {
  return RowsResult(std::make_unique<TokenRows>(
      a[0], configuration.alphabet(),
      [configuration](Token t) mutable { return explain_token(configuration, t); }));
}

constexpr FunctionInfo kDocumentFunctions[] = {
    // clang-format off
    configured<text_matches_query>(3761, "ts_match_tq", kBool, {kText, kTsquery}),
    configured<text_matches_text>(3760, "ts_match_tt", kBool, {kText, kText}),
    configured<headline_of<kText>>(3743, "ts_headline", kText, {kRegconfig, kText, kTsquery, kText}),
    configured<headline_of<kText>>(3744, "ts_headline", kText, {kRegconfig, kText, kTsquery}),
    configured<headline_of<kText>>(3754, "ts_headline", kText, {kText, kTsquery, kText}),
    configured<headline_of<kText>>(3755, "ts_headline", kText, {kText, kTsquery}),
    configured<headline_of<kJson>>(4205, "ts_headline", kJson, {kRegconfig, kJson, kTsquery, kText}),
    configured<headline_of<kJson>>(4206, "ts_headline", kJson, {kRegconfig, kJson, kTsquery}),
    configured<headline_of<kJson>>(4207, "ts_headline", kJson, {kJson, kTsquery, kText}),
    configured<headline_of<kJson>>(4208, "ts_headline", kJson, {kJson, kTsquery}),
    configured<json_to_vector>(4215, "json_to_tsvector", kTsvector, {kJson, kJsonb}),
    configured<json_to_vector>(4216, "json_to_tsvector", kTsvector, {kRegconfig, kJson, kJsonb}),
    configured<json_to_vector>(4213, "jsonb_to_tsvector", kTsvector, {kJsonb, kJsonb}),
    configured<json_to_vector>(4214, "jsonb_to_tsvector", kTsvector, {kRegconfig, kJsonb, kJsonb}),
    configured<text_to_vector>(3745, "to_tsvector", kTsvector, {kRegconfig, kText}),
    configured<text_to_vector>(3749, "to_tsvector", kTsvector, {kText}),
    configured<json_to_vector>(4209, "to_tsvector", kTsvector, {kJsonb}),
    configured<json_to_vector>(4210, "to_tsvector", kTsvector, {kJson}),
    configured<json_to_vector>(4211, "to_tsvector", kTsvector, {kRegconfig, kJsonb}),
    configured<json_to_vector>(4212, "to_tsvector", kTsvector, {kRegconfig, kJson}),
    scalar<text_to_query<QuerySyntax::kPhrase>>(5001, "phraseto_tsquery", kTsquery, {kText}, kStable),
    scalar<text_to_query<QuerySyntax::kPhrase>>(5006, "phraseto_tsquery", kTsquery, {kRegconfig, kText}),
    scalar<text_to_query<QuerySyntax::kPlain>>(3747, "plainto_tsquery", kTsquery, {kRegconfig, kText}),
    scalar<text_to_query<QuerySyntax::kPlain>>(3751, "plainto_tsquery", kTsquery, {kText}, kStable),
    scalar<text_to_query<QuerySyntax::kOperators>>(3746, "to_tsquery", kTsquery, {kRegconfig, kText}),
    scalar<text_to_query<QuerySyntax::kOperators>>(3750, "to_tsquery", kTsquery, {kText}, kStable),
    scalar<text_to_query<QuerySyntax::kWeb>>(5007, "websearch_to_tsquery", kTsquery, {kRegconfig, kText}),
    scalar<text_to_query<QuerySyntax::kWeb>>(5009, "websearch_to_tsquery", kTsquery, {kText}, kStable),
    configured<headline_of<kJsonb>>(4201, "ts_headline", kJsonb, {kRegconfig, kJsonb, kTsquery, kText}),
    configured<headline_of<kJsonb>>(4202, "ts_headline", kJsonb, {kRegconfig, kJsonb, kTsquery}),
    configured<headline_of<kJsonb>>(4203, "ts_headline", kJsonb, {kJsonb, kTsquery, kText}),
    configured<headline_of<kJsonb>>(4204, "ts_headline", kJsonb, {kJsonb, kTsquery}),
    scalar<session_configuration>(3759, "get_current_ts_config", kRegconfig, {}, kStable),
    scalar<lexize_word>(3723, "ts_lexize", kTextArray, {kRegdictionary, kText}),
    table<list_token_types>(3713, "ts_token_type", kTokenTypeColumns, {oid::kOid}),
    table<list_token_types>(3714, "ts_token_type", kTokenTypeColumns, {kText}, kStable),
    table<list_tokens>(3715, "ts_parse", kTokenColumns, {oid::kOid, kText}),
    table<list_tokens>(3716, "ts_parse", kTokenColumns, {kText, kText}, kStable),
    table<with_configuration<explain_tokens>>(6183, "ts_debug", kDebugColumns, {kRegconfig, kText}, kStable),
    table<with_configuration<explain_tokens>>(6184, "ts_debug", kDebugColumns, {kText}, kStable),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> document_functions() { return kDocumentFunctions; }

bool uses_database_ctype(const FunctionInfo& f) {
  return std::ranges::count(kDocumentFunctions, f.oid, &FunctionInfo::oid) > 0 ||
         f.name == "unaccent" || f.name == "show_trgm" ||
         f.name.find("similarity") != std::string_view::npos;
}

}  // namespace quorate::sql::search
