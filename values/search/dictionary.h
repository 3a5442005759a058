// From tokens to lexemes.
#pragma once

#include "values/search/definition.h"
#include "values/search/stop_words.h"

struct sb_stemmer;

namespace quorate::sql::search {

// It stays on the thread that made it.
class Dictionary {
 public:
  // Checks the options, with the errors of CREATE TEXT SEARCH DICTIONARY.
  static Result<Dictionary> make(const Definition& definition);
  static Result<Dictionary> open(Oid dictionary, const IoContext& io);

  // None for a word that it does not know; empty for a stop word.
  std::optional<std::string> lexize(std::string_view word, Alphabet alphabet) const;
  // What it gives goes on to the next dictionary.
  bool is_filter() const;

 private:
  Status set(const std::string& option, const std::string& value);

  Oid template_ = 0;
  const StopWords* stop_words_ = nullptr;
  sb_stemmer* stemmer_ = nullptr;
  bool accepts_ = true;
};

class Configuration {
 public:
  static Result<Configuration> open(Oid configuration, const IoContext& io, Alphabet alphabet);

  Alphabet alphabet() const { return alphabet_; }  // of the database

  std::span<const Oid> dictionaries_for(TokenType type) const;
  // One of those. Throws a Refusal if it can't be opened.
  const Dictionary& dictionary(Oid oid);
  // As Dictionary::lexize(). A token that no dictionary knows takes no position.
  std::optional<std::string> lexize(Token token);

 private:
  const IoContext* io_ = nullptr;
  Alphabet alphabet_ = Alphabet::kUnicode;
  std::shared_ptr<const Definition> definition_;
  std::map<Oid, Dictionary> opened_;
};

}  // namespace quorate::sql::search
