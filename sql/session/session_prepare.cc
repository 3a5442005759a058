// From text to a statement that can run.
#include "base/memory.h"
#include "base/work_meter.h"
#include "runtime/fault_points.h"
#include "sql/analyze/reached_tables.h"
#include "sql/parse/lift.h"
#include "sql/parse/statement_shape.h"
#include "sql/session/changed_result.h"
#include "sql/session/literals.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

namespace {
// More literals than that are data (a bulk INSERT), which comes only once.
constexpr size_t kLiteralsMax = 100;

// The client has been told what a prepared statement gives.
Status check_same_result(const CachedStatement* before, const CachedStatement& now) {
  if (before == nullptr || before->plan == nullptr || now.plan == nullptr) return Status();
  const auto same = [](const PlanColumn& a, const PlanColumn& b) { return a.type == b.type; };
  if (std::equal(before->plan->columns.begin(), before->plan->columns.end(),
                 now.plan->columns.begin(), now.plan->columns.end(), same))
    return Status();
  return changed_result();
}
}  // namespace

Task<Status> SessionImpl::need_catalog() {
  if (writer_ != nullptr && writer_->begun()) {
    catalog_ = writer_->snapshot();
  } else if (catalog_ == nullptr && modes_.as_of && !node_.client.planted.past_by_present) {
    Result<CatalogPtr> past = co_await past_catalog();
    if (!past.ok()) co_return past.status();
    catalog_ = *past;
    world_.in_past = true;
  } else if (catalog_ == nullptr) {
    catalog_ = node_.catalog.snapshot();
    if (catalog_ == nullptr) {
      Result<CatalogPtr> got = co_await node_.catalog.acquire(cancel_.token());
      if (!got.ok()) co_return got.status();
      catalog_ = *got;
    }
  }
  world_.catalog = catalog_;
  const DatabaseDescriptor* d = catalog_->database(world_.database_name);
  if (d == nullptr) {
    drop_catalog();
    co_return not_found("database \"" + world_.database_name + "\" does not exist",
                        sqlstate::kInvalidCatalogName);
  }
  world_.database = d->oid;
  co_return check_temporary_schema();
}

void SessionImpl::perhaps_fail_check() const {
  if (runtime::fires(node_.client.env().faults, runtime::FaultPoint::kFailCheck))
    UNREACHABLE("a fault point");
}

void SessionImpl::drop_catalog() {
  catalog_.reset();
  world_.catalog.reset();
  catalog_unleased_ = false;
  world_.in_past = false;
  if (txn_ == nullptr) used_.clear();
}

void SessionImpl::give_back_catalog() {
  if (writer_ == nullptr && statements_in_txn_ > 0 && catalog_ != nullptr) used_.keep(catalog_);
  used_.give_back(world_.database, txn_->has_writes());
  routines_->release_catalog();
  drop_catalog();
}

const std::string& SessionImpl::cache_prefix() {
  const std::string& settings = settings_.plan_fingerprint();
  uint64_t version = node_.client.planted.stale_plans ? 0 : catalog_->version();
  // A plan over the past rests on today's privileges.
  if (world_.in_past) version += world_.present()->version() << 32;
  const uint64_t statistics = world_.analyzed.empty() ? node_.table_statistics->generation()
                                                      : world_.analyzed.back()->taken.packed;
  if (prefix_.empty() || prefix_version_ != version || prefix_role_ != world_.roles.current() ||
      prefix_statistics_ != statistics || prefix_fingerprint_ != settings) {
    prefix_statistics_ = statistics;
    prefix_role_ = world_.roles.current();
    prefix_version_ = version;
    prefix_fingerprint_ = settings;
    std::string who = settings + std::to_string(prefix_role_);
    who.push_back('\0');
    who += std::to_string(world_.database);
    who += world_.temporary_schema;
    who.push_back('\0');
    who += std::to_string(statistics);
    uint32_t number = node_.plans.intern(who);
    prefix_.assign(reinterpret_cast<const char*>(&number), sizeof number);
    prefix_.append(reinterpret_cast<const char*>(&prefix_version_), sizeof prefix_version_);
  }
  return prefix_;
}

AnalyzeContext SessionImpl::analyze_context() {
  AnalyzeContext c;
  c.catalog = catalog_;
  c.system_tables = node_.system_tables;
  c.database = world_.database;
  c.database_name = world_.database_name;
  c.search_path = world_.search_path();
  c.user = world_.user;
  c.role = world_.roles.current();
  c.session_role = world_.roles.session();
  if (world_.in_past) c.present = world_.present();
  c.reader = world_.roles.outer();
  c.io = &eval_.io;
  c.variables = routines_->variables;
  c.setting_value = [this](const std::string& name, const std::vector<std::string>& values) {
    return routines_->setting_value(name, values);
  };
  c.current_row = [this](const std::string& cursor, const TableDescriptor& table) {
    return current_row(cursor, table);
  };
  return c;
}

