// Faults built in on purpose, so that tests and the simulator can prove that they would notice
// them.
//
// Each switch breaks one rule of the safety rules by name. They exist only in builds configured
// with QUORATE_PLANTED_BUGS; elsewhere every one is a constant false and the branches compile away.
// The struct is passed by value through configurations, never kept in a global.
#pragma once

namespace quorate {

#ifdef QUORATE_PLANTED_BUGS
#define QUORATE_PLANTED(name) bool name = false
#else
#define QUORATE_PLANTED(name) static constexpr bool name = false
#endif

struct PlantedBugs {
  // raft/core
  QUORATE_PLANTED(
      promise_before_sync);  // sync-then-send: votes and acknowledgements leave unsynced
  QUORATE_PLANTED(count_self_unsynced);  // a leader counts its own entries before its own sync
  QUORATE_PLANTED(
      commit_older_terms);  // a leader commits older terms by counting (paper, figure 8)
  QUORATE_PLANTED(
      ignore_support_epoch);  // support-epoch: a leader counts whoever supports its store
  QUORATE_PLANTED(vote_despite_support);  // support-epoch: supporters vote for others
  QUORATE_PLANTED(forget_binding);        // support-epoch: the binding is not kept over a restart
  QUORATE_PLANTED(never_release);         // release: a leader that stops leaves its followers bound
  QUORATE_PLANTED(shrink_promise);        // promise-never-shrinks: membership changes ask nobody
  QUORATE_PLANTED(serve_after_hand_over);  // hand-over: the old leader goes on serving
  QUORATE_PLANTED(serve_before_own_term);  // own-term-applied: a leader serves as soon as it leads
  QUORATE_PLANTED(insist_on_match);        // a leader believes for ever what was acknowledged
  QUORATE_PLANTED(vote_for_shorter_log);   // Raft, 5.4.1: a vote goes to whoever asks first
  QUORATE_PLANTED(skip_joint);             // membership: several voters change in one step
  QUORATE_PLANTED(learners_acknowledge);   // membership: what a learner holds counts to commit
  QUORATE_PLANTED(changes_at_once);        // membership: a change does not wait for the one before
  QUORATE_PLANTED(forget_change_committed);  // membership: who has applied a change forgets it
  QUORATE_PLANTED(apply_without_limit);      // limits: applied whatever the memtables hold
  QUORATE_PLANTED(propose_without_limit);    // limits: however much is not committed yet
  QUORATE_PLANTED(pace_the_quorum);          // prompt-quorum: followers that commits need wait too
  // storage
  QUORATE_PLANTED(log_recycled_record);  // record-life: what a segment held before is replayed
  QUORATE_PLANTED(log_torn_tail);        // record-life: the readable part of a torn batch counts
  QUORATE_PLANTED(log_vote_lost);        // checkpoint-whole: checkpoints leave hard states out
  QUORATE_PLANTED(checkpoint_unsynced);  // checkpoint-whole: what the log has not synced goes in
  QUORATE_PLANTED(seal_before_rows);     // checkpoint-whole: applied indexes go before all rows
  QUORATE_PLANTED(dead_span_uncut);      // dead-spans: a write leaves its span whole
  QUORATE_PLANTED(flush_only_resting);   // install-snapshot: the newer memtable is left
  QUORATE_PLANTED(prefetch_admits);      // scan-yield: a prefetched read takes no latch
  QUORATE_PLANTED(install_keeps_rows);   // install-snapshot: what the span held before stays
  QUORATE_PLANTED(
      install_over_memtable);            // install-snapshot: what was applied is not flushed first
  QUORATE_PLANTED(in_place_unmarked);    // snapshot-in-place: a crash leaves half a snapshot
  QUORATE_PLANTED(in_place_unreserved);  // snapshot-in-place: rows go where a replica has some
  QUORATE_PLANTED(in_place_swept);       // snapshot-in-place: an old threshold sweeps half of it
  QUORATE_PLANTED(own_entries_dropped);  // own-acks-stay: entries not applied go with a segment
  QUORATE_PLANTED(sync_error_ignored);   // sync-failed: the store goes on as if it had succeeded
  QUORATE_PLANTED(collect_beyond_threshold);  // gc-threshold: checkpoints leave out more than that
  QUORATE_PLANTED(forget_damage);  // damaged-replica: known as long as the log shows it, no longer
  QUORATE_PLANTED(hide_damage);    // lmdb-damage: a damaged row goes when it is written over
  QUORATE_PLANTED(drop_shared_piece);  // key-chain: a long key's removal takes others' link along
  // range
  QUORATE_PLANTED(forget_reads);             // a leaseholder starts without a low-water mark
  QUORATE_PLANTED(skip_refresh);             // refresh: every read counts as unchanged
  QUORATE_PLANTED(skip_compare);             // refresh: what has changed counts as equal unread
  QUORATE_PLANTED(commit_twice);             // commit-once: a resend does not look for the record
  QUORATE_PLANTED(spend_every_record);       // commit-once: a record goes though a resend may come
  QUORATE_PLANTED(ignore_lost_locks);        // locks-save-work: a write's base is not checked
  QUORATE_PLANTED(recover_without_prevent);  // prevent-then-abort: a missing write may still land
  QUORATE_PLANTED(serve_past_lease);         // support-epoch: a lease is served past its end
  // child-lease: a split's child is born bound to nobody, and its leader counts on all
  QUORATE_PLANTED(child_for_anyone);
  QUORATE_PLANTED(child_forgets_reads);    // child-lease: the timestamp cache stays with the parent
  QUORATE_PLANTED(regrant_closed_epoch);   // support-epoch: a withdrawn epoch is supported again
  QUORATE_PLANTED(trust_wall_clock);       // restart-clock: a running node follows any clock step
  QUORATE_PLANTED(clock_starts_anew);      // restart-clock: the durable bound is not looked at
  QUORATE_PLANTED(ignore_record_mark);     // record-mark: records come back after their collection
  QUORATE_PLANTED(forget_first_attempt);   // record-mark: only the present attempt is looked at
  QUORATE_PLANTED(write_below_threshold);  // gc-threshold: writes land where deletions are gone
  QUORATE_PLANTED(collect_unfinished);     // prevent-then-abort: a record goes before its intents
  QUORATE_PLANTED(abort_staged);           // prevent-then-abort: recovery does not look for writes
  QUORATE_PLANTED(commit_above_proof);     // refresh: a commit lands above what is proved elsewhere
  QUORATE_PLANTED(stage_below_reads);      // refresh: writes land below what others have read
  QUORATE_PLANTED(refresh_past_intents);   // refresh: another's staged write is not waited for
  QUORATE_PLANTED(read_past_latches);      // scan-yield: a read passes by writes that are under way
  QUORATE_PLANTED(ignore_uncertainty);  // observed: what was written just above a read is not seen
  QUORATE_PLANTED(observed_before_lease);  // observed: what another leaseholder's clock said counts
  QUORATE_PLANTED(gc_threshold_unchecked);  // gc-threshold: reads go below it
  QUORATE_PLANTED(protection_ignored);      // gc-limit: collection passes a protection
  QUORATE_PLANTED(protect_late);            // gc-limit: a protection commits without a deadline
  QUORATE_PLANTED(removed_replica_stays);   // replica-id: one that its range removed goes on
  QUORATE_PLANTED(propose_again);       // commit-once: a proposal that takes long is made once more
  QUORATE_PLANTED(split_in_flight);     // child-lease: a split does not wait for what is in flight
  QUORATE_PLANTED(split_again);         // split-once: a late copy of a split is served
  QUORATE_PLANTED(child_forgets_mark);  // record-mark, gc-threshold: a child begins without them
  QUORATE_PLANTED(install_beside_parent);  // child-birth: a child's snapshot comes before its split
  QUORATE_PLANTED(
      child_before_parent);  // child-birth: a start does not bring the parent there first
  QUORATE_PLANTED(snapshot_unchecked);  // install-snapshot: its span may be another than is told
  QUORATE_PLANTED(truncate_applied);    // own-acks-stay: the log goes before a checkpoint holds it
  QUORATE_PLANTED(replay_all);      // checkpoint-whole: a start applies what may not be committed
  QUORATE_PLANTED(grant_unsynced);  // sync-then-send: support is promised before it is durable
  QUORATE_PLANTED(removed_leaves_at_once);  // replica-id: no quorum is asked whether it is removed
  QUORATE_PLANTED(
      forget_tombstone);  // replica-id: a removal leaves nothing behind that tells of it
  QUORATE_PLANTED(newcomer_votes_anew);    // voters without rows: what it had promised is forgotten
  QUORATE_PLANTED(newcomer_unbound);       // voters without rows: not bound to the leader at birth
  QUORATE_PLANTED(forget_homes);           // identity: who lived at an address is not kept
  QUORATE_PLANTED(silent_displaces);       // identity: a number nobody has spoken under displaces
  QUORATE_PLANTED(write_past_latches);     // latches: a write does not wait for those under way
  QUORATE_PLANTED(paced_write_unlatched);  // scan-yield: a paced write waits for no latch
  QUORATE_PLANTED(sharer_answered_early);  // shared-entry: a command does not await its entry
  QUORATE_PLANTED(answer_after_one_part);  // all-parts: a colocated commit awaits its anchor alone
  QUORATE_PLANTED(part_never_undone);      // all-parts: a part in doubt always counts as committed
  QUORATE_PLANTED(part_unlatched);         // all-parts: a new lease serves rows that are in doubt
  QUORATE_PLANTED(part_denied_early);      // all-parts: a part that is under way is called lost
  QUORATE_PLANTED(parts_unproved);         // refresh: a colocated commit proves only at its anchor
  QUORATE_PLANTED(scan_unnoted);           // scan-yield: what a scan has covered may be written to
  QUORATE_PLANTED(refresh_unnoted);        // refresh: it leaves nothing in the timestamp cache
  QUORATE_PLANTED(forget_locked_reads);    // locks-save-work: nor does a commit for what it locked
  QUORATE_PLANTED(orphan_locks_stay);      // orphan-locks: a dead coordinator's locks stay
  QUORATE_PLANTED(resolve_as_aborted);     // prevent-then-abort: intents that are met always go
  QUORATE_PLANTED(never_sweep);     // prevent-then-abort: nobody looks for what is left behind
  QUORATE_PLANTED(intents_stay);    // prevent-then-abort: intents that are met are left
  QUORATE_PLANTED(idle_unvisited);  // upkeep looks at no range that is idle
  QUORATE_PLANTED(frozen_serves);   // merge-frozen: a frozen range goes on serving
  QUORATE_PLANTED(
      merge_forgets_reads);  // merge-frozen: a write lands below a read of the right range
  QUORATE_PLANTED(merge_without_all);      // merge-confirmed: only the leaseholder's store confirms
  QUORATE_PLANTED(ack_before_checkpoint);  // merge-confirmed: a store confirms from its memory
  QUORATE_PLANTED(thaw_unasked);           // merge-decided-once: a range thaws without asking
  QUORATE_PLANTED(absorbed_rows_cleared);  // absorbed-rows-stay: a start clears the rows
  QUORATE_PLANTED(part_asked_of_heir);     // part-by-birth: a range answers for one it absorbed
  QUORATE_PLANTED(removal_unfinished);     // replica-id: a start leaves a removed replica's records
  QUORATE_PLANTED(damaged_goes_on);        // damaged-replica: one whose log is damaged speaks again
  QUORATE_PLANTED(policy_undone);   // policy-kept: without an allocator a range goes back to 3
  QUORATE_PLANTED(witness_serves);  // witness-never-serves: an elected witness takes the lease
  QUORATE_PLANTED(witness_sends_snapshot);  // witness-never-serves: a replica gets its empty copy
  QUORATE_PLANTED(witness_stays_leader);    // witness-never-serves: it does not hand over
  QUORATE_PLANTED(split_forgets_roles);     // roles-kept: all replicas of a split's child vote
  QUORATE_PLANTED(recover_unfenced);    // recover-fenced: survivors still talk to the lost nodes
  QUORATE_PLANTED(recover_drops_tail);  // recover-whole-log: only entries known as committed count
  QUORATE_PLANTED(recover_any_survivor);  // recover-whole-log: a shorter log is chosen
  QUORATE_PLANTED(order_unchecked);  // order-checked: an order for an older generation is obeyed
  QUORATE_PLANTED(released_with_replicas);  // emptied-first: a node leaves while ranges need it

