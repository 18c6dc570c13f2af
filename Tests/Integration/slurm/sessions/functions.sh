# Each session can call these functions.

print_variables() {
  local name
  for name in {A..Z} USER UID PWD HOSTNAME; do echo "$name=${!name}"; done
}

# Ends the session if the command never succeeds.
eventually() { # COMMAND...
  local deadline=$((SECONDS + 150)) pause=1
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { echo "waited in vain: $*"; squeue -t all; exit 1; }
    sleep "0.$((pause < 9 ? pause++ : 9))"
  done
}

# The accounting of Slurm lags behind its queue.
has_state() { # JOBS STATE
  [[ $(squeue -h -t all -j "$1" -o %T | sort -u) == "$2" && $(sacct -nXP -j "$1" -o State | sed 's/ .*//' | sort -u) == "$2" ]]
}

await() { # JOBS STATE
  eventually has_state "$@"
}

prints() { # TEXT COMMAND...
  [[ $("${@:2}") == "$1" ]]
}

submit() {
  sbatch --parsable "$@"
}

# Runs a job, and prints its output.
batch() {
  sbatch -Q -W -o batch.out "$@"
  local code=$?
  cat batch.out
  return $code
}

# Prints these keys of a record from `scontrol`, on one line.
keys() { # KEY...
  local record=" $(cat)" key found=()
  for key; do [[ $record =~ \ ($key=[^[:space:]]*) ]] && found+=("${BASH_REMATCH[1]}"); done
  echo "${found[*]}"
}
