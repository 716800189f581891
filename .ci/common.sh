# What .ci/run and .ci/release share. Each of their checks is a function, which gets an empty folder in $work.
set -euo pipefail
script=$(realpath "$0")
cd "$(dirname "$script")/.."
root=$PWD
exec </dev/null
unset PYTHONPATH PYTHONHASHSEED PYTHONDONTWRITEBYTECODE
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Runs a command with only PATH and HOME set. Other variables, such as LANG, must not affect the result.
bare() { env -i PATH="$PATH" HOME="$HOME" "$@"; }

# Installs those of the named Debian packages that are missing.
install_debian_packages() {
  local package missing=() as_root=()
  for package in "$@"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  "${as_root[@]}" apt-get update -qq
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}

# Creates an environment in $2 for the Python $1, and installs only the requirement $3 in it.
install() {
  "$1" -m venv "$2"
  "$2/bin/python" -m pip --disable-pip-version-check install -qq --no-compile -c "$root/constraints.txt" "$3"
}

# Builds the wheel in $work, and prints its path.
build_wheel() {
  "$root/.venv/bin/python" -m build --wheel --outdir "$work/dist" "$root" >&2
  echo "$work"/dist/swarmscope-*.whl
}

# Exits unless each argument is in the array `checks`.
require_known() {
  local check
  for check in "$@"; do
    [[ " ${checks[*]} " == *" $check "* ]] || { echo "there is no check $check; choose from: ${checks[*]}" >&2; exit 2; }
  done
}

# Runs each of the named checks, even after one has failed.
run_checks() {
  local check start
  for check in "$@"; do
    printf '\n== %s\n' "$check"
    start=$SECONDS
    work=$(mktemp -d "$scratch/XXXXXX")
    (set -e; "$check") & # in the background, because bash ignores `set -e` inside a condition
    if wait $!; then echo "$check" >>"$scratch/passed"; else echo "$check" >>"$scratch/failed"; fi
    printf '%s took %d s\n' "$check" $((SECONDS - start))
  done
}

# Lists the checks that failed, and fails if there are any.
report() {
  touch "$scratch/passed" "$scratch/failed"
  printf '\n'
  sed 's/^/failed: /' "$scratch/failed"
  printf 'checks: %d passed, %d failed, in %d s\n' "$(wc -l <"$scratch/passed")" "$(wc -l <"$scratch/failed")" "$SECONDS"
  [ ! -s "$scratch/failed" ]
}

# Prints the runs that must have the same digest and metrics everywhere, in the format that digests.py reads.
digest_runs() { "$root/.venv/bin/python" -m tests.support.digest_runs; }
