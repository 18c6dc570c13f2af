package import ReeveModel
import ReeveOutput

extension MachinePool {
  /// The shell script that makes a new Linux machine a node of this pool.
  ///
  /// The invitation reaches the agent in a variable, because all users of a machine can read command lines.
  package func userData(invitation: String, storage: MachineStorage? = nil) -> String {
    let defaults = (storage?.variables ?? [:]).sorted { $0.key < $1.key }
      .map { "[ -n \"${\($0.key):-}\" ] || export \($0.key)=\($0.value.shellWord)" }
    let exports = defaults + ["export REEVE_JOIN=\(invitation.shellWord)"]
    let options = (storage.map { ["--storage", $0.url] } ?? []) + agentOptions
    return """
      #!/bin/sh
      # Starts the Reeve agent of a machine of the pool \(name). Arguments are passed on to the agent.
      set -eu
      data=${REEVE_DATA:-/var/lib/reeve-agent}
      name=${REEVE_NODE_NAME:-$(uname -n | cut -d . -f 1)}
      \(machineOptions.joined(separator: "\n"))
      mkdir -p "$data"
      \(packageURL.isEmpty ? "reeve=reeve" : downloadScript)
      \(exports.joined(separator: "\n"))
      exec "$reeve" agent --name "$name" --data "$data" \(options.map(\.shellWord).joined(separator: " ")) "$@"

      """
  }

  /// Downloads, checks and unpacks the package, and sets `$reeve` to its program.
  ///
  /// It tries several times, because the network of a new machine may not be ready.
  private var downloadScript: String {
    """
    url=\(packageURL.shellWord)
    download() {
      if command -v curl >/dev/null; then
        curl -fsSL --connect-timeout 20 --speed-limit 1 --speed-time 20 -o "$1" -- "$url"
      else wget -q -T 20 -O "$1" -- "$url"; fi
    }
    for pause in 1 2 4 8 16 none; do
      if download "$data/package.tar.gz"; then break; fi
      if [ $pause = none ]; then echo "reeve: can't download the package with curl or wget" >&2; exit 1; fi
      sleep $pause
    done
    sum=$(sha256sum <"$data/package.tar.gz" | cut -d ' ' -f 1)
    if [ "$sum" != \(packageSHA256.lowercased().shellWord) ]; then
      echo "reeve: the package has the SHA-256 $sum, which isn't that of the pool" >&2
      exit 1
    fi
    mkdir -p "$data/package"
    tar -xzf "$data/package.tar.gz" -C "$data/package" --strip-components 1
    rm "$data/package.tar.gz"
    reeve=$data/package/bin/reeve
    """
  }

  /// Commands that add the options which only the machine knows.
  private var machineOptions: [String] {
    var commands: [String] = []
    if let lifetime {
      let end = "$(($(date +%s) + \(lifetime.microseconds / 1_000_000)))"
      commands.append(#"set -- --ends-at "${REEVE_ENDS_AT:-\#(end)}" "$@""#)
    }
    if let gpus = unnamedGPUs {
      // Tasks find their GPUs by IDs. A batch system gives a job only some GPUs of the machine.
      let ids = "${CUDA_VISIBLE_DEVICES:-${ROCR_VISIBLE_DEVICES:-0-\(gpus.count - 1)}}"
      commands.append(#"gpus=$(echo "\#(ids)" | cut -d , -f 1-\#(gpus.count))"#)
      commands.append(#"set -- --resource "gpu=[$gpus]" "$@""#)
    }
    return commands
  }

  private var unnamedGPUs: CustomResourceAmount? {
    units.first { $0.name == CustomResourceAmount.gpuName && $0.ids.isEmpty && $0.count > 0 }
  }

  /// The node offers exactly the resources for which its machine was ordered.
  private var agentOptions: [String] {
    var words = ["--cpus", Amounts.cpus(resources.cpuMillis), "--memory", "\(resources.memory)B"]
    if resources.disk > 0 { words += ["--disk", "\(resources.disk)B"] }
    for unit in units where unit != unnamedGPUs { words += ["--resource", unit.text] }
    // An agent must not claim drivers that it hasn't found, or time that it doesn't have.
    let detected = [ContainerSpec.driverAttribute, ContainerSpec.imagesAttribute, NodeLifetime.attribute]
    for attribute in nodeAttributes where !detected.contains(attribute.name) {
      words += ["--attribute", "\(attribute.name)=\(attribute.value)"]
    }
    // Kubernetes, Slurm and the clouds all allow at least 30 seconds after SIGTERM by default.
    words += ["--interruptions", provider == "aws" ? "aws" : "auto", "--shutdown-grace", "25s"]
    return words + agentArguments
  }
}
