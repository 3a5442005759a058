// Texts as a configuration reads them. All of this may throw a Refusal.
#pragma once

#include "values/functions/eval_context.h"
#include "values/search/dictionary.h"
#include "values/types/search/ts_query.h"

namespace quorate::sql::search {

// Those of one document, which may consist of several texts.
class Words {
 public:
  struct Word {
    Token token;
    std::string lexeme;  // empty: it has none
    int position = 0;
  };

  Words(EvalContext& context, Configuration& configuration)
      : context_(context), configuration_(configuration) {}
  // A token that is too long for a lexeme is left out, with a notice.
  void read(std::string_view text, const std::function<void(Word)>& take);
  // Whether the text had a lexeme.
  bool add_to(VectorBuilder& vector, std::string_view text);
  void skip_position() { position_ = std::min(position_ + 1, kLastPosition); }

 private:
  EvalContext& context_;
  Configuration& configuration_;
  int position_ = 0;
};

// to_tsquery, plainto_tsquery, phraseto_tsquery, websearch_to_tsquery.
enum class QuerySyntax : uint8_t { kOperators, kPlain, kPhrase, kWeb };
Result<Datum> query_of_text(EvalContext& context, Configuration& configuration,
                            std::string_view text, QuerySyntax syntax);

// What default_text_search_config names.
Result<Oid> current_configuration(EvalContext& context);

}  // namespace quorate::sql::search
