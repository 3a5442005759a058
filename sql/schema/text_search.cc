#include "sql/schema/text_search.h"

#include "fmt/format.h"
#include "sql/analyze/ddl/text_search.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/extension_members.h"
#include "sql/catalog/text_search.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/names.h"
#include "values/search/dictionary.h"

namespace quorate::sql {
namespace {

// PostgreSQL leaves these cases to its catalogs' indexes, and applications catch that error.
Status search_duplicate(const std::string& table, const std::string& index,
                        std::string_view columns, std::string_view values) {
  return ddl_error(sqlstate::kUniqueViolation,
                   fmt::format("duplicate key value violates unique constraint \"{}\"", index))
      .with_detail(fmt::format("Key ({})=({}) already exists.", columns, values))
      .with_table("pg_catalog", table)
      .with_constraint(index);
}

class SearchChanger {
 public:
  SearchChanger(CatalogWriter& w, DdlContext& c, const SearchStatement& s)
      : w_(w), c_(c), s_(s), rights_(rights_in(w.data(), c)) {}

  Status run() {
    if (s_.action == Action::kCreate) return create();
    if (s_.action == Action::kDrop) return drop();
    ASSIGN_OR_RETURN(const SearchPtr old, find(s_.type, s_.names[0]));
    RETURN_IF_ERROR(check_may_change(*old));
    SearchDescriptor d = *old;
    switch (s_.action) {
      case Action::kSetOwner:
        return change_access(w_, c_, {ChangeOwner{d.oid, s_.owner}, {s_.owner}});
      case Action::kComment:
        d.comment = s_.text;
        return w_.put(d);
      case Action::kRename:
        d.name = s_.text;
        return move(d);
      case Action::kSetSchema: {
        ASSIGN_OR_RETURN(d.parent, schema_for({.schema = s_.text, .name = d.name}));
        return d.parent == old->parent ? Status() : move(d);
      }
      default:
        RETURN_IF_ERROR(s_.action == Action::kSetOptions ? set_options(&d.definition)
                                                         : change_mapping(&d));
        if (d.definition == old->definition) return {};
        RETURN_IF_ERROR(check_no_key_depends(d));
        return w_.put(d);
    }
  }

 private:
  using Action = SearchStatement::Action;

  SearchNames names() const { return {w_.data(), c_.database, c_.search_path}; }

  Result<SearchPtr> find(Oid type, const ObjectName& name) const {
    if (const SchemaDescriptor* schema = w_.data().schema(c_.database, name.schema))
      RETURN_IF_ERROR(rights_.require(w_.data(), schema->oid, privilege::kUsage));
    return names().find(type, name.schema, name.name);
  }

  Status check_may_change(const SearchDescriptor& d) const {
    const SchemaDescriptor* schema = w_.data().schema(d.parent);
    const bool as_schema_owner =
        s_.action == Action::kDrop && schema != nullptr && rights_.acts_as(schema->ownership.owner);
    if (!as_schema_owner && !rights_.acts_as(d.ownership.owner))
      return denied("must be owner of " + d.description(d.name));
    if (w_.data().object(d.oid) != nullptr) return {};
    if (s_.action == Action::kDrop && extension_of(d.oid) != nullptr)
      return required_by_extension(d.oid, {w_.data(), c_.database, c_.search_path});
    return unimplemented("changing the built-in " + d.description(d.name))
        .with_hint("Create one of your own.");
  }

  Result<Oid> schema_for(const ObjectName& name) const {
    ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w_.data(), c_, name));
    if (schema->temporary_on) return unimplemented("a temporary " + search::noun_of(s_.type));
    RETURN_IF_ERROR(rights_.require(w_.data(), schema->oid, privilege::kCreate));
    return schema->oid;
  }

  Status move(const SearchDescriptor& d) {
    RETURN_IF_ERROR(rights_.require(w_.data(), d.parent, privilege::kCreate));
    if (!names().in_schema(s_.type, d.parent, d.name)) return w_.put(d);
    return ddl_error(sqlstate::kDuplicateObject,
                     fmt::format(R"({} "{}" already exists in schema "{}")", d.noun(), d.name,
                                 w_.data().schema(d.parent)->name));
  }

  Status create() {
    SearchDescriptor d;
    d.name = s_.names[0].name;
    ASSIGN_OR_RETURN(d.parent, schema_for(s_.names[0]));
    for (const auto& [option, value] : s_.options)
      if (!value) return ddl_error(sqlstate::kSyntaxError, option + " requires a parameter");
    const bool configuration = s_.type == oid::kRegconfig;
    ASSIGN_OR_RETURN(d.definition, configuration ? new_configuration() : new_dictionary());
    if (names().in_schema(s_.type, d.parent, d.name))
      return search_duplicate(
          configuration ? "pg_ts_config" : "pg_ts_dict",
          configuration ? "pg_ts_config_cfgname_index" : "pg_ts_dict_dictname_index",
          configuration ? "cfgname, cfgnamespace" : "dictname, dictnamespace",
          fmt::format("{}, {}", d.name, d.parent));
    ASSIGN_OR_RETURN(d.oid, w_.allocate_oid());
    return w_.put(d);
  }