  // txn
  QUORATE_PLANTED(refresh_skipped);       // refresh: reads are taken for unchanged without asking
  QUORATE_PLANTED(commit_resent_as_new);  // record-mark: a resent commit takes a new attempt's time
  QUORATE_PLANTED(runs_committed_early);  // a bulk commit does not wait until all is staged
  QUORATE_PLANTED(commit_answered_early);  // a parallel commit is answered at the anchor's staging
  QUORATE_PLANTED(
      resolve_before_record);             // prevent-then-abort: intents go before it says COMMITTED
  QUORATE_PLANTED(attempt_unasked);       // record-mark: no record is asked before a new attempt
  QUORATE_PLANTED(stage_in_doubt);        // commit-once: staged though one range may have it whole
  QUORATE_PLANTED(write_past_lost_lock);  // locks-save-work: a row is written as it is found
  QUORATE_PLANTED(checks_unproved);       // locks-save-work: constraints are not in the refresh set
  QUORATE_PLANTED(probe_unnoted);         // interleaved-scan: gaps between prefixes are not read
  QUORATE_PLANTED(savepoint_keeps_writes);  // savepoints: buffered writes are not taken back
  QUORATE_PLANTED(undone_runs_stay);        // flushed-writes: nor are those that were flushed
  QUORATE_PLANTED(changes_gap_skipped);     // changes-complete: what no node has led is left out
  // sql
  QUORATE_PLANTED(half_row);        // whole-row: a write does not name what it was built from
  QUORATE_PLANTED(cursor_goes_on);  // buffer-above: a cursor sees what came after it
  QUORATE_PLANTED(lease_outlived);  // schema-steps: a description is used beyond its lease
  QUORATE_PLANTED(lease_given_back_early);   // schema-steps: while transactions use the version
  QUORATE_PLANTED(change_waits_for_nobody);  // schema-steps: a step does not wait for old leases
  QUORATE_PLANTED(
      index_without_write_only);            // schema-steps: an index is filled before it is written
  QUORATE_PLANTED(backfill_too_early);      // schema-steps: nor are writers waited for before it is
  QUORATE_PLANTED(commit_after_lost_lock);  // a session commits though its advisory lock is gone
  QUORATE_PLANTED(use_offline_tables);      // ddl-in-blocks: what a change has taken is used
  QUORATE_PLANTED(past_by_present);         // schema-steps: the past is read by today's catalog
  QUORATE_PLANTED(stale_plans);         // schema-steps: a plan outlives the catalog it was made for
  QUORATE_PLANTED(use_failed_block);    // sequences: numbers are used whose taking has failed
  QUORATE_PLANTED(settings_from_copy);  // ALTER SYSTEM changes the node's copy of the row
  QUORATE_PLANTED(unknown_as_failed);   // commit-once: an unknown outcome is told as a failure
  QUORATE_PLANTED(autocommit_unchecked);  // a statement alone is answered whatever its commit says
  QUORATE_PLANTED(rows_sent_twice);       // a statement that runs again sends its rows again
  QUORATE_PLANTED(failed_block_commits);  // a failed block says COMMIT
  QUORATE_PLANTED(attach_unchecked);      // ATTACH PARTITION does not check the rows
  QUORATE_PLANTED(resume_skips_rows);     // a resumed backfill starts past its last row
  QUORATE_PLANTED(ignore_job_claim);      // job-claim: a job's former owner can still commit
  QUORATE_PLANTED(undo_keeps_index);      // jobs-end: a cancelled build leaves its index unfinished
  QUORATE_PLANTED(deferred_unique_unchecked);  // COMMIT does not check a deferred UNIQUE
  QUORATE_PLANTED(gin_entry_missing);          // an update leaves out a new GIN entry
  QUORATE_PLANTED(gin_range_unsorted);  // the rows of a range of terms stay in the order of terms
  QUORATE_PLANTED(anti_join_ignores_null);    // NOT IN is planned as NOT EXISTS
  QUORATE_PLANTED(program_past_own_writes);   // a leaseholder aggregates overwritten rows
  QUORATE_PLANTED(handler_keeps_writes);      // a caught exception keeps its block's writes
  QUORATE_PLANTED(storage_id_reused);         // own-storage: a rewrite takes an id that is in use
  QUORATE_PLANTED(scan_before_wait);          // scan-after-wait: a block keeps its old snapshot
  QUORATE_PLANTED(locked_table_not_taken);    // ddl-in-blocks: DROP and LOCK leave writers in
  QUORATE_PLANTED(reached_table_unlisted);    // ddl-in-blocks: a cascade writes a taken table
  QUORATE_PLANTED(used_version_given_back);   // version-kept: an error gives back a used version
  QUORATE_PLANTED(row_locks_forgotten);       // version-kept: only writes rest on a used version
  QUORATE_PLANTED(snapshot_past_lease);       // read-within-lease: a snapshot moves past a rewrite
  QUORATE_PLANTED(expired_version_renewed);   // lease-fence: an old version outlives its expiry
  QUORATE_PLANTED(doubt_gives_version_back);  // version-kept: so does a commit of unknown outcome
  QUORATE_PLANTED(commit_below_catalog);      // commit-above-catalog: rows older than their table
  QUORATE_PLANTED(changed_row_untested);      // changed-row: a sub-query is not tested again
  QUORATE_PLANTED(policy_not_rechecked);      // row-security: a changed row escapes its policy
  QUORATE_PLANTED(plans_of_any_role);         // row-security: roles share their plans
  QUORATE_PLANTED(member_users_stay);         // extension-users: DROP EXTENSION leaves columns
  QUORATE_PLANTED(straight_entry_left);       // straight-path: an update leaves the old index entry
  QUORATE_PLANTED(prepared_write_twice);      // straight-path: a write in place runs again
  QUORATE_PLANTED(straight_parent_unread);    // straight-path: an insert looks for no parent
  QUORATE_PLANTED(guess_unverified);          // guess-verified: the commit does not name the guess
  QUORATE_PLANTED(proposed_row_missed);  // follows-in-log: a read that follows takes the stored row
  QUORATE_PLANTED(proposed_row_told);    // follows-in-log: a proposed row does not count as a guess
  QUORATE_PLANTED(xmin_repeated);        // row-version: all transactions write the same xmin
  QUORATE_PLANTED(moved_row_skipped);    // changed-row: a row whose key changed is skipped
  QUORATE_PLANTED(older_locks_released);  // savepoint-locks: a rollback releases earlier locks too
  QUORATE_PLANTED(exclusion_unproved);    // exclusion: only the lock keeps two bookings apart
  QUORATE_PLANTED(taken_key_unchecked);   // taken-key: DO NOTHING does not remember the row it met
  QUORATE_PLANTED(changed_key_passed);  // key-share: a row whose key has changed is given as it was
  QUORATE_PLANTED(lost_lock_trusted);   // locked-head: a row whose lock was lost is not looked up
  QUORATE_PLANTED(lock_gap_unchecked);  // locks-save-work: a lock counts that was lost for a while
  QUORATE_PLANTED(row_waits_unseen);    // an advisory waiter misses cycles through row locks
  QUORATE_PLANTED(answer_before_known);  // known-before-answer: DDL waits for no other node
  QUORATE_PLANTED(drop_unlisted);        // whole-change-list: a dropped object is not listed
  QUORATE_PLANTED(new_lease_unasked);  // claim-or-lease: a claim goes by the leases of a while ago
  QUORATE_PLANTED(new_partition_unseen);  // partitions-read: a snapshot moves past an ATTACH
  QUORATE_PLANTED(
      old_partitions_trusted);           // partitions-read: an ATTACH below the snapshot is missed
  QUORATE_PLANTED(plan_dated_at_start);  // partitions-read: a plan that has waited counts as new
  QUORATE_PLANTED(released_table_unseen);  // released-reads: ROLLBACK TO forgets what was read
  QUORATE_PLANTED(closed_table_used);      // answer-stands: statements ignore the claims
  QUORATE_PLANTED(stale_answer);       // answer-stands: a node clears a claim that it has not read
  QUORATE_PLANTED(stale_plan_locked);  // lock-before-use: a plan is not made again after its wait
  QUORATE_PLANTED(locks_released_in_doubt);  // doubt-holds: an unknown outcome releases the locks
  QUORATE_PLANTED(ended_lease_renewed);      // lease-fence: a lease goes on that others have ended
  QUORATE_PLANTED(newer_storage_read);       // scan-after-grant: an old snapshot reads new storage
  QUORATE_PLANTED(changes_overlap);       // side-by-side: blocks change one object without a lock
  QUORATE_PLANTED(table_waits_unseen);    // a table waiter misses cycles through row locks
  QUORATE_PLANTED(temporary_plans_kept);  // plans outlive a change of their temporary tables
  // large statements
  QUORATE_PLANTED(equal_ranks_trusted);  // a sort tells strings apart by their first bytes alone
  QUORATE_PLANTED(top_rows_by_rank);     // top-N drops a row that ties in its first key
  QUORATE_PLANTED(top_scan_drops_ties);  // a scan below top-N drops rows that tie
  QUORATE_PLANTED(batch_numbers_stale);  // a hash table goes by the lookups of an earlier batch
  QUORATE_PLANTED(batch_groups_stale);   // rows join the groups of an earlier batch
  QUORATE_PLANTED(large_piece_skipped);  // an index build goes on behind a failed piece
  QUORATE_PLANTED(batch_locks_past_snapshot);  // a batch of locks takes newer rows unseen
  QUORATE_PLANTED(stream_passes_buffer);  // buffer-above: streamed writes overtake buffered ones
  QUORATE_PLANTED(
      upsert_of_proposed_row);  // whole-row: an upsert takes the proposed row for the old one
  // the change read
  QUORATE_PLANTED(changes_of_short_list);    // changes-complete: the list of keys is always used
  QUORATE_PLANTED(bucket_misses_deletion);   // changes-complete: a tombstone leaves a bucket old
  QUORATE_PLANTED(changes_end_at_border);    // changes-complete: what was split off counts as read
  QUORATE_PLANTED(changes_below_threshold);  // gc-limit: a change read does not check its start
  // follower reads
  QUORATE_PLANTED(close_unnoted);       // closed-is-final: a commit lands below a closed time
  QUORATE_PLANTED(close_past_intents);  // closed-is-final: closing waits for no intent or run
  QUORATE_PLANTED(follower_unapplied);  // follower-applied: a follower serves ahead of its log
  // pgwire
  QUORATE_PLANTED(copy_fail_ends);  // a COPY that its client breaks off counts as whole
  // notifications
  QUORATE_PLANTED(notify_skips_late_commit);  // a listener passes over a commit still under way
  // replication slots
  QUORATE_PLANTED(slot_not_closed);          // slot-position: a commit may land below a new slot
  QUORATE_PLANTED(rewrite_sent);             // the copied rows of a rewrite are sent as inserts
  QUORATE_PLANTED(updates_unordered);        // updates of unique columns are sent in key order
  QUORATE_PLANTED(keepalive_ahead);          // slot-position: a keepalive passes unsent commits
  QUORATE_PLANTED(slot_follows_sender);      // slot-position: what is sent counts as confirmed
  QUORATE_PLANTED(slot_shared);              // one-consumer: a slot in use is taken
  QUORATE_PLANTED(feed_misses_new_storage);  // a window reads the tables of its start
  // taking backups
  QUORATE_PLANTED(sequences_at_image_time);  // sequence-ahead: sequences are saved like other rows
  QUORATE_PLANTED(manifest_before_objects);  // manifest-last: an upload that failed counts as done
  QUORATE_PLANTED(orphans_listed_late);      // delete-after-win: the list follows the job's end
  // continuous backups
  QUORATE_PLANTED(log_sequences_behind);     // sequence-ahead: a log has sequences as they were
  QUORATE_PLANTED(protection_ahead_of_log);  // gc-limit: a job protects the present
  QUORATE_PLANTED(running_layer_removed);    // delete-after-win: an unfinished layer is an orphan
  QUORATE_PLANTED(point_before_manifest);    // manifest-last: a decided manifest counts as written
  // reading backups
  // merge-keeps-all: a merged log has only the newest version of each key
  QUORATE_PLANTED(merge_drops_versions);
  QUORATE_PLANTED(block_unchecked);         // object-checked: a block is used without its checksum
  QUORATE_PLANTED(attached_moment_drifts);  // an attached backup is read at its newest moment
  // restoring
  QUORATE_PLANTED(oid_floor_ignored);   // oid-floor: ids from before a restore go to new objects
  QUORATE_PLANTED(default_keeps_oids);  // renumbered: a restored default names the old objects
  // cluster versions
  QUORATE_PLANTED(finalize_without_promise);  // version-promise: a version opens unpromised
  QUORATE_PLANTED(join_unfenced);  // version-join: an old binary joins while a version is prepared
  QUORATE_PLANTED(gate_below_raft);  // version-in-entry: an applier asks the gate
  QUORATE_PLANTED(ungated_field);    // a new field is sent before its version is active
  // subscriptions
  QUORATE_PLANTED(applier_unfenced);         // applied-once: a replaced worker commits
  QUORATE_PLANTED(position_stored_apart);    // applied-once: it commits after its rows
  QUORATE_PLANTED(confirmed_before_commit);  // applied-once: the slot advances first
  QUORATE_PLANTED(copy_applied_again);       // applied-once: the stream repeats a table's copy
  // session reactors
  QUORATE_PLANTED(touch_from_outside);    // a session reactor calls the store without its lock
  QUORATE_PLANTED(lock_across_wait);      // the store lock is kept across a wait
  QUORATE_PLANTED(lose_hop_at_shutdown);  // a message between reactors is dropped at shutdown
};

#undef QUORATE_PLANTED

}  // namespace quorate