PlanContext SessionImpl::plan_context() {
  PlanContext c;
  c.catalog = catalog_;
  NodeServices* node = &node_;
  c.codec = [node](const TablePtr& t) { return node->codecs.codec(t); };
  c.rows = node_.table_rows;
  c.foreign_keys = settings_.typed().foreign_keys;
  c.hash_joins = settings_.find("enable_hashjoin") != "off";
  c.merge_joins = settings_.find("enable_mergejoin") != "off";
  c.index_joins = settings_.find("enable_nestloop") != "off";
  c.full_scans = settings_.find("enable_seqscan") != "off";
  c.statistics = [this](const TableDescriptor& t) { return world_.table_statistics(t); };
  c.not_in_ignores_null = node_.client.planted.anti_join_ignores_null;
  return c;
}

// What is missing here may have been made through another node a moment ago.
bool SessionImpl::may_be_stale(const Status& failure) const {
  const SqlState code = failure.sqlstate();
  const std::string_view state = code.view();
  return writer_ == nullptr && catalog_ != nullptr && !modes_.as_of &&
         (state.starts_with("42") || state.starts_with("3F"));
}

// True where a newer version of the catalog is at hand now. Where nobody can tell whether there is
// one, what is missing in this one may exist: that is another error than its absence.
Task<Result<bool>> SessionImpl::catch_up() {
  const uint64_t before = catalog_->version();
  if (statements_in_txn_ > 0 && !node_.client.planted.used_version_given_back) used_.keep(catalog_);
  drop_catalog();
  Status s = co_await node_.catalog.catch_up();
  if (s.ok()) s = co_await need_catalog();
  if (!s.ok()) co_return s;
  co_return catalog_->version() > before;
}

// Analyzes and plans against the catalog at hand. `used`: tables that must be online.
Result<StatementRef> SessionImpl::make_now(const ParsedStatement& parsed, std::vector<Type> params,
                                           bool infer, std::vector<Oid>* used) {
  for (const Type& t : params)
    if (is_user_type(t.oid) && world_.types.name(t.oid & ~Oid{1}).empty())
      return not_found(fmt::format("type with OID {} does not exist", t.oid),
                       sqlstate::kUndefinedObject);
  auto out = std::make_shared<CachedStatement>();
  out->parsed = parsed;
  out->tag = parsed.tag();
  if (catalog_ != nullptr) out->catalog_version = catalog_->version();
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
    out->params = std::move(params);
    return StatementRef(out);
  }
  perhaps_fail_check();
  AnalyzeContext context = analyze_context();
  context.params = std::move(params);
  context.infer_params = infer;
  ASSIGN_OR_RETURN(std::unique_ptr<Query> query, analyze(parsed, context));
  notices_ = std::move(context.notices);
  *used = std::move(context.used_tables);
  if (!node_.client.planted.reached_table_unlisted)
    RETURN_IF_ERROR(add_reached_tables(*catalog_, *query, used));
  perhaps_fail_check();
  const TypeScope types(eval_.io);
  const CompiledCounts before = compiled_so_far();
  // Constants are computed here.
  ASSIGN_OR_RETURN(out->plan, within_limits(eval_.io.memory_limit,
                                            [&] { return plan(*query, plan_context()); }));
  out->only_verifies = compiled_so_far().verify_calls != before.verify_calls &&
                       compiled_so_far().volatile_calls == before.volatile_calls && used->empty();
  out->params = std::move(context.params);
  node_.statements.count_planned();
  out->reusable = !context.uncacheable;
  out->cacheable = !context.uncacheable && writer_ == nullptr;
  return StatementRef(out);
}

// True if a schema change held one of them. Then the catalog is dropped: analyze again.
Task<Result<bool>> SessionImpl::wait_for_tables(std::vector<Oid> used) {
  std::vector<Oid> waiting;
  for (Oid oid : used) {
    const bool ours = writer_ != nullptr && (writer_->is_own(oid) || taken_->contains(oid));
    TablePtr t = catalog_->table(oid);
    if (!ours && t != nullptr && t->offline_until > node_.client.now()) waiting.push_back(oid);
  }
  if (waiting.empty() || node_.client.planted.use_offline_tables) co_return false;
  // The change waits until nobody uses an older version: we may not.
  if (txn_ != nullptr && statements_in_txn_ > 0) {
    if (routines_->running()) routines_->offline_tables = waiting;
    co_return concurrent_schema_change();
  }
  drop_catalog();
  used_.clear();
  const WaitScope wait(world_.waiting, wait_event::kSchemaChange);
  CO_RETURN_IF_ERROR(co_await node_.catalog.wait_online(std::move(waiting), cancel_.token()));
  co_return true;
}

