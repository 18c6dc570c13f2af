# The other scripts source this file. It checks the machine, installs Debian packages, and builds Reeve.

# Agents need these programs next to `reeve`.
node_programs=(reeve-spawn reeve-driver reeve-step reeve-pmix reeve-relay)

default_suites=(style unit parsers simulator cluster chaos etcd api libraries browser manual bubblewrap pools scripts steps hostile workflows)
optional_suites=(docker podman apptainer charliecloud kubernetes slurm s3 aws arm go packages machine quality frameworks genomics network screens mpi fuzz sanitizers upgrade)

check_suite() { # NAME
  local name
  for name in "${default_suites[@]}" "${optional_suites[@]}"; do [ "$name" != "$1" ] || return 0; done
  echo "${0##*/}: unknown suite \"$1\". Use one of: ${default_suites[*]} ${optional_suites[*]}" >&2
  exit 2
}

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

# need_space GIB: checks that .build can grow to this size. Another GiB must stay free, or nodes get no tasks.
need_space() {
  local directory=. free used=0 needed
  if [ -d .build ]; then directory=.build/; fi
  read -r _ _ _ free _ < <(df -Pm "$directory" | tail -n 1)
  ((free < ($1 + 1) * 1024)) || return 0
  if [ -d .build ]; then read -r used _ < <(du -sm .build/ 2>/dev/null); fi
  needed=$((1024 + (used < $1 * 1024 ? $1 * 1024 - used : 0)))
  ((free >= needed)) || reeve_problems+=("$PWD has $free MiB of free disk space, but needs $needed MiB. Free some space.")
}

need_build_tools() {
  need_swift
  need git git
  need pkg-config pkg-config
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

# Line tables suffice for backtraces and profiles. Full debug information is several times as large as the code.
build_directory=$PWD/.build
build_options=(-debug-info-format none -Xswiftc -gline-tables-only -Xcc -gline-tables-only)

# Lets later builds skip optimisation and debug information. They get their own directory, and keep the release build valid.
# Release mode compiles each module in one piece, which takes less time than the single files of debug mode.
use_unoptimised_build() {
  build_directory=$PWD/.build/unoptimised
  build_options=(--scratch-path "$build_directory" -Xswiftc -Onone -Xcc -O0 -debug-info-format none)
}

# build PRODUCT...: builds products of Reeve or of a dependency in release mode. All scripts use the same options, so they
# share their build results. Only products are built, because a full build would compile protoc from source.
build() {
  local product checks
  # Huge pages, a faster allocator and the omitted self-check of LLVM save a sixth of the time. They don't change the results.
  local faster_compiler=("GLIBC_TUNABLES=${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}")
  faster_compiler+=("ADDITIONAL_SWIFT_DRIVER_FLAGS=-Xfrontend -disable-llvm-verify")
  [ ! -e "$mimalloc" ] || faster_compiler+=("LD_PRELOAD=$mimalloc" MIMALLOC_LARGE_OS_PAGES=1)
  for product; do
    # This check finds imports of targets that aren't declared as dependencies. It is slow, and scans all targets in each call.
    checks=()
    [ "$product" != reevePackageTests ] || checks=(--explicit-target-dependency-import-check error)
    # With random hashing, SwiftPM passes the traits of swift-protobuf in any order, and then compiles it again.
    env REEVE_PIN_DEPENDENCIES=1 SWIFT_DETERMINISTIC_HASHING=1 "${faster_compiler[@]}" \
      swift build -c release "${checks[@]}" "${build_options[@]}" --product "$product" || return
  done
}

# Prints a checksum of the names, sizes and times of the sources. Files that git ignores don't count, such as Python's caches.
# Fails outside of a repository, and if a deleted file is still in its index.
sources_checksum() {
  git ls-files -z --cached --others --exclude-standard Package.swift Scripts/prepare.sh Sources Examples 2>/dev/null |
    xargs -0 stat -c '%n %s %y' 2>/dev/null | cksum
}

# Builds products, and shows only the progress. Skips a program if no source file has changed since its last build.
build_programs() { # PRODUCT...
  local product log=$build_directory/build.log stamp checksum start=$SECONDS
  mkdir -p "$build_directory"
  checksum=$(set -o pipefail; sources_checksum) || checksum=
  for product; do
    stamp=$build_directory/$product.built
    if [[ -e $build_directory/release/$product && -e $stamp && -n $checksum && $(<"$stamp") = "$checksum" ]]; then continue; fi
    rm -f "$stamp"
    if ! build "$product" 2>&1 | tee "$log" | show_progress "building $product" "$start"; then
      grep -m 20 error: "$log" >&2 || tail -n 20 "$log" >&2
      echo "$product can't be built. All messages of the build are in $log" >&2
      return 1
    fi
    echo "$checksum" >"$stamp"
  done
}

# Prints the modules whose compilers run now. The output of `swift build` names a module only after its end.
current_modules() {
  grep -lsF -- "$build_directory/" /proc/[0-9]*/cmdline | xargs -r cat 2>/dev/null | tr '\0' '\n' |
    sed -nE '/^-module-name$/{n;p}; /^-o$/{n;s,.*/([^/]+)\.build/.*\.o$,\1,p}' | sort -u | head -n 2 | paste -sd ' ' || true
}

# Shows the elapsed time and the current modules until its input ends. A terminal has one line, and a log one per minute.
show_progress() { # LABEL START
  local interval=60 format='%s  %d:%02d  %s\n' next=$SECONDS elapsed
  if [ -t 1 ]; then interval=1 format='\r\033[K%s  %d:%02d  %s'; fi
  # A timeout of `read` has a status above 128.
  while read -r -t 1 _ || (($? > 128)); do
    ((SECONDS >= next)) || continue
    next=$((SECONDS + interval)) elapsed=$((SECONDS - $2))
    printf "$format" "$1" $((elapsed / 60)) $((elapsed % 60)) "$(current_modules)"
  done
  if [ -t 1 ]; then printf '\r\033[K'; fi
}
