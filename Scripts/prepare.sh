# The other scripts source this file. It checks the machine, installs Debian packages, and builds Reeve.

# Agents need these programs next to `reeve`.
node_programs=(reeve-spawn reeve-driver reeve-step reeve-pmix reeve-relay)

default_suites=(style unit parsers simulator cluster chaos etcd api libraries browser manual bubblewrap pools scripts steps hostile workflows released)
optional_suites=(docker podman apptainer charliecloud kubernetes slurm s3 aws arm go packages machine quality frameworks genomics network screens mpi fuzz sanitizers upgrade)
# These search through seeds, test the packages, or are benchmarks.
optimised_suites=(simulator packages machine quality)

reject() { # MESSAGE [HINT]
  printf '%s: %s\nhint: %s\n' "${0##*/}" "$1" "${2-see \`Scripts/${0##*/} --help\`}" >&2
  exit 2
}

check_suite() { # NAME
  local name
  for name in "${default_suites[@]}" "${optional_suites[@]}"; do [ "$name" != "$1" ] || return 0; done
  echo "${0##*/}: unknown suite \"$1\". Use one of: ${default_suites[*]} ${optional_suites[*]}" >&2
  exit 2
}

# The compilers are faster with this allocator.
mimalloc=/usr/lib/$HOSTTYPE-linux-gnu/libmimalloc.so.2

reeve_missing=() reeve_problems=()

# need COMMAND-OR-FILE PACKAGE...: marks the packages for `install_missing` if the command or file is missing.
need() {
  command -v "$1" >/dev/null 2>&1 || [ -e "$1" ] || reeve_missing+=("${@:2}")
}

need_swift() {
  local hint="Install Swift 6.3 or later: https://www.swift.org/install/linux"
  if ! command -v swift >/dev/null; then
    reeve_problems+=("swift isn't in your PATH. $hint")
  elif ! [[ $(swift --version 2>&1) =~ Swift\ version\ ([0-9]+)\.([0-9]+) ]]; then
    reeve_problems+=("\`swift --version\` fails. $hint")
  elif ((BASH_REMATCH[1] * 100 + BASH_REMATCH[2] < 603)); then
    reeve_problems+=("Swift ${BASH_REMATCH[1]}.${BASH_REMATCH[2]} is too old. $hint")
  fi
}

# need_space GIB: checks that the build can grow to this size. Another GiB must stay free, or nodes get no tasks.
need_space() {
  local build=${REEVE_BUILD_DIRECTORY:-.build} directory free used=0 needed
  directory=$(realpath -m -- "$build")
  while [ ! -d "$directory" ]; do directory=$(dirname "$directory"); done
  read -r _ _ _ free _ < <(df -Pm "$directory" | tail -n 1)
  ((free < ($1 + 1) * 1024)) || return 0
  if [ -d "$build" ]; then read -r used _ < <(du -sm "$build/" 2>/dev/null); fi
  needed=$((1024 + (used < $1 * 1024 ? $1 * 1024 - used : 0)))
  ((free >= needed)) || reeve_problems+=("$directory has $free MiB of free disk space, but needs $needed MiB. Free some space.")
}

need_build_tools() {
  need_swift
  need git git
  need python3 python3
  need pkg-config pkg-config
  need "$mimalloc" libmimalloc2.0
  need /usr/include/zstd.h libzstd-dev
  need /usr/include/zlib.h zlib1g-dev
  need /usr/include/yaml.h libyaml-dev
  need /usr/include/expat.h libexpat1-dev
  need /usr/include/sqlite3.h libsqlite3-dev
  need /usr/include/jansson.h libjansson-dev
  need /usr/include/mbedtls/ssl.h libmbedtls-dev
  [ -e /usr/include/pmix.h ] || need "/usr/lib/$(uname -m)-linux-gnu/pmix2/include/pmix.h" libpmix-dev
  # Agents pack checkpoints with it.
  need zstd zstd
  need /usr/share/zoneinfo/Europe/Berlin tzdata
}

need_libreeve() {
  need make make
  need cc gcc
  need /usr/include/grpc/grpc.h libgrpc-dev
  need /usr/include/openssl/evp.h libssl-dev
  need /usr/include/google/protobuf/descriptor.proto libprotobuf-dev
  need /usr/include/protobuf-c/protobuf-c.h libprotobuf-c-dev
  need protoc-c protobuf-c-compiler
}

need_linters() {
  # clang-tidy reads the headers of all libraries.
  need_build_tools
  need_libreeve
  need /usr/share/doc/python3-venv python3-venv
  need clang-format-19 clang-format-19
  need clang-tidy-19 clang-tidy-19
  need /usr/bin/eslint eslint
  need shellcheck shellcheck
  need shfmt shfmt
}

# Installs the marked packages. If the machine has a problem, lists all problems and exits with 2 before any change.
install_missing() {
  local sudo= problem
  [ "$(id -u)" = 0 ] || sudo=sudo
  if [ ${#reeve_missing[@]} -gt 0 ]; then
    mapfile -t reeve_missing < <(printf '%s\n' "${reeve_missing[@]}" | sort -u)
    if ! command -v apt-get >/dev/null; then
      reeve_problems+=("apt-get is missing. Install the equivalents of the Debian packages below, and try again.")
    elif [ -n "$sudo" ] && ! sudo -p "Password of %p, to install ${reeve_missing[*]}: " true 2>/dev/null; then
      reeve_problems+=("you can't use sudo. Ask root to install the packages below, and try again.")
    fi
  fi
  if [ ${#reeve_problems[@]} -gt 0 ]; then
    for problem in "${reeve_problems[@]}"; do echo "${0##*/}: $problem"; done
    [ ${#reeve_missing[@]} = 0 ] || echo "Packages to install: apt-get install ${reeve_missing[*]}"
    exit 2
  fi >&2
  [ ${#reeve_missing[@]} -gt 0 ] || return 0
  echo "installing: ${reeve_missing[*]}"
  $sudo apt-get update -qq
  (
    # The tests start their own etcd and Docker. This file keeps the packages from starting them as services.
    if [ ! -e /usr/sbin/policy-rc.d ]; then
      trap '$sudo rm -f /usr/sbin/policy-rc.d' EXIT
      printf '#!/bin/sh\nexit 101\n' | $sudo install /dev/stdin /usr/sbin/policy-rc.d
    fi
    $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${reeve_missing[@]}" >/dev/null
  )
}

prepare_build() {
  need_build_tools
  need_space 4
  install_missing
}

# build [--unoptimised] PRODUCT...: builds products of Reeve or of a dependency into .build/release or .build/unoptimised.
build() {
  python3 -B Scripts/runners/build.py "$@"
}

# Builds the programs for a benchmark, unless REEVE_PROGRAMS names finished ones. Installs the marked packages in both cases.
prepare_programs() {
  if [ -n "${REEVE_PROGRAMS-}" ]; then
    need python3 python3
    install_missing
  else
    prepare_build
    build reeve "${node_programs[@]}" reeve-lab
  fi
}
