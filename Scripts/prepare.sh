# The other scripts source this file. It installs the Debian packages that Reeve needs beside Swift.

# need COMMAND-OR-FILE PACKAGE...: installs the packages if the command or file is missing.
reeve_missing=()
need() {
  command -v "$1" >/dev/null 2>&1 || [ -e "$1" ] || reeve_missing+=("${@:2}")
}

install_missing() {
  [ ${#reeve_missing[@]} -gt 0 ] || return 0
  local sudo=
  [ "$(id -u)" = 0 ] || sudo=sudo
  echo "installing: ${reeve_missing[*]}"
  $sudo apt-get update -qq
  (
    # The tests start their own etcd and Docker. This file keeps the packages from starting them as services.
    if [ ! -e /usr/sbin/policy-rc.d ]; then
      trap '$sudo rm -f /usr/sbin/policy-rc.d' EXIT
      printf '#!/bin/sh\nexit 101\n' | $sudo install /dev/stdin /usr/sbin/policy-rc.d
    fi
    DEBIAN_FRONTEND=noninteractive $sudo apt-get install -y -qq --no-install-recommends "${reeve_missing[@]}" >/dev/null
  )
}

prepare_build() {
  if ! command -v swift >/dev/null; then
    echo "Swift 6.3 or later is missing: see https://www.swift.org/install/linux" >&2
    exit 2
  fi
  need pkg-config pkg-config
  need /usr/include/zstd.h libzstd-dev
  need /usr/include/zlib.h zlib1g-dev
  need /usr/include/yaml.h libyaml-dev
  need /usr/include/expat.h libexpat1-dev
  need /usr/include/jansson.h libjansson-dev
  # Agents pack checkpoints with it.
  need zstd zstd
  install_missing
}

# build PRODUCT...: builds products of Reeve or of a dependency in release mode. All scripts use the same options, so they
# share their build results. Only products are built, because a full build would compile protoc from source.
build() {
  local product
  for product; do
    # A check that a plain build does not make: imports of targets that are not declared as dependencies.
    # With random hashing, SwiftPM passes the traits of swift-protobuf in any order, and then compiles it again.
    SWIFT_DETERMINISTIC_HASHING=1 swift build -c release --explicit-target-dependency-import-check error --product "$product"
  done
}

# Builds programs of Reeve, and shows only the progress. Does nothing if no source file has changed since the last time.
build_programs() { # PRODUCT...
  local product log=.build/build.log stamp
  mkdir -p .build
  for product; do
    stamp=.build/$product.built
    if [ -e ".build/release/$product" ] && [ -e "$stamp" ] \
      && [ -z "$(find Package.swift Sources -newer "$stamp" -print -quit)" ]; then continue; fi
    touch "$stamp.next"
    if ! build "$product" 2>&1 | tee "$log" | show_progress "building $product"; then
      grep -m 20 error: "$log" >&2 || tail -n 20 "$log" >&2
      echo "$product can't be built. All messages of the build are in $PWD/$log" >&2
      return 1
    fi
    mv "$stamp.next" "$stamp"
  done
}

# Reads the output of `swift build`. A terminal shows one line, and a log gets a line for every ten per cent.
show_progress() { # LABEL
  local line percent shown=0
  echo "$1"
  while IFS= read -r line; do
    [[ $line =~ ^\[([0-9]+)/([1-9][0-9]*)\] ]] || continue
    percent=$((100 * BASH_REMATCH[1] / BASH_REMATCH[2]))
    if [ -t 1 ] && ((percent > shown)); then
      printf '\r%s: %d %%' "$1" "$percent"
    elif ((percent >= shown + 10)); then
      echo "$1: $percent %"
    else
      continue
    fi
    shown=$percent
  done
  if [ -t 1 ]; then echo; fi
}
