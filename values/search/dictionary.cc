#include "values/search/dictionary.h"

#include <libstemmer.h>

#include <algorithm>

#include "base/memory.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/extensions/unaccent/rules.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::search {
namespace {

constexpr size_t kStemmedBytesMax = 1000;  // anything longer is no word, and stays as it is

// A stemmer has a buffer, so each thread has its own. Null: there is none for the language.
sb_stemmer* stemmer_for(std::string_view language) {
  thread_local std::map<const char*, std::shared_ptr<sb_stemmer>> stemmers;
  for (const char** name = sb_stemmer_list(); *name != nullptr; ++name) {
    if (!equals_ignoring_case(language, *name)) continue;
    std::shared_ptr<sb_stemmer>& stemmer = stemmers[*name];
    if (stemmer == nullptr) stemmer.reset(sb_stemmer_new(*name, "UTF_8"), sb_stemmer_delete);
    if (stemmer == nullptr) throw OutOfMemory(out_of_memory());
    return stemmer.get();
  }
  return nullptr;
}

// As messages write it.
std::string option_title(const std::string& option) {
  return option == "stopwords" ? "StopWords" : capitalized_text(option);
}

}  // namespace

Result<Dictionary> Dictionary::make(const Definition& definition) {
  Dictionary d;
  d.template_ = definition.basis;
  const auto count = [&](std::string_view option) {
    return std::ranges::count(definition.options, option, &Options::value_type::first);
  };
  for (const auto& [option, value] : definition.options) {
    RETURN_IF_ERROR(d.set(option, value));
    if (count(option) > 1)
      return invalid_argument("multiple " + option_title(option) + " parameters");
  }
  const std::string needed = d.is_filter() ? "rules" : "language";
  if (d.template_ != kSimpleTemplate && count(needed) == 0)
    return invalid_argument("missing " + option_title(needed) + " parameter");
  return d;
}

Result<Dictionary> Dictionary::open(Oid dictionary, const IoContext& io) {
  ASSIGN_OR_RETURN(const auto definition, find_definition(oid::kRegdictionary, dictionary, io));
  return make(*definition);
}

Status Dictionary::set(const std::string& option, const std::string& value) {
  if (option == "stopwords" && !is_filter()) {
    stop_words_ = find_stop_words(value);
    if (stop_words_ == nullptr && !value.empty())
      return unimplemented("stop-word file \"" + value + "\"");
  } else if (option == "language" && template_ == kSnowballTemplate) {
    stemmer_ = stemmer_for(value);
    if (stemmer_ == nullptr)
      return not_found(fmt::format(
          R"(no Snowball stemmer available for language "{}" and encoding "UTF8")", value));
  } else if (option == "accept" && template_ == kSimpleTemplate) {
    const std::string word = lower_text(value);
    accepts_ = word == "true" || word == "on" || word == "1";
    if (!accepts_ && word != "false" && word != "off" && word != "0")
      return invalid_argument("accept requires a Boolean value", sqlstate::kSyntaxError);
  } else if (option == "rules" && is_filter()) {
    if (value != "unaccent") return unimplemented("unaccent file \"" + value + "\"");
  } else {
    const char* kind = is_filter()                    ? "Unaccent"
                       : template_ == kSimpleTemplate ? "simple dictionary"
                                                      : "Snowball";
    return invalid_argument(fmt::format("unrecognized {} parameter: \"{}\"", kind, option));
  }
  return {};
}

bool Dictionary::is_filter() const { return template_ == unaccent::kTemplate; }

std::optional<std::string> Dictionary::lexize(std::string_view word, Alphabet alphabet) const {
  count_work(kCallWork + kItemWork * word.size());
  if (is_filter()) {
    std::string plain = unaccent::without_accents(word);
    if (plain == word) return std::nullopt;
    return plain;
  }
  std::string lower = lower_text(word, alphabet);
  if (lower.empty() || (stop_words_ != nullptr && stop_words_->contains(lower))) return "";
  if (!accepts_) return std::nullopt;
  if (stemmer_ == nullptr || word.size() > kStemmedBytesMax) return lower;
  const sb_symbol* stem = sb_stemmer_stem(
      stemmer_, reinterpret_cast<const sb_symbol*>(lower.data()), static_cast<int>(lower.size()));
  if (stem == nullptr) throw OutOfMemory(out_of_memory());
  if (const int size = sb_stemmer_length(stemmer_); size > 0)
    lower.assign(reinterpret_cast<const char*>(stem), static_cast<size_t>(size));
  return lower;
}

Result<Configuration> Configuration::open(Oid configuration, const IoContext& io,
                                          Alphabet alphabet) {
  Configuration c;
  c.io_ = &io;
  c.alphabet_ = alphabet;
  ASSIGN_OR_RETURN(c.definition_, find_definition(oid::kRegconfig, configuration, io));
  return c;
}

std::span<const Oid> Configuration::dictionaries_for(TokenType type) const {
  const auto found = definition_->mapping.find(type);
  if (found == definition_->mapping.end()) return {};
  return found->second;
}

const Dictionary& Configuration::dictionary(Oid oid) {
  if (const auto found = opened_.find(oid); found != opened_.end()) return found->second;
  const Result<Dictionary> d = Dictionary::open(oid, *io_);
  if (!d.ok()) throw Refusal(d.status());
  return opened_[oid] = *d;
}

std::optional<std::string> Configuration::lexize(Token token) {
  std::string filtered;
  for (const Oid oid : dictionaries_for(token.type)) {
    const Dictionary& d = dictionary(oid);
    std::optional<std::string> lexeme = d.lexize(token.text, alphabet_);
    if (!lexeme) continue;
    if (!d.is_filter()) return lexeme;
    token.text = filtered = std::move(*lexeme);
  }
  return std::nullopt;
}

}  // namespace quorate::sql::search
