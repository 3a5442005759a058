#!/bin/bash
# Every planted bug of planted.txt against the workload that must show it: a line each as soon as it is known, the
# whole table in the end. The seed in the last column is tried first. If it no longer shows the bug, the row's seeds are
# searched, and the first that shows it is written into planted.txt. It needs a build of the preset `planted`:
#   ./dev build --preset planted quorate
#   tests/long/planted.sh --jobs 2
# What is known stands in the results file: a run that was stopped goes on where it stopped. Ends with 1 where a plant
# was not shown. A seed that fails without the plant too does not show it: that is a fault of the product.
set -u
usage() {
  echo "usage: planted.sh [--jobs N] [--results FILE] [--list FILE] [PLANT...]"
  exit "$1"
}
jobs=2 results=build/planted/planted.results list=tests/long/planted.txt
while [ $# -gt 0 ]; do
  case $1 in
    --jobs) jobs=$2; shift 2 ;;
    --results) results=$2; shift 2 ;;
    --list) list=$2; shift 2 ;;
    --help | -h) usage 0 ;;
    -*) usage 2 ;;
    *) break ;;
  esac
done
cd "$(dirname "$0")/../.." || exit 2
quorate=${QUORATE_BUILD_DIR:-build/planted}/quorate
[ -x "$quorate" ] || { echo "$quorate is not built"; exit 2; }
"$quorate" sim --list-bugs | grep -q . || { echo "$quorate has no planted bugs: the preset is planted"; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
trap 'kill $(jobs -p) 2>/dev/null; exit 130' INT TERM

# rule, plant, workload, seeds and the recorded seed, a tab between them; those that were asked for.
plants() {
  grep -v '^#' "$list" | sed -E 's/ *\| */\t/g' | while IFS=$'\t' read -r rule plant workload seeds recorded; do
    [ $# -gt 0 ] && [[ " $* " != *" $plant "* ]] && continue
    printf '%s\t%s\t%s\t%s\t%s\n' "$rule" "$plant" "$workload" "$seeds" "$recorded"
  done
}

# What the campaign says of its one violation, in a few words: keys are left out.
seen_as() {
  local kind
  kind=$(sed -nE 's/^  violation: (.*)/\1/p' "$1" | head -1 | sed -E 's/\\x[0-9a-f]{2}[^ ]*/…/g')
  [ -n "$kind" ] || kind=$(sed -nE 's/^([^ ]+\.(cc|h)):[0-9]+: check failed: .*/an assertion fails (\1)/p' "$1" | head -1)
  [ -n "$kind" ] || kind=$(sed -nE 's/^  1 × (.*): · .*/it \1/p' "$1" | head -1)
  [ ${#kind} -le 110 ] || kind="${kind:0:107}..."
  echo "${kind//|/ }"
}

# campaign PLANT WORKLOAD SEEDS ends with 1 at the first seed that shows the bug.
campaign() {
  # shellcheck disable=SC2086  # options may come with the workload
  "$quorate" sim --seeds "$3" --scenario $2 --inject-bug "$1" --first --no-timeline --jobs 1 >"$dir/$1" 2>&1
}

# A line of the results: plant, workload, seed (- for none), runs, seen as.
try() {
  local plant=$1 workload=$2 seeds=$3 recorded=$4 out=$dir/$1 seed runs kind
  { [ "$recorded" = - ] || campaign "$plant" "$workload" "$recorded..$recorded"; } &&
    campaign "$plant" "$workload" "$seeds"
  case $? in
    0) seed=- kind="not shown" ;;
    1)
      seed=$(sed -nE 's/^  1 × .*: · [^ ]+ ([0-9]+).*/\1/p' "$out" | head -1)
      kind=$(seen_as "$out")
      ;;
    *) echo "$plant: the campaign does not run:"; tail -3 "$out"; return ;;
  esac
  runs=$(sed -nE 's/^([0-9]+) runs, .*/\1/p' "$out" | tail -1)
  [ -n "$seed" ] && [ -n "$runs" ] || { echo "$plant: the campaign's end is missing:"; tail -3 "$out"; return; }
  # shellcheck disable=SC2086
  if [ "$seed" != - ] && ! "$quorate" sim --seed "$seed" --scenario $workload --no-timeline >"$out" 2>&1; then
    echo "$plant: --seed $seed --scenario $workload FAILS WITHOUT THE PLANT: $(seen_as "$out")"
    return
  fi
  printf '%s\t%s\t%s\t%s\t%s\n' "$plant" "$workload" "$seed" "$runs" "$kind" >>"$results"
  rm -f "$out"
}

result_of() { awk -F'\t' -v plant="$1" '$1 == plant { line = $0 } END { print line }' "$results"; }
line_of() {  # rule, plant
  local workload seed runs kind
  IFS=$'\t' read -r _ workload seed runs kind <<<"$(result_of "$2")"
  [ -n "$workload" ] || { echo "| $1 | \`$2\` | not run | |"; return; }
  [ "$seed" = - ] && seed="none of $runs"
  echo "| $1 | \`$2\` | $workload $seed | $kind |"
}

mkdir -p "$(dirname "$results")" && touch "$results" || exit 2
mapfile -t all < <(plants "$@")
[ ${#all[@]} -gt 0 ] || { echo "no such plant in $list"; exit 2; }
started=0
for line in "${all[@]}"; do
  IFS=$'\t' read -r rule plant workload seeds recorded <<<"$line"
  [[ $seeds == *..* ]] || seeds=1..$seeds
  started=$((started + 1))
  [ -n "$(result_of "$plant")" ] && continue
  while [ "$(jobs -rp | wc -l)" -ge "$jobs" ]; do wait -n; done
  echo "$(date +%H:%M:%S) $started of ${#all[@]}: $plant by $workload $seeds" >&2
  { try "$plant" "$workload" "$seeds" "$recorded"; line_of "$rule" "$plant" >&2; } &
done
wait

shown=0
echo "| rule broken | \`--inject-bug\` | seed | seen as |"
echo "|---|---|---|---|"
for line in "${all[@]}"; do
  IFS=$'\t' read -r rule plant _ _ recorded <<<"$line"
  line_of "$rule" "$plant"
  seed=$(result_of "$plant" | cut -f3)
  [[ $seed =~ ^[0-9]+$ ]] && shown=$((shown + 1))
  # The soak runs this script several times at once.
  [ -z "$seed" ] || [ "$seed" = "$recorded" ] ||
    flock "$(dirname "$list")" sed -i -E "s/^([^|]* \| $plant \| .*) \| [^|]*\$/\1 | $seed/" "$list"
done
echo
echo "$shown of ${#all[@]} planted bugs are shown."
[ "$shown" -eq ${#all[@]} ]
