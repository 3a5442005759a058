#include "sql/context/preparer.h"

#include "base/memory.h"
#include "base/memory_account.h"
#include "base/work_meter.h"
#include "runtime/fault_points.h"
#include "sql/analyze/reached_tables.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/released_builtins.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/context/changed_result.h"
#include "sql/context/context.h"
#include "sql/context/literals.h"
#include "sql/context/past.h"
#include "sql/context/plan_choice.h"
#include "sql/parse/lift.h"
#include "sql/parse/passphrase.h"
#include "sql/parse/statement_shape.h"
#include "sql/plan/rules/inline_functions.h"

namespace quorate::sql {

using runtime::Task;

namespace {
// More literals than that are data (a bulk INSERT), which comes only once.
constexpr size_t kLiteralsMax = 100;
constexpr size_t kPreparedMax = 10'000;

// The client has been told what a prepared statement gives.
Status check_same_result(const CachedStatement* before, const CachedStatement& now) {
  if (before == nullptr || before->plan == nullptr || now.plan == nullptr) return Status();
  const auto same = [](const PlanColumn& a, const PlanColumn& b) { return a.type == b.type; };
  if (std::equal(before->plan->columns.begin(), before->plan->columns.end(),
                 now.plan->columns.begin(), now.plan->columns.end(), same))
    return Status();
  return changed_result();
}

RuleSwitches rule_switches(const Settings& settings) {
  // SET has checked the names.
  const auto rules = RuleSwitches::parse(settings.find("quorate.disabled_rules").value_or(""));
  return rules.ok() ? *rules : RuleSwitches();
}

bool fills_new_table(const CachedStatement& statement) {
  return statement.tag == "CREATE TABLE AS" || statement.tag == "SELECT INTO";
}

bool are_permanent_tables(const CatalogSnapshot& catalog, const TableUses& used) {
  return std::ranges::all_of(used, [&](const TableUse& use) {
    const TablePtr table = catalog.table(use.table);
    return table != nullptr && !is_temporary_schema(catalog, table->schema);
  });
}
}  // namespace

const std::string& Preparer::cache_prefix() {
  const std::string& settings = s_.settings.plan_fingerprint();
  uint64_t version =
      s_.node.client.planted.has<"stale_plans">() ? 0 : s_.transaction.catalog->version();
  // A plan over the past rests on today's privileges.
  if (s_.transaction.in_past) version += s_.present()->version() << 32;
  if (!s_.statement.hidden_indexes_of.empty()) version |= uint64_t{1} << 63;
  const uint64_t statistics = s_.transaction.analyzed.empty()
                                  ? s_.node.table_statistics->generation()
                                  : s_.transaction.analyzed.back()->taken.packed;
  if (prefix_.empty() || s_.transaction.in_past || prefix_version_ != version ||
      prefix_role_ != s_.roles.current() || prefix_statistics_ != statistics ||
      prefix_fingerprint_ != settings) {
    prefix_statistics_ = statistics;
    prefix_role_ = s_.roles.current();
    prefix_version_ = version;
    prefix_fingerprint_ = settings;
    std::string who = settings;
    if (!s_.node.client.planted.has<"plans_of_any_role">()) who += std::to_string(prefix_role_);
    if (s_.transaction.in_past)
      who += fmt::format(" {} {} {}", s_.roles.outer(), s_.roles.session(),
                         s_.transaction.modes.as_of_named);
    who.push_back('\0');
    who += std::to_string(s_.state.database);
    who += s_.state.temporary_schema;
    who.push_back('\0');
    who += std::to_string(statistics);
    uint32_t number = s_.node.plans.intern(who);
    prefix_.assign(reinterpret_cast<const char*>(&number), sizeof number);
    if (const auto& data = static_cast<const CatalogData&>(*s_.transaction.catalog);
        version == data.version()) {
      const std::string_view own = s_.node.client.planted.has<"temporary_plans_kept">()
                                       ? std::string_view()
                                       : s_.state.temporary_schema;
      version = data.last_changes().seen_by(data, s_.state.database, own);
    }
    prefix_.append(reinterpret_cast<const char*>(&version), sizeof version);
  }
  return prefix_;
}

AnalyzeContext Preparer::analyze_context() {
  AnalyzeContext c;
  c.catalog = s_.transaction.catalog;
  c.system_tables = s_.node.system_tables;
  c.database = s_.state.database;
  c.database_name = s_.state.about.database;
  c.search_path = s_.search_path();
  c.user = s_.state.about.user;
  c.role = s_.roles.current();
  c.session_role = s_.roles.session();
  if (s_.transaction.in_past) c.present = s_.present();
  c.reader = s_.roles.outer();
  c.chosen_past = s_.transaction.in_past && s_.transaction.modes.as_of_named;
  c.row_security = s_.settings.find("row_security") != "off";
  c.io = &s_.eval.io;
  c.may_store_recent_builtins = s_.node.client.active(kRecentBuiltins);
  c.variables = s_.statement.variables;
  c.setting_value = [this](const std::string& name, const std::vector<std::string>& values) {
    return s_.setting_value(name, values);
  };
  c.current_row = [this](const std::string& cursor, const TableDescriptor& table,
                         CursorPosition* position) {
    return s_.portals.current_row(cursor, table, position);
  };
  return c;
}

AnalyzeContext Preparer::analyze_context(const CachedStatement& statement) {
  AnalyzeContext c = analyze_context();
  if (fills_new_table(statement)) c.params = statement.params;
  return c;
}

constexpr double kAttachedRowsGuess = 100'000;

PlanContext Preparer::plan_context(const TableUses& used, TableUses named) {
  PlanContext c = plan_context(used);
  // The node's catalog could not tell whether a transaction's own partitions have changed.
  if (named.size() < used.size() && s_.transaction.writer == nullptr)
    c.named_tables = plan_context(std::move(named)).tables;
  return c;
}

PlanContext Preparer::plan_context(TableUses used) {
  PlanContext c;
  if (!used.empty()) {
    normalize(&used);
    c.tables = std::make_shared<const TableUses>(std::move(used));
  }
  c.catalog = s_.transaction.catalog;
  NodeContext* node = &s_.node;
  c.codec = [node](const TablePtr& t) { return node->codecs.codec(t); };
  c.rows = [this](const TableDescriptor& t) {
    // Without statistics it counts as large: a needless scan costs more than needless lookups.
    if (is_attached(t)) return s_.table_statistics(t) != nullptr ? 0 : kAttachedRowsGuess;
    const double here = s_.node.server->table_rows(t);
    // The planner adds up the statistics of partitions itself.
    if (t.partition_key || s_.node.server->counted_whole(t)) return here;
    const StatisticsPtr known = s_.table_statistics(t);
    return known != nullptr ? std::max(here, known->rows) : here;
  };
  c.foreign_keys = s_.settings.typed().foreign_keys;
  c.hash_joins = s_.settings.find("enable_hashjoin") != "off";
  c.merge_joins = s_.settings.find("enable_mergejoin") != "off";
  c.index_joins = s_.settings.find("enable_nestloop") != "off";
  c.full_scans = s_.settings.find("enable_seqscan") != "off";
  c.statistics = [this](const TableDescriptor& t) { return s_.table_statistics(t); };
  c.rules = rule_switches(s_.settings);
  c.planted = s_.node.client.planted;
  const std::string seed(s_.settings.find("quorate.plan_seed").value_or("0"));
  c.cost_seed = std::strtoull(seed.c_str(), nullptr, 10);
  c.clock = &s_.eval;
  return c;
}

// Analyzes and plans against the catalog at hand. `used`: its tables, as far as it came.
Result<StatementRef> Preparer::make_now(const ParsedStatement& parsed, std::vector<Type> params,
                                        bool infer, TableUses* used) {
  for (const Type& t : params)
    if (is_user_type(t.oid) && s_.types.name(t.oid & ~Oid{1}).empty())
      return not_found(fmt::format("type with OID {} does not exist", t.oid),
                       sqlstate::kUndefinedObject);
  if (infer) RETURN_IF_ERROR(declare_as_of(parsed, &params));
  auto out = std::make_shared<CachedStatement>();
  out->parsed = parsed;
  out->tag = parsed.tag();
  if (s_.transaction.catalog != nullptr) out->catalog_version = s_.transaction.catalog->version();
  if (!parsed.is_query()) {
    if (parsed.is_transaction_control()) {
      AnalyzeContext none;
      ASSIGN_OR_RETURN(Statement s, analyze_statement(parsed, none));
      out->utility = std::make_shared<const Statement>(std::move(s));
    }
    // The query inside decides the number and types of the parameters.
    if (infer && (out->tag == "EXPLAIN" || out->tag == "DECLARE CURSOR")) {
      AnalyzeContext outer = analyze_context();
      ASSIGN_OR_RETURN(const Statement s, analyze_statement(parsed, outer));
      const auto* explained = std::get_if<ExplainStatement>(&s.body);
      const ParsedStatement& body =
          explained != nullptr ? explained->body : std::get<DeclareStatement>(s.body).body;
      if (body.is_query()) {
        ASSIGN_OR_RETURN(const StatementRef inner, make_now(body, params, true, used));
        params = inner->params;
      }
    }
    if (infer && fills_new_table(*out) && parsed.text().find('$') != std::string_view::npos) {
      AnalyzeContext context = analyze_context();
      context.params = std::move(params);
      context.infer_params = true;
      RETURN_IF_ERROR(analyze_statement(parsed, context));
      params = std::move(context.params);
    }
    out->params = std::move(params);
    return StatementRef(out);
  }
  s_.perhaps_fail_check();
  const MemoryMeasure planned;
  AnalyzeContext context = analyze_context();
  context.params = std::move(params);
  context.infer_params = infer;
  Result<std::unique_ptr<Query>> analyzed = analyze(parsed, context);
  *used = std::move(context.used_tables);
  ASSIGN_OR_RETURN(std::unique_ptr<Query> query, std::move(analyzed));
  notices = std::move(context.notices);
  if (rule_switches(s_.settings).enabled("inline_functions"))
    RETURN_IF_ERROR(within_limits(AllocationLimit::kAnySize, [&] {
      inline_functions(*query, context, used);
      return Status();
    }));
  TableUses named = std::move(context.named_tables);
  if (!s_.node.client.planted.has<"reached_table_unlisted">())
    RETURN_IF_ERROR(add_reached_tables(*s_.transaction.catalog, *query, used, &named));
  s_.perhaps_fail_check();
  const TypeScope types(s_.eval.io);
  const CompiledCounts before = compiled_so_far();
  const PlanContext planning = plan_context(*used, std::move(named));
  // Constants are computed here.
  ASSIGN_OR_RETURN(out->plan,
                   within_limits(s_.eval.io.memory_limit, [&] { return plan(*query, planning); }));
  out->only_verifies = compiled_so_far().verify_calls != before.verify_calls &&
                       compiled_so_far().volatile_calls == before.volatile_calls && used->empty();
  out->only_reads_tables =
      out->plan->read_only && !out->plan->calls_routines && !out->plan->waits &&
      compiled_so_far().volatile_calls == before.volatile_calls && !context.policy_reads_tables &&
      !used->empty() && are_permanent_tables(*s_.transaction.catalog, *used);
  out->params = std::move(context.params);
  allow_custom_plans(s_, *out->plan, std::move(query), out->params.size());
  s_.node.statements.count_planned();
  out->plan_bytes = planned.bytes();
  out->reusable = !context.uncacheable;
  out->cacheable = !context.uncacheable && s_.transaction.writer == nullptr &&
                   s_.statement.hidden_indexes_of.empty();
  return StatementRef(out);
}

// Locks the tables that the statement uses.
Task<Result<StatementRef>> Preparer::make_statement(ParsedStatement parsed,
                                                    std::vector<Type> params, bool infer) {
  bool needs_catalog = !parsed.is_transaction_control() && s_.transaction.block != Block::kFailed;
  if (s_.transaction.block == Block::kFailed && !parsed.is_transaction_control()) {
    co_return in_failed_block();
  }
  const size_t locks_mark = s_.transaction.locks.mark();
  TableUsesPtr locked;
  for (bool caught_up = false;;) {
    if (needs_catalog) CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
    TableUses used;
    Result<StatementRef> made =
        interruptibly([&] { return make_now(parsed, params, infer, &used); });
    // The holder of a table may be adding the column that is missing.
    if (!made.ok() && s_.versions.may_be_stale(made.status()) && !used.empty()) {
      CO_ASSIGN_OR_RETURN(const bool lacked, co_await s_.tables.lock(used));
      if (lacked && !s_.versions.is_newest()) continue;
    }
    if (!made.ok() && !caught_up && s_.versions.may_be_stale(made.status())) {
      caught_up = true;
      CO_ASSIGN_OR_RETURN(const bool newer, co_await s_.versions.catch_up());
      if (newer) continue;
    }
    if (!made.ok()) co_return made;
    const PlanRef& plan = (*made)->plan;
    const TableUsesPtr wanted = plan != nullptr ? s_.tables.first_locks(*plan) : nullptr;
    if (wanted != nullptr) {
      // After a wait the names may mean other tables.
      if (locked != nullptr && !std::ranges::includes(*wanted, *locked))
        s_.transaction.locks.release_since(locks_mark);
      locked = wanted;
    }
    Task<Result<bool>> locking =
        wanted != nullptr ? s_.tables.use(wanted) : s_.versions.use_tables(std::move(used));
    CO_ASSIGN_OR_RETURN(const bool again, co_await locking);
    if (!again) co_return made;
  }
}

// The plan of a simple query's text, where there is one. Leaves what it learned of the text in
// normalized_ (and key_) for literal_params() and simple_statement().
StatementRef Preparer::find_simple(std::string_view text) {
  forget_text();
  if (s_.transaction.writer != nullptr || text.size() > PlanCache::kKeyBytesMax) return nullptr;
  if (runtime::fires(s_.node.client.env().faults, runtime::FaultPoint::kForgetPlan)) return nullptr;
  // Tracing puts another comment around each execution.
  const std::string_view body = without_outer_comments(text);
  bool lifts = body.find('$') == std::string_view::npos && normalize(body, &normalized_) &&
               normalized_.literals.size() <= kLiteralsMax;
  key_ = cache_prefix();
  key_.push_back(lifts ? 'L' : 'Q');
  if (lifts) {
    key_ += normalized_.key;
    for (Literal& l : normalized_.literals)
      l.offset += static_cast<uint32_t>(body.data() - text.data());
  } else {
    normalized_.clear();
    key_ += body;
  }
  StatementRef found = s_.node.plans.find(key_);
  if (found == nullptr) return nullptr;
  if (!found->is_signpost) return s_.tables.try_use(found->plan.get()) ? found : nullptr;
  for (uint32_t i : found->baked) {
    const Literal& l = normalized_.literals[i];
    key_.push_back('\0');
    key_ += text.substr(l.offset, l.size);
  }
  // Which literals are baked depends on estimates, so an older entry may hold others.
  StatementRef plan = s_.node.plans.find(key_);
  return plan != nullptr && plan->baked == found->baked && s_.tables.try_use(plan->plan.get())
             ? plan
             : nullptr;
}

Task<Result<StatementRef>> Preparer::simple_statement(std::string_view text,
                                                      ParsedStatement parsed) {
  const bool query = parsed.is_query();
  std::string base = key_;
  // A signpost was found, but not what it leads to: begin at its key again.
  if (!base.empty() && !normalized_.literals.empty()) {
    base = cache_prefix();
    base.push_back('L');
    base += normalized_.key;
  }
  auto keep = [&](const StatementRef& s, const std::string& key) {
    if (!key.empty() && s->cacheable && (s->plan != nullptr || s->utility != nullptr))
      s_.node.plans.put(key, s);
  };
  if (query && !normalized_.literals.empty()) {
    std::vector<uint32_t> lifted, baked;
    Result<StatementRef> made(Status(internal_error("not made")));
    // Literals that decide whether an index can be used stay in the text, on a second pass.
    for (std::vector<uint32_t> kept;;) {
      Result<LiftedStatement> shareable = lift_literals(text, normalized_, kept);
      if (!shareable.ok() || (shareable->literals.empty() && kept.empty())) break;
      lifted = std::move(shareable->literals);
      std::vector<Type> types;
      for (uint32_t i : lifted) types.push_back(literal_type(normalized_.literals[i]));
      made = co_await make_statement(std::move(shareable->statement), std::move(types), false);
      if (!made.ok() || !kept.empty() || (*made)->plan->decisive_params.empty()) break;
      for (uint32_t param : (*made)->plan->decisive_params) kept.push_back(lifted[param]);
    }
    bool shared = made.ok();
    if (!shared) {
      // As it was written: every literal belongs to the key.
      lifted.clear();
      made = co_await make_statement(std::move(parsed), std::vector<Type>(), false);
      if (!made.ok()) co_return made;
    }
    for (uint32_t i = 0; i < normalized_.literals.size(); ++i)
      if (!std::binary_search(lifted.begin(), lifted.end(), i)) baked.push_back(i);
    // It may have waited: the version may be another.
    base = cache_prefix();
    base.push_back('L');
    base += normalized_.key;
    auto own = std::make_shared<CachedStatement>(**made);
    own->lifted = lifted;
    own->baked = baked;
    if (baked.empty()) {
      keep(own, base);
      co_return StatementRef(own);
    }
    auto signpost = std::make_shared<CachedStatement>();
    signpost->is_signpost = true;
    signpost->baked = baked;
    if (own->cacheable) s_.node.plans.put(base, std::move(signpost));
    for (uint32_t i : baked) {
      const Literal& l = normalized_.literals[i];
      base.push_back('\0');
      base += text.substr(l.offset, l.size);
    }
    keep(own, base);
    co_return StatementRef(own);
  }
  Result<StatementRef> made =
      co_await make_statement(std::move(parsed), std::vector<Type>(), false);
  if (!made.ok()) co_return made;
  // What is not a query keeps its literals: SAVEPOINT and its like have none, others aren't kept.
  if (normalized_.literals.empty() && !base.empty() && s_.transaction.catalog != nullptr) {
    std::string key = cache_prefix();
    key += std::string_view(base).substr(key.size());
    keep(*made, key);
  }
  co_return made;
}

// The values of a simple query's lifted literals, as the statement's parameters.
Status Preparer::literal_params(std::string_view text, const CachedStatement& statement) {
  params_.clear();
  for (size_t n = 0; n < statement.lifted.size(); ++n) {
    const Literal& l = normalized_.literals[statement.lifted[n]];
    ASSIGN_OR_RETURN(Datum v, literal_value(text, l, statement.params[n], s_.eval.io));
    params_.push_back(std::move(v));
  }
  return Status();
}

// A prepared statement as it stands now: made again when the catalog or settings have changed.
Task<Result<StatementRef>> Preparer::current(PreparedStatement* prepared) {
  if (s_.transaction.catalog_unleased) s_.versions.drop_catalog();
  if (prepared->current != nullptr && prepared->current->utility != nullptr)
    co_return prepared->current;
  if (s_.transaction.block == Block::kFailed && !prepared->parsed.is_transaction_control()) {
    co_return in_failed_block();
  }
  choose_catalog(prepared->text,
                 prepared->current != nullptr ? prepared->current->params : prepared->declared);
  CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  bool shareable =
      s_.transaction.writer == nullptr && prepared->parsed.is_query() && !prepared->text.empty();
  if (prepared->current != nullptr && s_.transaction.writer == nullptr &&
      prepared->prefix == cache_prefix() && prepared->current->cacheable &&
      s_.tables.try_use(prepared->current->plan.get()))
    co_return prepared->current;
  // Types once inferred stay: the client has been told them, and binds values of them.
  StatementRef before = prepared->current;
  std::vector<Type> params = before != nullptr ? before->params : prepared->declared;
  std::string key;
  if (shareable) {
    key = cache_prefix();
    key.push_back('P');
    for (const Type& t : params) key.append(reinterpret_cast<const char*>(&t.oid), sizeof t.oid);
    key.push_back('\0');
    // A longer key is never kept.
    key += without_outer_comments(prepared->text).substr(0, PlanCache::kKeyBytesMax);
    if (StatementRef known = s_.node.plans.find(key);
        known && s_.tables.try_use(known->plan.get())) {
      CO_RETURN_IF_ERROR(check_same_result(before.get(), *known));
      prepared->current = known;
      prepared->prefix = cache_prefix();
      co_return known;
    }
  }
  Result<StatementRef> made = co_await make_statement(prepared->parsed, std::move(params),
                                                      before == nullptr && prepared->infer);
  if (!made.ok()) co_return made;
  CO_RETURN_IF_ERROR(check_same_result(before.get(), **made));
  prepared->current = *made;
  prepared->prefix = s_.transaction.catalog != nullptr ? cache_prefix() : std::string();
  if (shareable && (*made)->cacheable && prepared->text.size() <= PlanCache::kKeyBytesMax) {
    key.replace(0, prepared->prefix.size(), prepared->prefix);
    s_.node.plans.put(key, *made);
  }
  co_return *made;
}

// current() where nothing has changed.
const CachedStatement* Preparer::current_now(const PreparedStatement& prepared) {
  const CachedStatement* known = prepared.current.get();
  // It may need a moment first (prepared_moment.h).
  if (s_.settings.typed().max_staleness_ms > 0 || s_.transaction.modes.stale ||
      (known != nullptr && !prepared.parsed.as_of().empty()))
    return nullptr;
  if (known == nullptr || s_.transaction.block == Block::kFailed || !s_.versions.catalog_now())
    return nullptr;
  if (known->utility != nullptr) return known;
  return known->cacheable && prepared.prefix == cache_prefix() &&
                 s_.tables.try_use(known->plan.get())
             ? known
             : nullptr;
}

// The unnamed statement always has room: a client needs them to close the others.
Status Preparer::check_room_for_statement() const {
  const size_t count = s_.state.prepared.size() - s_.state.prepared.count(std::string_view());
  if (count < kPreparedMax) return Status();
  return resource_exhausted("too many prepared statements in one session")
      .with_detail(fmt::format("The session has {}.", count));
}

std::vector<PreparedRow> Preparer::list_prepared() const {
  std::vector<PreparedRow> out;
  for (const auto& [name, p] : s_.state.prepared) {
    if (name.empty()) continue;
    PreparedRow row{.name = name, .prepared = p->made, .from_sql = !p->statement.empty()};
    row.statement = row.from_sql ? p->statement : without_passphrase(p->text);
    if (p->current != nullptr)
      for (const Type& t : p->current->params) row.parameters.push_back(t.oid);
    out.push_back(std::move(row));
  }
  return out;
}

bool Preparer::find_prepared(PreparedStatement* prepared) {
  key_ = cache_prefix();
  key_.push_back('P');
  for (const Type& t : prepared->declared)
    key_.append(reinterpret_cast<const char*>(&t.oid), sizeof t.oid);
  key_.push_back('\0');
  // A longer key is never kept.
  key_ += without_outer_comments(prepared->text).substr(0, PlanCache::kKeyBytesMax);
  const StatementRef known = s_.node.plans.find(key_);
  if (known == nullptr || !s_.tables.try_use(known->plan.get())) return false;
  prepared->current = known;
  prepared->prefix = cache_prefix();
  prepared->parsed = known->parsed;
  return true;
}

void Preparer::tell_notices(ResultSink* sink) {
  for (const Status& s : notices) s_.notice(sink, "NOTICE", s);
  notices.clear();
}

}  // namespace quorate::sql
