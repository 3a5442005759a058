#!/bin/bash
# `quorate learn`: every lesson passes its own checks, and leaves the demo healed however it ends.
#   demo_lessons.sh [SEED]   with a seed, the lessons that add nodes go first, and then all in a random order
set -u
source "$(dirname "$0")/../fixture/demo.bash"
learn=("$quorate" learn --port "$(sql_port 1)")
healed() { [[ ! $(demo status) =~ down|paused|starting|link ]] || fail "$1 left faults: $(demo status)"; }

shows 'no demo runs.*start one' "${learn[@]}"
shows 'not in range' "${learn[@]}" 19
shows '10  Replaying' "${learn[@]}" --list

demo_start
shows '^18$' sql 1 "SELECT json_array_length(\$json\$$(demo lessons)\$json\$)"
shows '"ok":true.*were run first' demo lesson 1 3
shows 'the step must be' demo lesson 2 9

# Leaving at a prompt, and a signal in the middle of a step.
shows 'node 3 is killed' "${learn[@]}" 3 <<<$'\nq'
healed "q"
"${learn[@]}" --yes 3 >"$cluster_dir/learn.log" 2>&1 &
node_pid[1]=$!
soon 'node 2  down' demo status
kill -INT "${node_pid[1]}"
wait "${node_pid[1]}"
expect $? 130 "the exit code after Ctrl-C"
unset 'node_pid[1]'
healed "Ctrl-C"

# The walk of getting-started.md and the page's tour fit between lessons.
walk=$(awk '/^```/ { inside = $0 == "```sql"; next } inside && !/quorate\.(kill|start|transfer_lease)/' "$root/docs/getting-started.md")
tour=$(sed -n '/^const CREATE_ACCOUNTS/,/`;$/p' "$root/page/live/tour.js" | sed 's/^const [A-Z_]* = `//; s/`;$//')
for n in 1 2 3; do soon '^2$' sql $n 'SELECT count(*) FROM lesson_accounts'; done
shows 'CREATE TABLE.*INSERT 0 100.*CREATE TABLE.*quorum of.*ALTER TABLE$' \
  psql -X -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres <<<"$tour$walk"

order=$(echo {1..18})
[ $# = 0 ] || order="12 11 $(RANDOM=$1; for n in $order; do keyed+="$RANDOM $n"$'\n'; done; sort -n <<<"$keyed" | cut -d' ' -f2)"
for number in $order; do
  shows "Lesson $number passed" "${learn[@]}" --yes "$number"
  healed "lesson $number"
  echo "lesson $number: ok after $SECONDS s"
done

# The walk's table has outlived lesson 17, and outlives a rebuild that fails.
shows 'backups are at file' demo rebuild prod
shows 'the old cluster is back.*no backup' demo rebuild file://nothing
healed "a failed rebuild"
soon '^t$' sql 2 'SELECT count(*) > 0 FROM accounts'
demo_stop
echo "demo lessons: passed"
