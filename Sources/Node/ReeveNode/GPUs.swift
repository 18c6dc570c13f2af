import Glibc

/// The GPUs of a machine, as their runtime numbers them.
package struct GPUs: Equatable, Sendable {
  /// The software through which programs use the GPUs.
  package enum Platform: Sendable {
    /// NVIDIA.
    case cuda
    /// AMD.
    case rocm

    /// The variable that selects GPUs. The agent may have been started with only some of them.
    package var selection: String { self == .cuda ? "CUDA_VISIBLE_DEVICES" : "ROCR_VISIBLE_DEVICES" }
  }

  package var platform: Platform
  /// The IDs for the variables of the platform.
  package var ids: [String]

  package init(_ platform: Platform, ids: [String] = []) {
    self.platform = platform
    self.ids = ids
  }

  /// The GPUs of this machine. `nil`: there are none.
  package static let local = discover(root: "") { name in getenv(name).map { String(cString: $0) } }

  /// The GPUs to which this process is restricted. `nil`: it may use all.
  package static func selectedIDs(of platform: Platform) -> [String]? {
    getenv(platform.selection).map { parseDeviceList(String(cString: $0)) }
  }

  /// Finds the GPUs of a machine.
  ///
  /// If there are some of NVIDIA, those of AMD don't count. They are usually part of the processor.
  /// - Parameters:
  ///   - root: the directory that contains `proc`, `dev` and `sys`.
  ///   - environment: returns the value of a variable of this process.
  /// - Returns: `nil` if there are none.
  package static func discover(root: String, environment: (String) -> String?) -> GPUs? {
    let nvidia = GPUDevice.nvidia(root: root).count
    let (platform, count) = nvidia > 0 ? (Platform.cuda, nvidia) : (.rocm, GPUDevice.amd(root: root).count)
    guard count > 0 else { return nil }
    let selected = environment(platform.selection).map(parseDeviceList)
    return GPUs(platform, ids: selected ?? (0..<count).map(String.init))
  }

  /// Like the runtimes, stops at the first entry that can't be a GPU, such as `-1`.
  private static func parseDeviceList(_ list: String) -> [String] {
    let entries = list.split(separator: ",", omittingEmptySubsequences: false)
    let ids = entries.map { entry in String(entry.filter { !$0.isWhitespace }) }
    return Array(ids.prefix { UInt($0) != nil || $0.hasPrefix("GPU-") || $0.hasPrefix("MIG-") })
  }

  /// The variables that show a task only these GPUs. Without IDs, it sees none.
  ///
  /// Under a `GPUFilter`, the runtimes number only the task's GPUs. UUIDs would work too, but many programs
  /// expect numbers.
  package func variables(showing ids: [String], isFiltered: Bool = false) -> [String] {
    let positions = ids.indices.map(String.init).joined(separator: ",")
    let list = isFiltered ? positions : ids.joined(separator: ",")
    switch platform {
    case .cuda:
      // Many scripts treat an empty value like an unset one.
      if ids.isEmpty { return ["CUDA_VISIBLE_DEVICES=-1"] }
      // By default, CUDA puts the fastest GPU first, unlike `nvidia-smi`.
      return ["CUDA_DEVICE_ORDER=PCI_BUS_ID", "CUDA_VISIBLE_DEVICES=\(list)"]
    case .rocm:
      // HIP ignores an empty value. It numbers the GPUs that the layer below shows it, beginning with 0.
      let visible = ids.isEmpty ? "-1" : positions
      return ["ROCR_VISIBLE_DEVICES=\(list)", "HIP_VISIBLE_DEVICES=\(visible)"]
    }
  }
}
