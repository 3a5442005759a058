#include "sim/job.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "sim/timeline/timeline.h"

namespace quorate::sim {

namespace {

#ifdef QUORATE_PLANTED_BUGS
struct PlantedName {
  std::string_view name;
  bool PlantedBugs::* field;
};
constexpr PlantedName kPlanted[] = {
    {"promise_before_sync", &PlantedBugs::promise_before_sync},
    {"count_self_unsynced", &PlantedBugs::count_self_unsynced},
    {"commit_older_terms", &PlantedBugs::commit_older_terms},
    {"ignore_support_epoch", &PlantedBugs::ignore_support_epoch},
    {"vote_despite_support", &PlantedBugs::vote_despite_support},
    {"forget_binding", &PlantedBugs::forget_binding},
    {"never_release", &PlantedBugs::never_release},
    {"shrink_promise", &PlantedBugs::shrink_promise},
    {"serve_after_hand_over", &PlantedBugs::serve_after_hand_over},
    {"serve_before_own_term", &PlantedBugs::serve_before_own_term},
    {"vote_for_shorter_log", &PlantedBugs::vote_for_shorter_log},
    {"insist_on_match", &PlantedBugs::insist_on_match},
    {"skip_joint", &PlantedBugs::skip_joint},
    {"learners_acknowledge", &PlantedBugs::learners_acknowledge},
    {"changes_at_once", &PlantedBugs::changes_at_once},
    {"forget_change_committed", &PlantedBugs::forget_change_committed},
    {"apply_without_limit", &PlantedBugs::apply_without_limit},
    {"propose_without_limit", &PlantedBugs::propose_without_limit},
    {"pace_the_quorum", &PlantedBugs::pace_the_quorum},
    {"log_recycled_record", &PlantedBugs::log_recycled_record},
    {"log_torn_tail", &PlantedBugs::log_torn_tail},
    {"log_vote_lost", &PlantedBugs::log_vote_lost},
    {"checkpoint_unsynced", &PlantedBugs::checkpoint_unsynced},
    {"dead_span_uncut", &PlantedBugs::dead_span_uncut},
    {"flush_only_resting", &PlantedBugs::flush_only_resting},
    {"prefetch_admits", &PlantedBugs::prefetch_admits},
    {"seal_before_rows", &PlantedBugs::seal_before_rows},
    {"install_keeps_rows", &PlantedBugs::install_keeps_rows},
    {"install_over_memtable", &PlantedBugs::install_over_memtable},
    {"in_place_unmarked", &PlantedBugs::in_place_unmarked},
    {"in_place_unreserved", &PlantedBugs::in_place_unreserved},
    {"in_place_swept", &PlantedBugs::in_place_swept},
    {"idle_unvisited", &PlantedBugs::idle_unvisited},
    {"frozen_serves", &PlantedBugs::frozen_serves},
    {"changes_of_short_list", &PlantedBugs::changes_of_short_list},
    {"bucket_misses_deletion", &PlantedBugs::bucket_misses_deletion},
    {"changes_end_at_border", &PlantedBugs::changes_end_at_border},
    {"changes_below_threshold", &PlantedBugs::changes_below_threshold},
    {"close_unnoted", &PlantedBugs::close_unnoted},
    {"close_past_intents", &PlantedBugs::close_past_intents},
    {"follower_unapplied", &PlantedBugs::follower_unapplied},
    {"merge_forgets_reads", &PlantedBugs::merge_forgets_reads},
    {"merge_without_all", &PlantedBugs::merge_without_all},
    {"ack_before_checkpoint", &PlantedBugs::ack_before_checkpoint},
    {"thaw_unasked", &PlantedBugs::thaw_unasked},
    {"absorbed_rows_cleared", &PlantedBugs::absorbed_rows_cleared},
    {"part_asked_of_heir", &PlantedBugs::part_asked_of_heir},
    {"removal_unfinished", &PlantedBugs::removal_unfinished},
    {"own_entries_dropped", &PlantedBugs::own_entries_dropped},
    {"sync_error_ignored", &PlantedBugs::sync_error_ignored},
    {"collect_beyond_threshold", &PlantedBugs::collect_beyond_threshold},
    {"forget_damage", &PlantedBugs::forget_damage},
    {"hide_damage", &PlantedBugs::hide_damage},
    {"drop_shared_piece", &PlantedBugs::drop_shared_piece},
    {"forget_reads", &PlantedBugs::forget_reads},
    {"skip_refresh", &PlantedBugs::skip_refresh},
    {"skip_compare", &PlantedBugs::skip_compare},
    {"commit_twice", &PlantedBugs::commit_twice},
    {"spend_every_record", &PlantedBugs::spend_every_record},
    {"ignore_lost_locks", &PlantedBugs::ignore_lost_locks},
    {"recover_without_prevent", &PlantedBugs::recover_without_prevent},
    {"serve_past_lease", &PlantedBugs::serve_past_lease},
    {"child_for_anyone", &PlantedBugs::child_for_anyone},
    {"child_forgets_reads", &PlantedBugs::child_forgets_reads},
    {"regrant_closed_epoch", &PlantedBugs::regrant_closed_epoch},
    {"trust_wall_clock", &PlantedBugs::trust_wall_clock},
    {"clock_starts_anew", &PlantedBugs::clock_starts_anew},
    {"ignore_record_mark", &PlantedBugs::ignore_record_mark},
    {"forget_first_attempt", &PlantedBugs::forget_first_attempt},
    {"write_below_threshold", &PlantedBugs::write_below_threshold},
    {"collect_unfinished", &PlantedBugs::collect_unfinished},
    {"abort_staged", &PlantedBugs::abort_staged},
    {"commit_above_proof", &PlantedBugs::commit_above_proof},
    {"stage_below_reads", &PlantedBugs::stage_below_reads},
    {"refresh_past_intents", &PlantedBugs::refresh_past_intents},
    {"read_past_latches", &PlantedBugs::read_past_latches},
    {"ignore_uncertainty", &PlantedBugs::ignore_uncertainty},
    {"observed_before_lease", &PlantedBugs::observed_before_lease},
    {"gc_threshold_unchecked", &PlantedBugs::gc_threshold_unchecked},
    {"protection_ignored", &PlantedBugs::protection_ignored},
    {"protect_late", &PlantedBugs::protect_late},
    {"removed_replica_stays", &PlantedBugs::removed_replica_stays},
    {"propose_again", &PlantedBugs::propose_again},
    {"split_in_flight", &PlantedBugs::split_in_flight},
    {"split_again", &PlantedBugs::split_again},
    {"child_forgets_mark", &PlantedBugs::child_forgets_mark},
    {"install_beside_parent", &PlantedBugs::install_beside_parent},
    {"child_before_parent", &PlantedBugs::child_before_parent},
    {"snapshot_unchecked", &PlantedBugs::snapshot_unchecked},
    {"truncate_applied", &PlantedBugs::truncate_applied},
    {"replay_all", &PlantedBugs::replay_all},
    {"grant_unsynced", &PlantedBugs::grant_unsynced},
    {"removed_leaves_at_once", &PlantedBugs::removed_leaves_at_once},
    {"forget_tombstone", &PlantedBugs::forget_tombstone},
    {"newcomer_votes_anew", &PlantedBugs::newcomer_votes_anew},
    {"newcomer_unbound", &PlantedBugs::newcomer_unbound},
    {"forget_homes", &PlantedBugs::forget_homes},
    {"silent_displaces", &PlantedBugs::silent_displaces},
    {"write_past_latches", &PlantedBugs::write_past_latches},
    {"paced_write_unlatched", &PlantedBugs::paced_write_unlatched},
    {"sharer_answered_early", &PlantedBugs::sharer_answered_early},
    {"parts_unproved", &PlantedBugs::parts_unproved},
    {"part_denied_early", &PlantedBugs::part_denied_early},
    {"part_unlatched", &PlantedBugs::part_unlatched},
    {"part_never_undone", &PlantedBugs::part_never_undone},
    {"answer_after_one_part", &PlantedBugs::answer_after_one_part},
    {"scan_unnoted", &PlantedBugs::scan_unnoted},
    {"refresh_unnoted", &PlantedBugs::refresh_unnoted},
    {"forget_locked_reads", &PlantedBugs::forget_locked_reads},
    {"orphan_locks_stay", &PlantedBugs::orphan_locks_stay},
    {"resolve_as_aborted", &PlantedBugs::resolve_as_aborted},
    {"intents_stay", &PlantedBugs::intents_stay},
    {"never_sweep", &PlantedBugs::never_sweep},
    {"damaged_goes_on", &PlantedBugs::damaged_goes_on},
    {"order_unchecked", &PlantedBugs::order_unchecked},
    {"policy_undone", &PlantedBugs::policy_undone},
    {"witness_serves", &PlantedBugs::witness_serves},
    {"witness_sends_snapshot", &PlantedBugs::witness_sends_snapshot},
    {"witness_stays_leader", &PlantedBugs::witness_stays_leader},
    {"split_forgets_roles", &PlantedBugs::split_forgets_roles},
    {"recover_unfenced", &PlantedBugs::recover_unfenced},
    {"recover_drops_tail", &PlantedBugs::recover_drops_tail},
    {"recover_any_survivor", &PlantedBugs::recover_any_survivor},
    {"released_with_replicas", &PlantedBugs::released_with_replicas},
    {"refresh_skipped", &PlantedBugs::refresh_skipped},
    {"commit_resent_as_new", &PlantedBugs::commit_resent_as_new},
    {"runs_committed_early", &PlantedBugs::runs_committed_early},
    {"commit_answered_early", &PlantedBugs::commit_answered_early},
    {"resolve_before_record", &PlantedBugs::resolve_before_record},
    {"attempt_unasked", &PlantedBugs::attempt_unasked},
    {"stage_in_doubt", &PlantedBugs::stage_in_doubt},
    {"write_past_lost_lock", &PlantedBugs::write_past_lost_lock},
    {"checks_unproved", &PlantedBugs::checks_unproved},
    {"probe_unnoted", &PlantedBugs::probe_unnoted},
    {"savepoint_keeps_writes", &PlantedBugs::savepoint_keeps_writes},
    {"changes_gap_skipped", &PlantedBugs::changes_gap_skipped},
    {"undone_runs_stay", &PlantedBugs::undone_runs_stay},
    {"half_row", &PlantedBugs::half_row},
    {"cursor_goes_on", &PlantedBugs::cursor_goes_on},
    {"lease_outlived", &PlantedBugs::lease_outlived},
    {"lease_given_back_early", &PlantedBugs::lease_given_back_early},
    {"change_waits_for_nobody", &PlantedBugs::change_waits_for_nobody},
    {"index_without_write_only", &PlantedBugs::index_without_write_only},
    {"backfill_too_early", &PlantedBugs::backfill_too_early},
    {"use_offline_tables", &PlantedBugs::use_offline_tables},
    {"temporary_plans_kept", &PlantedBugs::temporary_plans_kept},
    {"stale_plans", &PlantedBugs::stale_plans},
    {"past_by_present", &PlantedBugs::past_by_present},
    {"use_failed_block", &PlantedBugs::use_failed_block},
    {"commit_after_lost_lock", &PlantedBugs::commit_after_lost_lock},
    {"notify_skips_late_commit", &PlantedBugs::notify_skips_late_commit},
    {"slot_not_closed", &PlantedBugs::slot_not_closed},
    {"keepalive_ahead", &PlantedBugs::keepalive_ahead},
    {"slot_follows_sender", &PlantedBugs::slot_follows_sender},
    {"slot_shared", &PlantedBugs::slot_shared},
    {"feed_misses_new_storage", &PlantedBugs::feed_misses_new_storage},
    {"settings_from_copy", &PlantedBugs::settings_from_copy},
    {"unknown_as_failed", &PlantedBugs::unknown_as_failed},
    {"autocommit_unchecked", &PlantedBugs::autocommit_unchecked},
    {"rows_sent_twice", &PlantedBugs::rows_sent_twice},
    {"touch_from_outside", &PlantedBugs::touch_from_outside},
    {"lock_across_wait", &PlantedBugs::lock_across_wait},
    {"lose_hop_at_shutdown", &PlantedBugs::lose_hop_at_shutdown},
    {"failed_block_commits", &PlantedBugs::failed_block_commits},
    {"attach_unchecked", &PlantedBugs::attach_unchecked},
    {"resume_skips_rows", &PlantedBugs::resume_skips_rows},
    {"ignore_job_claim", &PlantedBugs::ignore_job_claim},
    {"undo_keeps_index", &PlantedBugs::undo_keeps_index},
    {"deferred_unique_unchecked", &PlantedBugs::deferred_unique_unchecked},
    {"gin_entry_missing", &PlantedBugs::gin_entry_missing},
    {"gin_range_unsorted", &PlantedBugs::gin_range_unsorted},
    {"program_past_own_writes", &PlantedBugs::program_past_own_writes},
    {"anti_join_ignores_null", &PlantedBugs::anti_join_ignores_null},
    {"handler_keeps_writes", &PlantedBugs::handler_keeps_writes},
    {"storage_id_reused", &PlantedBugs::storage_id_reused},
    {"rewrite_sent", &PlantedBugs::rewrite_sent},
    {"updates_unordered", &PlantedBugs::updates_unordered},
    {"scan_before_wait", &PlantedBugs::scan_before_wait},
    {"locked_table_not_taken", &PlantedBugs::locked_table_not_taken},
    {"reached_table_unlisted", &PlantedBugs::reached_table_unlisted},
    {"used_version_given_back", &PlantedBugs::used_version_given_back},
    {"row_locks_forgotten", &PlantedBugs::row_locks_forgotten},
    {"snapshot_past_lease", &PlantedBugs::snapshot_past_lease},
    {"expired_version_renewed", &PlantedBugs::expired_version_renewed},
    {"doubt_gives_version_back", &PlantedBugs::doubt_gives_version_back},
    {"applier_unfenced", &PlantedBugs::applier_unfenced},
    {"position_stored_apart", &PlantedBugs::position_stored_apart},
    {"confirmed_before_commit", &PlantedBugs::confirmed_before_commit},
    {"copy_applied_again", &PlantedBugs::copy_applied_again},
    {"commit_below_catalog", &PlantedBugs::commit_below_catalog},
    {"changed_row_untested", &PlantedBugs::changed_row_untested},
    {"policy_not_rechecked", &PlantedBugs::policy_not_rechecked},
    {"plans_of_any_role", &PlantedBugs::plans_of_any_role},
    {"member_users_stay", &PlantedBugs::member_users_stay},
    {"straight_entry_left", &PlantedBugs::straight_entry_left},
    {"prepared_write_twice", &PlantedBugs::prepared_write_twice},
    {"straight_parent_unread", &PlantedBugs::straight_parent_unread},
    {"guess_unverified", &PlantedBugs::guess_unverified},
    {"proposed_row_missed", &PlantedBugs::proposed_row_missed},
    {"proposed_row_told", &PlantedBugs::proposed_row_told},
    {"xmin_repeated", &PlantedBugs::xmin_repeated},
    {"moved_row_skipped", &PlantedBugs::moved_row_skipped},
    {"older_locks_released", &PlantedBugs::older_locks_released},
    {"exclusion_unproved", &PlantedBugs::exclusion_unproved},
    {"equal_ranks_trusted", &PlantedBugs::equal_ranks_trusted},
    {"top_rows_by_rank", &PlantedBugs::top_rows_by_rank},
    {"top_scan_drops_ties", &PlantedBugs::top_scan_drops_ties},
    {"batch_numbers_stale", &PlantedBugs::batch_numbers_stale},
    {"batch_groups_stale", &PlantedBugs::batch_groups_stale},
    {"large_piece_skipped", &PlantedBugs::large_piece_skipped},
    {"batch_locks_past_snapshot", &PlantedBugs::batch_locks_past_snapshot},
    {"stream_passes_buffer", &PlantedBugs::stream_passes_buffer},
    {"upsert_of_proposed_row", &PlantedBugs::upsert_of_proposed_row},
    {"taken_key_unchecked", &PlantedBugs::taken_key_unchecked},
    {"row_waits_unseen", &PlantedBugs::row_waits_unseen},
    {"answer_before_known", &PlantedBugs::answer_before_known},
    {"attached_moment_drifts", &PlantedBugs::attached_moment_drifts},
    {"oid_floor_ignored", &PlantedBugs::oid_floor_ignored},
    {"default_keeps_oids", &PlantedBugs::default_keeps_oids},
    {"drop_unlisted", &PlantedBugs::drop_unlisted},
    {"closed_table_used", &PlantedBugs::closed_table_used},
    {"stale_answer", &PlantedBugs::stale_answer},
    {"stale_plan_locked", &PlantedBugs::stale_plan_locked},
    {"locks_released_in_doubt", &PlantedBugs::locks_released_in_doubt},
    {"ended_lease_renewed", &PlantedBugs::ended_lease_renewed},
    {"changed_key_passed", &PlantedBugs::changed_key_passed},
    {"new_lease_unasked", &PlantedBugs::new_lease_unasked},
    {"new_partition_unseen", &PlantedBugs::new_partition_unseen},
    {"released_table_unseen", &PlantedBugs::released_table_unseen},
    {"lost_lock_trusted", &PlantedBugs::lost_lock_trusted},
    {"lock_gap_unchecked", &PlantedBugs::lock_gap_unchecked},
    {"plan_dated_at_start", &PlantedBugs::plan_dated_at_start},
    {"old_partitions_trusted", &PlantedBugs::old_partitions_trusted},
    {"newer_storage_read", &PlantedBugs::newer_storage_read},
    {"changes_overlap", &PlantedBugs::changes_overlap},
    {"table_waits_unseen", &PlantedBugs::table_waits_unseen},
    {"copy_fail_ends", &PlantedBugs::copy_fail_ends},
    {"sequences_at_image_time", &PlantedBugs::sequences_at_image_time},
    {"manifest_before_objects", &PlantedBugs::manifest_before_objects},
    {"orphans_listed_late", &PlantedBugs::orphans_listed_late},
    {"log_sequences_behind", &PlantedBugs::log_sequences_behind},
    {"protection_ahead_of_log", &PlantedBugs::protection_ahead_of_log},
    {"running_layer_removed", &PlantedBugs::running_layer_removed},
    {"point_before_manifest", &PlantedBugs::point_before_manifest},
    {"merge_drops_versions", &PlantedBugs::merge_drops_versions},
    {"block_unchecked", &PlantedBugs::block_unchecked},
    {"finalize_without_promise", &PlantedBugs::finalize_without_promise},
    {"join_unfenced", &PlantedBugs::join_unfenced},
    {"gate_below_raft", &PlantedBugs::gate_below_raft},
    {"ungated_field", &PlantedBugs::ungated_field},
};
#endif

bool write_file(const std::string& name, const std::string& text) {
  std::FILE* file = std::fopen(name.c_str(), "wb");
  bool ok = file != nullptr && std::fwrite(text.data(), 1, text.size(), file) == text.size();
  if (file != nullptr) ok = std::fclose(file) == 0 && ok;
  if (!ok) fmt::print(stderr, "quorate sim: {} cannot be written\n", name);
  return ok;
}

}  // namespace

bool plant(const std::string& name, PlantedBugs& bugs) {
  if (name.empty()) return true;
#ifdef QUORATE_PLANTED_BUGS
  for (const PlantedName& p : kPlanted) {
    if (p.name != name) continue;
    bugs.*p.field = true;
    return true;
  }
#else
  (void)bugs;
#endif
  return false;
}

std::vector<std::string_view> planted_names() {
  std::vector<std::string_view> out;
#ifdef QUORATE_PLANTED_BUGS
  for (const PlantedName& p : kPlanted) out.push_back(p.name);
#endif
  return out;
}

std::string Cut::flags() const {
  std::string out = filter.flags();
  if (until_s > 0) out += fmt::format(" --until {}", until_s);
  if (sessions_max > 0) out += fmt::format(" --sessions {}", sessions_max);
  return out;
}

Result<Cut> cut_of(const Flags& flags) {
  Result<FaultFilter> filter = FaultFilter::parse(flags.faults, flags.without);
  if (!filter.ok()) return filter.status();
  const auto kinds = fault_kinds();
  if (!flags.often.empty() && std::none_of(kinds.begin(), kinds.end(), [&](const FaultKind& k) {
        return k.name == flags.often && !k.from_start;
      }))
    return invalid_argument("unknown recurring fault: " + flags.often);
  return Cut{*filter, flags.until_s, flags.sessions_max};
}

ScenarioOptions options_of(const Job& job, const Flags& flags, const Cut& cut,
                           const FaultPlan* plan) {
  ScenarioOptions options;
  options.seed = job.seed;
  options.workload = job.workload;
  options.print_lines = flags.trace;
  (void)plant(flags.plant, options.planted);
  options.often = flags.often;
  options.checkpoint = flags.checkpoint;
  if (!cut.filter.all()) {
    options.plan = plan;
    options.filter = cut.filter;
  }
  if (cut.until_s > 0)
    options.until = std::chrono::milliseconds(static_cast<int64_t>(cut.until_s * 1e3));
  if (cut.sessions_max > 0) options.sessions_max = cut.sessions_max;
  return options;
}

std::string replay_line(const Job& job, const Flags& flags, const Cut& cut) {
  std::string line =
      fmt::format("quorate sim --seed {} --scenario {}", job.seed, job.workload.name);
  if (!flags.plant.empty()) line += " --inject-bug " + flags.plant;
  if (!flags.often.empty()) line += " --favor-fault " + flags.often;
  if (!flags.checkpoint.empty()) line += " --checkpoint " + flags.checkpoint;
  return line + cut.flags();
}

void print_outcome(const Job& job, const Flags& flags, const Cut& cut, const ScenarioOutcome& out) {
  std::string faults;
  for (const auto& [name, count] : out.faults) faults += fmt::format(" {} {}", name, count);
  const double seconds = std::chrono::duration<double>(out.virtual_time).count();
  fmt::print(
      "{} seed {}: {} · {:.1f} virtual seconds, {} events, {} committed, {} failed, "
      "{} unknown, {} ranges, trace {:016x};{}\n",
      job.workload.name, job.seed, out.violation.empty() ? "ok" : "VIOLATION", seconds, out.events,
      out.committed, out.failed, out.unknown, out.ranges, out.trace_hash, faults);
  if (out.violation.empty()) return;
  if (!flags.trace) {
    for (const std::string& line : out.last_lines) fmt::print("    {}\n", line);
  }
  fmt::print("  violation: {}\n  replay:    {} --trace\n", out.violation,
             replay_line(job, flags, cut));
  std::fflush(stdout);
}

std::string timeline_name(const Job& job) {
  return fmt::format("quorate-sim-{}-{}.html", job.workload.name, job.seed);
}

ScenarioOutcome draw_job(const Job& job, const Flags& flags, const Cut& cut, const FaultPlan* plan,
                         const std::string& file) {
  EventLog log;
  RunFacts facts;
  facts.seed = job.seed;
  facts.workload = job.workload.name;
  facts.planted = flags.plant;
  facts.replay = replay_line(job, flags, cut);
  const auto write = [&] {
    if (!write_file(file, timeline_page(timeline_json(log, facts)))) return;
    fmt::print("  timeline:  {}\n", file);
    std::fflush(stdout);
  };
  log.on_check = [&] {
    facts.violation = "assertion failed; see stderr";
    write();
  };
  ScenarioOptions options = options_of(job, flags, cut, plan);
  options.log = &log;
  const ScenarioOutcome out = run_scenario(options);
  facts.violation = out.violation;
  facts.trace_hash = out.trace_hash;
  facts.committed = out.committed;
  facts.failed = out.failed;
  facts.unknown = out.unknown;
  write();
  return out;
}

}  // namespace quorate::sim
