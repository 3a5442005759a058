#include "values/search/document.h"

#include "fmt/format.h"
#include "values/types/search/syntax.h"

namespace quorate::sql::search {
namespace {

void tell(EvalContext& context, const Status& notice) {
  if (context.session != nullptr) context.session->notice(notice);
}

// One subtree: the lexemes of the operand's text, joined by `joint`.
void add_operand(Words words, const QueryNode& operand, NodeKind joint, QueryBuilder* out) {
  int last = 0;
  words.read(operand.text, [&](Words::Word word) {
    if (word.lexeme.empty()) return;
    out->add_lexeme(
        {.text = std::move(word.lexeme), .weights = operand.weights, .prefix = operand.prefix});
    if (last != 0)
      out->add_operator(word.position > last ? joint : NodeKind::kAnd, word.position - last);
    last = word.position;
  });
  if (last == 0) out->add_stop_word();
}

}  // namespace

void Words::read(std::string_view text, const std::function<void(Word)>& take) {
  Tokenizer tokens(text, configuration_.alphabet());
  while (const std::optional<Token> token = tokens.next()) {
    std::optional<std::string> lexeme;
    if (token->text.size() <= kLexemeBytesMax) lexeme = configuration_.lexize(*token);
    if (lexeme) skip_position();
    if ((lexeme ? lexeme->size() : token->text.size()) <= kLexemeBytesMax) {
      take({*token, std::move(lexeme).value_or(""), position_});
      continue;
    }
    tell(context_, resource_exhausted("word is too long to be indexed")
                       .with_detail(fmt::format("Words longer than {} characters are ignored.",
                                                kLexemeBytesMax)));
  }
}

bool Words::add_to(VectorBuilder& vector, std::string_view text) {
  bool any = false;
  read(text, [&](const Word& word) {
    if (word.lexeme.empty()) return;
    if (vector.is_overfull()) throw Refusal(vector.finish().status());
    any = true;
    // One less than a vector can hold, as in PostgreSQL.
    if (std::vector<Position>& all = vector[word.lexeme]; all.size() < kPositionsMax - 1)
      all.push_back({word.position});
  });
  return any;
}

Result<Datum> query_of_text(EvalContext& context, Configuration& configuration,
                            std::string_view text, QuerySyntax syntax) {
  QueryBuilder out;
  const auto read = [&](const QueryNode& operand) {
    add_operand({context, configuration}, operand,
                syntax == QuerySyntax::kPlain ? NodeKind::kAnd : NodeKind::kPhrase, &out);
    return Status();
  };
  if (syntax == QuerySyntax::kOperators) {
    RETURN_IF_ERROR(parse_query(text, read, &out));
  } else if (syntax == QuerySyntax::kWeb) {
    RETURN_IF_ERROR(parse_web_query(text, read, &out));
  } else if (!text.empty()) {
    RETURN_IF_ERROR(read({.text = std::string(text)}));
  }
  if (out.query().empty()) {
    const std::string what = out.is_blank()
                                 ? fmt::format("doesn't contain lexemes: \"{}\"", text)
                                 : "contains only stop words or doesn't contain lexemes, ignored";
    tell(context, invalid_argument("text-search query " + what, sqlstate::kSuccess));
  }
  return out.query().to_datum();
}

Result<Oid> current_configuration(EvalContext& context) {
  if (context.session == nullptr || context.io.catalog == nullptr)
    return unavailable("a session's function");
  ASSIGN_OR_RETURN(const std::string name, context.session->setting("default_text_search_config"));
  // This is asked for each row, and the usual answer needs no catalog.
  if (constexpr std::string_view kSchema = "pg_catalog."; name.starts_with(kSchema)) {
    for (const Builtin& b : builtins())
      if (b.definition.type() == oid::kRegconfig &&
          b.name == std::string_view(name).substr(kSchema.size()))
        return b.oid;
  }
  return context.io.catalog->resolve(oid::kRegconfig, name);
}

}  // namespace quorate::sql::search
