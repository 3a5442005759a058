// Documents, queries and headline options as clients send them. What could go wrong: the parser loses
// or repeats text, a value can't be read back from its text, binary form or key, or ranking crashes.
#include "tests/fuzz/fuzz_target.h"
#include "values/search/headline.h"
#include "values/search/match.h"
#include "values/search/rank.h"
#include "values/search/rewrite.h"
#include "values/types/binary_io.h"
#include "values/types/text_io.h"

namespace quorate::sql::search {
namespace {

constexpr Oid kEnglish = 13164;

void check_forms(Oid type, const Result<Datum>& v) {
  if (!v.ok()) return;
  const Bytes text = to_text({type}, *v, {});
  const Result<Datum> read = input_text({type}, text, {}),
                      received = receive_binary({type}, v->as_bytes(), {});
  CHECK_MSG(read.ok() && to_text({type}, *read, {}) == text, text);
  CHECK_MSG(received.ok() && received->as_bytes() == v->as_bytes(), text);
  const TypeOps& ops = *find_type_ops(type);
  Datum back;
  CHECK_MSG(ops.from_key(type, ops.to_key(*v), &back) && equal(type, *v, back), text);
}

void search_in(std::string_view document, std::string_view wanted, std::string_view options) {
  std::string joined;
  for (Tokenizer tokens(document); const std::optional<Token> t = tokens.next();)
    if (!has_parts(t->type)) joined += t->text;
  CHECK(joined == document);

  EvalContext context;
  Configuration english = *Configuration::open(kEnglish, context.io, Alphabet::kUnicode);
  VectorBuilder builder;
  Words(context, english).add_to(builder, document);
  const Result<Datum> vector = builder.finish();
  check_forms(oid::kTsvector, vector);
  for (const QuerySyntax syntax : {QuerySyntax::kOperators, QuerySyntax::kWeb}) {
    const Result<Datum> made = query_of_text(context, english, wanted, syntax);
    check_forms(oid::kTsquery, made);
    if (!made.ok() || !vector.ok()) continue;
    const TsQuery query = TsQuery::open(*made);
    const std::vector<Lexeme> lexemes = lexemes_of(*vector);
    matches(Rewriter(query).result(), lexemes);
    CHECK(rank_by_frequency(lexemes, query, {}) >= 0 && rank_by_covers(lexemes, query, {}) >= 0);
    if (const auto o = HeadlineOptions::parse(options); o.ok())
      headline({context, english}, document, query, *o);
  }
}

}  // namespace

// A value in any of its forms; or a line each for a query and options, and then a document.
FUZZ_TARGET(text_search) {
  constexpr size_t kBytesMax = 1000;  // headlines take cubic time
  BytesView rest = input.substr(0, kBytesMax);
  const bool is_text = check_utf8(rest).ok();
  for (const Oid type : {oid::kTsvector, oid::kTsquery}) {
    check_forms(type, is_text ? input_text({type}, rest, {}) : receive_binary({type}, rest, {}));
    Datum ignored;
    find_type_ops(type)->from_key(type, rest, &ignored);
  }
  if (!is_text) return;
  const auto line = [&rest] {
    const BytesView first = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(first.size() + 1, rest.size()));
    return first;
  };
  const BytesView query = line(), options = line();
  search_in(rest, query, options);
}

FUZZ_SEEDS(text_search) {
  std::vector<Bytes> out = {
      "map:* & !(the <2> river)\nMaxWords=4, MinWords=1\n<a b='c'>Maps</a> of x-ray &lt; é 1.2e3",
      "\"old map\" or -sea\nMaxFragments=2 StartSel='['\nold maps: http://a.org:80/x me@b.de ../f"};
  for (const auto& [type, text] :
       {std::pair(oid::kTsvector, "a:1A,2 'b c'"), {oid::kTsquery, "a:*B <3> !(b | c)"}}) {
    const Datum v = *input_text({type}, text, {});
    out.insert(out.end(), {text, Bytes(v.as_bytes()), find_type_ops(type)->to_key(v)});
  }
  return out;
}

}  // namespace quorate::sql::search
