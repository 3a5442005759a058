#include "sql/system/text_search.h"

#include "sql/catalog/extension.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::system {
namespace {

void fill_dictionaries(const Source& s, Rows* out) {
  for (const SearchPtr& d : search_objects(s.catalog, s.database)) {
    if (search_class(*d) != kDictionaryClass) continue;
    std::string options;
    for (const auto& [name, value] : d->definition.options)
      options += (options.empty() ? "" : ", ") + name + " = " +
                 (value == "0" || value == "1" ? value : quoted_literal(value));
    out->add({num(d->oid), text(d->name), num(d->parent), num(d->ownership.owner),
              num(d->definition.basis), options.empty() ? null() : text(options)});
  }
}

void fill_parsers(const Source&, Rows* out) {
  out->add({num(search::kDefaultParser), text("default"), num(kPgCatalog), num(3717), num(3718),
            num(3719), num(3720), num(3721)});
}

void fill_configurations(const Source& s, Rows* out) {
  for (const SearchPtr& d : search_objects(s.catalog, s.database))
    if (search_class(*d) == kConfigurationClass)
      out->add({num(d->oid), text(d->name), num(d->parent), num(d->ownership.owner),
                num(d->definition.basis)});
}

void fill_mappings(const Source& s, Rows* out) {
  for (const SearchPtr& d : search_objects(s.catalog, s.database))
    for (const auto& [token, dictionaries] : d->definition.mapping)
      for (int turn = 0; const Oid dictionary : dictionaries)
        out->add({num(d->oid), num(static_cast<int>(token)), num(++turn), num(dictionary)});
}

void fill_templates(const Source& s, Rows* out) {
  for (const search::Template& t : search::templates())
    if (const Oid schema = member_schema(s.catalog, s.database, t.oid))
      out->add({num(t.oid), text(t.name), num(schema), num(t.init), num(t.lexize)});
}

constexpr SystemRelation kSearchTables[] = {
    {kPgCatalog, kDictionaryClass, "pg_ts_dict", 'r',
     "oid oid!, dictname name!, dictnamespace oid!, dictowner oid!, dicttemplate oid!, "
     "dictinitoption text",
     fill_dictionaries},
    {kPgCatalog, kParserClass, "pg_ts_parser", 'r',
     "oid oid!, prsname name!, prsnamespace oid!, prsstart regproc!, prstoken regproc!, "
     "prsend regproc!, prsheadline regproc!, prslextype regproc!",
     fill_parsers},
    {kPgCatalog, kConfigurationClass, "pg_ts_config", 'r',
     "oid oid!, cfgname name!, cfgnamespace oid!, cfgowner oid!, cfgparser oid!",
     fill_configurations},
    {kPgCatalog, 3603, "pg_ts_config_map", 'r',
     "mapcfg oid!, maptokentype int4!, mapseqno int4!, mapdict oid!", fill_mappings},
    {kPgCatalog, kTemplateClass, "pg_ts_template", 'r',
     "oid oid!, tmplname name!, tmplnamespace oid!, tmplinit regproc!, tmpllexize regproc!",
     fill_templates},
};

template <Oid kType>
Result<Datum> search_object_is_visible(const CatalogReader& r, Args a) {
  const SearchNames names = search_names(r.view());
  const SearchPtr d = names.by_oid(kType, oid_of(a[0]));
  return d ? flag(names.is_visible(*d)) : null();
}

Result<Datum> parser_is_visible(const CatalogReader&, Args a) {
  return oid_of(a[0]) == search::kDefaultParser ? flag(true) : null();
}

Result<Datum> template_is_visible(const CatalogReader& r, Args a) {
  if (std::ranges::count(search::templates(), oid_of(a[0]), &search::Template::oid) == 0)
    return null();
  const CatalogView& view = r.view();
  return flag(ExtensionPath{view.catalog(), view.database(), view.path()}.finds("", oid_of(a[0])));
}

constexpr FunctionInfo kSearchFunctions[] = {
    // clang-format off
    catalog_function<parser_is_visible>(3756, "pg_ts_parser_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<search_object_is_visible<oid::kRegdictionary>>(3757, "pg_ts_dict_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<search_object_is_visible<oid::kRegconfig>>(3758, "pg_ts_config_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<template_is_visible>(3768, "pg_ts_template_is_visible", oid::kBool, {oid::kOid}),
    // clang-format on
};

}  // namespace

std::span<const SystemRelation> search_tables() { return kSearchTables; }
std::span<const FunctionInfo> search_functions() { return kSearchFunctions; }

void visit_search_objects(const CatalogSnapshot& catalog, Oid database,
                          const std::function<void(Oid, Oid, const std::string&)>& visit) {
  visit(search::kDefaultParser, kParserClass, "default word parser");
  for (const search::Template& t : search::templates())
    if (member_schema(catalog, database, t.oid) != 0)
      visit(t.oid, kTemplateClass, std::string(t.comment));
  for (const SearchPtr& d : search_objects(catalog, database))
    visit(d->oid, search_class(*d), d->comment);
}

}  // namespace quorate::sql::system
