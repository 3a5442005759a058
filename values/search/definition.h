// Text search configurations and dictionaries as data, and the built-in ones.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "values/search/parser.h"
#include "values/types/search/ts_vector.h"

namespace quorate::sql::search {

inline constexpr Oid kSimpleTemplate = 3727, kSnowballTemplate = 13150;

using Options = std::vector<std::pair<std::string, std::string>>;

// Frozen: on disk.
struct Definition {
  Oid basis = kDefaultParser;  // a configuration's parser, or a dictionary's template
  Options options = {};        // of a dictionary
  // Of a configuration: the dictionaries that are asked in turn.
  std::map<TokenType, std::vector<Oid>> mapping = {};

  Oid type() const { return basis == kDefaultParser ? oid::kRegconfig : oid::kRegdictionary; }
  friend bool operator==(const Definition&, const Definition&) = default;
  template <class A>
  void serialize(A& a) {
    a(basis, options, mapping);
  }
};

// For regconfig "text search configuration", for regdictionary "text search dictionary".
std::string noun_of(Oid type);

// Both kinds include the members of extensions, whether those are installed or not.
struct Builtin {
  Oid oid = 0;  // frozen: on disk
  std::string name, comment;
  Definition definition;
};
std::span<const Builtin> builtins();

struct Template {
  Oid oid = 0;
  std::string_view name, comment;
  Oid init = 0, lexize = 0;  // functions, for pg_ts_template
};
std::span<const Template> templates();

// Of a regconfig or regdictionary. 42704 if there is none.
Result<std::shared_ptr<const Definition>> find_definition(Oid type, Oid object,
                                                          const IoContext& io);

}  // namespace quorate::sql::search