// Waits where a schema change holds a table that the statement uses.
Task<Result<StatementRef>> SessionImpl::make_statement(ParsedStatement parsed,
                                                       std::vector<Type> params, bool infer) {
  bool needs_catalog = !parsed.is_transaction_control() && block_ != Block::kFailed;
  if (block_ == Block::kFailed && !parsed.is_transaction_control()) {
    co_return failed_precondition(
        "current transaction is aborted, commands ignored until end of transaction block",
        sqlstate::kInFailedSqlTransaction);
  }
  CatalogPtr before;
  for (bool caught_up = false;;) {
    if (needs_catalog) CO_RETURN_IF_ERROR(co_await need_catalog());
    std::vector<Oid> used;
    Result<StatementRef> made =
        interruptibly([&] { return make_now(parsed, params, infer, &used); });
    if (!made.ok() && !caught_up && may_be_stale(made.status())) {
      caught_up = true;
      if (statements_in_txn_ > 0 && !node_.client.planted.used_version_given_back)
        before = catalog_;
      CO_ASSIGN_OR_RETURN(const bool newer, co_await catch_up());
      if (newer) continue;
    }
    // The newer version did not help, and in it the transaction's own tables may be offline.
    if (!made.ok() && before != nullptr) world_.catalog = catalog_ = before;
    if (!made.ok() || used.empty() || modes_.as_of) co_return made;
    CO_ASSIGN_OR_RETURN(const bool waited, co_await wait_for_tables(std::move(used)));
    if (!waited) co_return made;
  }
}

// The plan of a simple query's text, where there is one. Leaves what it learned of the text in
// normalized_ (and key_) for literal_params() and simple_statement().
StatementRef SessionImpl::find_simple(std::string_view text) {
  normalized_.clear();
  key_.clear();
  if (writer_ != nullptr || text.size() > PlanCache::kKeyBytesMax) return nullptr;
  if (runtime::fires(node_.client.env().faults, runtime::FaultPoint::kForgetPlan)) return nullptr;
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
  StatementRef found = node_.plans.find(key_);
  if (found == nullptr || !found->is_signpost) return found;
  for (uint32_t i : found->baked) {
    const Literal& l = normalized_.literals[i];
    key_.push_back('\0');
    key_ += text.substr(l.offset, l.size);
  }
  // Which literals are baked depends on estimates, so an older entry may hold others.
  StatementRef plan = node_.plans.find(key_);
  return plan != nullptr && plan->baked == found->baked ? plan : nullptr;
}

Task<Result<StatementRef>> SessionImpl::simple_statement(std::string_view text,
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
      node_.plans.put(key, s);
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
    // A costly statement is planned for its own literals, if statistics can tell them apart.
    if (made.ok() && !(*made)->plan->estimated_params.empty()) {
      std::vector<Type> none;
      Result<StatementRef> exact = co_await make_statement(parsed, std::move(none), false);
      if (exact.ok() && ((*exact)->plan->costly || (*made)->plan->costly)) {
        made = std::move(exact);
        lifted.clear();
      }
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
    if (own->cacheable) node_.plans.put(base, std::move(signpost));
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
  if (normalized_.literals.empty() && !base.empty() && catalog_ != nullptr) {
    std::string key = cache_prefix();
    key += std::string_view(base).substr(key.size());
    keep(*made, key);
  }
  co_return made;
}

// The values of a simple query's lifted literals, as the statement's parameters.
Status SessionImpl::literal_params(std::string_view text, const CachedStatement& statement) {
  params_.clear();
  for (size_t n = 0; n < statement.lifted.size(); ++n) {
    const Literal& l = normalized_.literals[statement.lifted[n]];
    ASSIGN_OR_RETURN(Datum v, literal_value(text, l, statement.params[n], eval_.io));
    params_.push_back(std::move(v));
  }
  return Status();
}

// A prepared statement as it stands now: made again when the catalog or settings have changed.
Task<Result<StatementRef>> SessionImpl::current(PreparedStatement* prepared) {
  if (catalog_unleased_) drop_catalog();
  if (prepared->current != nullptr && prepared->current->utility != nullptr)
    co_return prepared->current;
  if (block_ == Block::kFailed && !prepared->parsed.is_transaction_control()) {
    co_return failed_precondition(
        "current transaction is aborted, commands ignored until end of transaction block",
        sqlstate::kInFailedSqlTransaction);
  }
  choose_catalog(prepared->text,
                 prepared->current != nullptr ? prepared->current->params : prepared->declared);
  CO_RETURN_IF_ERROR(co_await need_catalog());
  bool shareable = writer_ == nullptr && prepared->parsed.is_query() && !prepared->text.empty();
  if (prepared->current != nullptr && writer_ == nullptr && prepared->prefix == cache_prefix() &&
      prepared->current->cacheable)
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
    if (StatementRef known = node_.plans.find(key)) {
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
  prepared->prefix = catalog_ != nullptr ? cache_prefix() : std::string();
  if (shareable && (*made)->cacheable && prepared->text.size() <= PlanCache::kKeyBytesMax) {
    key.replace(0, prepared->prefix.size(), prepared->prefix);
    node_.plans.put(key, *made);
  }
  co_return *made;
}

std::vector<PreparedRow> SessionImpl::list_prepared() const {
  std::vector<PreparedRow> out;
  for (const auto& [name, p] : prepared_) {
    if (name.empty()) continue;
    PreparedRow row{.name = name, .prepared = p->made, .from_sql = !p->statement.empty()};
    row.statement = row.from_sql ? p->statement : p->text;
    if (p->current != nullptr)
      for (const Type& t : p->current->params) row.parameters.push_back(t.oid);
    out.push_back(std::move(row));
  }
  return out;
}

}  // namespace quorate::sql
