#include "values/search/definition.h"

#include <algorithm>

#include "fmt/format.h"
#include "values/extensions/unaccent/rules.h"
#include "values/search/stop_words.h"
#include "values/types/user_type.h"

namespace quorate::sql::search {
namespace {

constexpr Oid kSimpleConfiguration = 3748, kSimpleDictionary = 3765, kEnglishStemmer = 13163;
constexpr std::string_view kAboutSimple =
    "simple dictionary: just lower case and check for stopword";

// Each takes the next two OIDs after kSnowballTemplate, so a new one goes to the end.
constexpr const char* kLanguages[] = {
    "arabic",  "armenian", "basque",     "catalan", "danish",    "dutch",      "english",
    "finnish", "french",   "german",     "greek",   "hindi",     "hungarian",  "indonesian",
    "irish",   "italian",  "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian", "serbian",  "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};

constexpr Template kTemplates[] = {
    {kSimpleTemplate, "simple", kAboutSimple, 3725, 3726},
    {kSnowballTemplate, "snowball", "snowball stemmer", 13148, 13149},
    {unaccent::kTemplate, "unaccent", ""}};

Definition configuration_with(Oid for_ascii, Oid for_letters) {
  using enum TokenType;
  Definition d;
  for (const TokenName& t : token_names()) d.mapping[t.type] = {kSimpleDictionary};
  for (const TokenType t : {kBlank, kTag, kProtocol, kEntity}) d.mapping.erase(t);
  for (const TokenType t : {kAsciiWord, kAsciiCompound, kAsciiPart}) d.mapping[t] = {for_ascii};
  for (const TokenType t : {kWord, kCompound, kPart}) d.mapping[t] = {for_letters};
  return d;
}

std::vector<Builtin> make_builtins() {
  std::vector<Builtin> all = {
      {kSimpleConfiguration, "simple", "simple configuration",
       configuration_with(kSimpleDictionary, kSimpleDictionary)},
      {kSimpleDictionary, "simple", std::string(kAboutSimple), {kSimpleTemplate}}};
  Oid next = kSnowballTemplate + 1;
  for (const char* name : kLanguages) {
    const std::string language = name;
    const Oid stemmer = next++;
    Options options = {{"language", language}};
    if (find_stop_words(language) != nullptr) options.emplace_back("stopwords", language);
    all.push_back({stemmer,
                   language + "_stem",
                   "snowball stemmer for " + language + " language",
                   {kSnowballTemplate, options}});
    const bool ascii_is_english = language == "hindi" || language == "russian";
    all.push_back({next++, language, "configuration for " + language + " language",
                   configuration_with(ascii_is_english ? kEnglishStemmer : stemmer, stemmer)});
  }
  all.push_back(
      {unaccent::kDictionary, "unaccent", "", {unaccent::kTemplate, {{"rules", "unaccent"}}}});
  return all;
}

}  // namespace

std::string noun_of(Oid type) {
  return type == oid::kRegconfig ? "text search configuration" : "text search dictionary";
}

std::span<const Builtin> builtins() {
  static const std::vector<Builtin> all = make_builtins();
  return all;
}

std::span<const Template> templates() { return kTemplates; }

Result<std::shared_ptr<const Definition>> find_definition(Oid type, Oid object,
                                                          const IoContext& io) {
  const TypeScope scope(io);
  std::shared_ptr<const Definition> found;
  const std::span<const Builtin> all = builtins();
  if (const auto b = std::ranges::find(all, object, &Builtin::oid); b != all.end())
    found = {found, &b->definition};
  else if (io.types != nullptr)  // not while constants are folded
    found = TypeScope::current()->search_definition(object);
  if (found != nullptr && found->type() == type) return found;
  return not_found(fmt::format("{} with OID {} does not exist", noun_of(type), object));
}

}  // namespace quorate::sql::search