  Result<search::Definition> new_configuration() const {
    SearchPtr source;
    bool has_parser = false;
    for (const auto& [option, value] : s_.options) {
      if (option == "copy") {
        ASSIGN_OR_RETURN(source, find(oid::kRegconfig, *value));
      } else if (option == "parser") {
        RETURN_IF_ERROR(search::check_parser_name(display_name(*value)));
        has_parser = true;
      } else {
        return ddl_error(sqlstate::kSyntaxError,
                         "text search configuration parameter \"" + option + "\" not recognized");
      }
    }
    if (source && has_parser)
      return ddl_error(sqlstate::kSyntaxError, "cannot specify both PARSER and COPY options");
    return source ? source->definition : search::Definition();
  }

  Result<Oid> template_named(const ObjectName& name) const {
    for (const search::Template& t : search::templates())
      if (t.name == name.name &&
          ExtensionPath{w_.data(), c_.database, c_.search_path}.finds(name.schema, t.oid))
        return t.oid;
    const std::string what = "text search template \"" + display_name(name) + "\"";
    if (name.name == "synonym" || name.name == "ispell" || name.name == "thesaurus")
      return unimplemented(what).with_detail("Its dictionaries are files on the server.");
    return not_found(what + " does not exist");
  }

  Result<search::Definition> new_dictionary() const {
    search::Definition d{.basis = 0};
    for (const auto& [option, value] : s_.options) {
      if (option == "template") {
        ASSIGN_OR_RETURN(d.basis, template_named(*value));
      } else {
        d.options.emplace_back(option, display_name(*value));
      }
    }
    if (d.basis == 0)
      return ddl_error(sqlstate::kInvalidObjectDefinition, "text search template is required");
    RETURN_IF_ERROR(search::Dictionary::make(d));
    return d;
  }

  Status set_options(search::Definition* d) const {
    for (const auto& option : s_.options) {
      std::erase_if(d->options, [&](const auto& old) { return old.first == option.first; });
      if (option.second) d->options.emplace_back(option.first, display_name(*option.second));
    }
    return search::Dictionary::make(*d).status();
  }

  Status change_mapping(SearchDescriptor* d) {
    constexpr size_t kDictionariesMax = 100;
    for (const std::string& alias : s_.token_types)
      if (std::ranges::count(search::token_names(), alias, &search::TokenName::alias) == 0)
        return invalid_argument("token type \"" + alias + "\" does not exist");
    if (s_.dictionaries.size() > kDictionariesMax)
      return resource_exhausted("too many dictionaries for one token type");
    std::vector<Oid> given;
    for (const ObjectName& name : s_.dictionaries) {
      ASSIGN_OR_RETURN(const SearchPtr dictionary, find(oid::kRegdictionary, name));
      given.push_back(dictionary->oid);
    }
    for (const search::TokenName& token : search::token_names()) {
      if (!s_.token_types.empty() && std::ranges::count(s_.token_types, token.alias) == 0) continue;
      std::vector<Oid>& list = d->definition.mapping[token.type];
      if (s_.action == Action::kAddMapping && !list.empty())
        return search_duplicate("pg_ts_config_map", "pg_ts_config_map_index",
                                "mapcfg, maptokentype, mapseqno",
                                fmt::format("{}, {}, 1", d->oid, static_cast<int>(token.type)));
      if (s_.action == Action::kDropMapping && list.empty())
        RETURN_IF_ERROR(may_skip(
            not_found(fmt::format("mapping for token type \"{}\" does not exist", token.alias))));
      if (s_.action == Action::kReplaceDictionary)
        std::ranges::replace(list, given[0], given[1]);
      else
        list = given;
      if (list.empty()) d->definition.mapping.erase(token.type);
    }
    return {};
  }

  // A row's old index entries are found by computing them again, so their lexemes must not change.
  Status check_no_key_depends(const SearchDescriptor& d) const {
    std::vector<Oid> changing = {d.oid};
    for (size_t i = 0; i < changing.size(); ++i) {
      for (const Dependency& edge :
           dependencies_on(w_.data(), c_.database, defining_object(changing[i]))) {
        if (edge.on != changing[i]) continue;
        const ObjectPart& part = edge.dependent;
        const TablePtr t = w_.data().table(part.object);
        if (!t && std::ranges::count(changing, part.object) == 0) changing.push_back(part.object);
        if (part.kind == ObjectPart::Kind::kIndex ||
            (t && t->partition_key && part.kind == ObjectPart::Kind::kWhole))
          return unimplemented("changing a " + d.noun() + " that an index or partition key uses")
              .with_detail(fmt::format("It belongs to table \"{}\".", t->name))
              .with_hint("Drop it first, and create it again afterwards.");
      }
    }
    return {};
  }

  Status may_skip(const Status& error) {
    if (!s_.if_exists || error.code() != StatusCode::kNotFound) return error;
    notice(&c_, error.message() + ", skipping");
    return {};
  }

  Status drop() {
    std::vector<Oid> going;
    for (const ObjectName& name : s_.names) {
      const Result<SearchPtr> d = find(s_.type, name);
      RETURN_IF_ERROR(d.ok() ? check_may_change(**d) : may_skip(d.status()));
      if (d.ok()) going.push_back((*d)->oid);
    }
    return drop_with_dependents(w_, c_, going, s_.cascade);
  }

  CatalogWriter& w_;
  DdlContext& c_;
  const SearchStatement& s_;
  const Rights rights_;
};

}  // namespace

Status change_text_search(CatalogWriter& w, DdlContext& c, const SearchStatement& s) {
  return SearchChanger(w, c, s).run();
}

}  // namespace quorate::sql
