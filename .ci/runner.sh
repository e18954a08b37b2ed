# Runs CI steps and counts their results.
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT
declare -A running=()

# Runs a step, which stops at its first failing command. A step that prints no counts counts as one check.
step() {
  [ "$(type -t "$1")" = function ] || { echo "unknown step '$1'; see .ci/steps.sh" >&2; exit 2; }
  printf '\n== %s (%s s)\n' "$1" "$SECONDS"
  (set -e; "$1") 2>&1 | tee "$results/$1.log"
  awk -v name="$1" -v code="${PIPESTATUS[0]}" '
    /^(#|ℹ) pass [0-9]+$/ { passed += $3 }
    /^(#|ℹ) (fail|cancelled) [0-9]+$/ { failed += $3 }
    /^[0-9]+ passed, [0-9]+ failed$/ { passed += $1; failed += $3 }
    END {
      if (code != 0 && failed == 0) failed = 1
      if (passed + failed == 0) passed = 1
      print name, passed + 0, failed + 0
    }' "$results/$1.log" >>"$results/counts"
  printf '== %s ended (%s s)\n' "$1" "$SECONDS"
}

# Starts a step whose output is printed by `await_step` or `summary`.
background_step() {
  step "$1" >"$results/$1.background" &
  running[$1]=$!
}

await_step() {
  wait "${running[$1]}"
  unset "running[$1]"
  cat "$results/$1.background"
}

# Runs steps at the same time, and waits for all of them.
together() {
  local name
  for name in "$@"; do background_step "$name"; done
  for name in "$@"; do await_step "$name"; done
}

summary() {
  local name
  for name in "${!running[@]}"; do await_step "$name"; done
  printf '\n== done (%s s)\n' "$SECONDS"
  awk '{ passed += $2; failed += $3 } $3 > 0 { print "failed step: " $1 }
    END { print passed " passed, " failed " failed"; exit failed > 0 }' "$results/counts"
}
