# Runs CI steps and keeps their logs, which scripts/check/ci-summary.mjs judges.
logs=.cache/ci-logs
mkdir -p "$logs"
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT
declare -A running=()
skips_fail=true
# The summary counts the tests and names the skips from the full log.
export TEST_VERBOSE=1

# Ends the calling step as skipped, with a reason.
skip() {
  echo "SKIPPED: the whole step # $1"
  echo '0 passed, 0 failed, 1 skipped'
  exit 0
}

step_names() { sed -nE 's/^([a-z0-9_]+)\(\) .*/\1/p' .ci/steps.sh; }

check_name() {
  grep -qxF -- "$1" <(step_names) || { echo "unknown step '$1'; see .ci/run list" >&2; exit 2; }
}

# Runs a step, which stops at its first failing command.
step() {
  local started=$SECONDS code
  check_name "$1"
  printf '\n== %s (at %s s)\n' "$1" "$SECONDS"
  echo "$1" >>"$results/started"
  # After `times`, the second line is the CPU time of the step's processes.
  (trap 'times >"$results/'"$1"'.cpu"' EXIT; set -e; "$1") 2>&1 | tee "$logs/$1.log"
  code=${PIPESTATUS[0]}
  echo "$code $((SECONDS - started))" >"$results/$1.ended"
  printf '== %s took %s s\n' "$1" "$((SECONDS - started))"
}

# Runs steps one after another.
in_turn() {
  local name
  for name in "$@"; do step "$name"; done
}

# Starts steps that run one after another. `summary`, or `await_step` with the first name, prints their output.
concurrent_steps() {
  local name
  for name in "$@"; do check_name "$name"; done
  in_turn "$@" >"$results/$1.output" &
  running[$1]=$!
}

# Starts one such step at the lowest priority.
background_step() {
  check_name "$1"
  (renice -n 19 -p "$BASHPID" >/dev/null; step "$1") >"$results/$1.output" &
  running[$1]=$!
}

await_step() {
  wait "${running[$1]}"
  unset "running[$1]"
  cat "$results/$1.output"
}

# Runs steps at the same time, and waits for all of them.
together() {
  local name
  for name in "$@"; do concurrent_steps "$name"; done
  for name in "$@"; do await_step "$name"; done
}

# Ends the run if the build failed. Otherwise tells the later steps that they need not build again.
require_build() {
  [ "$(cut -d ' ' -f 1 "$results/build.ended")" = 0 ] || summary
  export QUORATE_BUILT=$(pwd -P)
}

# Waits for all steps, reports, and exits.
summary() {
  local name
  for name in "${!running[@]}"; do await_step "$name"; done
  printf '\n== done in %s s\n' "$SECONDS"
  node scripts/check/ci-summary.mjs "$results" "$logs" "$skips_fail"
  exit
}

# For runs that need no registry: Node.js would parse the extra CAs in each of their many processes.
offline() { env -u NODE_EXTRA_CA_CERTS "$@"; }

# Runs the rest of the calling step on the Node.js of the release archive.
use_archive_runtime() {
  [ -x .cache/archive/lib/node ] || { echo 'run the step release_files first' >&2; exit 1; }
  export PATH=$PWD/.cache/archive/lib:$PATH
  echo "Node.js $(node --version)"
  node dist/commands/compile.js
}

simulate() { offline node scripts/test/simulate.mjs "$@"; }
