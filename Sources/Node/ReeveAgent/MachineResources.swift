package import ReeveModel
import ReeveNode

/// The resources of this machine. An agent offers them by default.
package func discoverMachine(data: String) throws -> Resources {
  let machine = try Machine.discover(directory: data)
  return Resources(
    cpuMillis: Int64(machine.cpuMillis),
    memory: Int64(clamping: machine.memoryBytes),
    disk: Int64(clamping: machine.diskBytes)
  )
}

/// The default for the processes of one user on a node: a quarter of those that the kernel allows.
///
/// If several nodes share the machine, a user gets at most half on all of them together.
package func defaultUserProcesses(nodes: Int = 1) -> Int {
  // Ordinary programs with many threads fail with fewer.
  let least = 1_024
  return max(least, Machine.processesMax() / max(4, 2 * nodes))
}

/// The bytes that are free now on the disk of a data directory.
package func freeDisk(data: String) throws -> Int64 {
  Int64(clamping: try NodeDirectory(data).room().available)
}

/// The GPUs of this machine as a custom resource, which an agent offers by default. `nil`: there are none.
package func discoverGPUs() -> CustomResourceAmount? {
  guard let gpus = GPUs.local, !gpus.ids.isEmpty else { return nil }
  return CustomResourceAmount("gpu", ids: gpus.ids)
}

/// Gives IDs to a number of GPUs: the first that the agent may use, or else the numbers from 0 on.
package func numberGPUs(count: Int) throws(Refusal) -> CustomResourceAmount {
  let platform = GPUs.local?.platform ?? .cuda
  let ids = GPUs.selectedIDs(of: platform) ?? (0..<count).map(String.init)
  guard ids.count >= count else {
    throw Refusal(
      .invalid,
      field: "--resource",
      "gpu=\(count) is more than the \(ids.count) in \(platform.selection)",
      hint: "offer fewer GPUs, or unset the variable"
    )
  }
  return CustomResourceAmount(CustomResourceAmount.gpuName, ids: Array(ids.prefix(count)))
}

/// The maximum resources that an agent may offer.
///
/// Disk space counts as a whole, even if some is used. CPUs count 32 times, because several tasks may share
/// one. The node's directory may be on a smaller file system, which the health checks monitor.
package func machineLimits(data: String) throws -> Resources {
  let machine = try discoverMachine(data: data)
  let disk = max(machine.disk, Int64(clamping: try Machine.capacityBytes(of: "/")))
  return Resources(
    cpuMillis: machine.cpuMillis * 32,
    memory: machine.memory,
    disk: disk
  )
}

extension [CustomResourceAmount] {
  var gpuIDs: [String] { self[CustomResourceAmount.gpuName]?.ids ?? [] }
}
