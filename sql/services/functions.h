// How a service declares its functions: a table of rows beside their code.
//
//     Result<Datum> answer(SessionServices& services, Args args);
//     constexpr FunctionInfo kMine[] = {
//         session_function<answer>(13999, "quorate.answer", oid::kInt4, {oid::kText}),
//     };
//
// The OID is PostgreSQL's where it has the function. It is frozen: stored expressions may hold it.
#pragma once

#include "sql/services/services.h"
#include "values/functions/registry.h"

namespace quorate::sql {

using Args = std::span<const Datum>;
using RowsResult = Result<std::unique_ptr<RowGenerator>>;

// One a file; services.cc registers them.
std::span<const FunctionInfo> sequence_functions();
std::span<const FunctionInfo> transaction_functions();
std::span<const FunctionInfo> other_session_functions();
std::span<const FunctionInfo> consensus_functions();
std::span<const FunctionInfo> configuration_functions();
std::span<const FunctionInfo> usage_functions();
std::span<const FunctionInfo> view_functions();
std::span<const FunctionInfo> demo_functions();
std::span<const FunctionInfo> server_functions();
std::span<const FunctionInfo> size_functions();
std::span<const FunctionInfo> slot_functions();
std::span<const FunctionInfo> origin_functions();

template <auto kFunction, bool kIsDelegable>
auto call_in_session(EvalContext& context, Args args)
    -> decltype(kFunction(std::declval<SessionServices&>(), args)) {
  // Constants are folded without a session: this one waits for its execution.
  if (context.session == nullptr) return unavailable("a session's function");
  // No other class implements SessionFunctions.
  auto& services = static_cast<SessionServices&>(*context.session);
  if (!kIsDelegable) RETURN_IF_ERROR(services.session.require_own_session());
  return kFunction(services, args);
}

// Where a function is not as most are. The fields are those of FunctionInfo.
struct FunctionTraits {
  Volatility volatility = Volatility::kVolatile;
  bool strict = true;
  uint8_t defaults = 0;
  std::span<const OutColumn> columns = {};
  bool waits_seldom = false;
  bool is_delegable = false;  // it uses nothing of its session that a delegate lacks
};

// `kFunction` gives a Result<Datum>, or a RowsResult.
template <auto kFunction>
constexpr FunctionInfo session_function(Oid oid, std::string_view name, Oid result, TypeList args,
                                        FunctionTraits traits = {}) {
  FunctionInfo f{.oid = oid,
                 .name = name,
                 .result = result,
                 .args = args,
                 .volatility = traits.volatility,
                 .strict = traits.strict,
                 .defaults = traits.defaults,
                 .columns = traits.columns,
                 .waits_seldom = traits.waits_seldom};
  if constexpr (std::is_invocable_r_v<RowsResult, decltype(kFunction), SessionServices&, Args>)
    f.set_fn = call_in_session<kFunction, false>;
  else
    f.fn =
        traits.is_delegable ? call_in_session<kFunction, true> : call_in_session<kFunction, false>;
  return f;
}

// One that calls SessionContext::await().
template <auto kFunction>
constexpr FunctionInfo waiting_function(Oid oid, std::string_view name, Oid result, TypeList args,
                                        FunctionTraits traits = {}) {
  FunctionInfo f = session_function<kFunction>(oid, name, result, args, traits);
  f.waits = true;
  return f;
}

// What a function of type void gives.
inline Datum void_value() { return Datum::of_bytes(""); }

}  // namespace quorate::sql
