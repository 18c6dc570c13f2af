/// The lowest limits of this process's cgroup and all groups above it. Supports cgroups v1 and v2.
struct ControlGroups {
  /// Thousandths of a CPU. `nil`: no limit.
  private(set) var cpuMillis: Int?
  private(set) var memoryBytes: UInt64?

  /// - Parameter root: the directory that contains `proc` and the paths in its `mountinfo`.
  init(root: String) {
    let mounts = Self.mounts(root)
    for (controllers, path) in Self.memberships(in: "\(root)/proc/self/cgroup") {
      for mount in mounts where mount.serves(controllers) {
        for group in mount.groups(from: path) { readLimits("\(root)\(group)", controllers) }
      }
    }
  }

  /// The directories of the groups that the first process of a task doesn't share with its supervisor.
  static func directories(ofTask pid: Int32) -> [String] {
    guard let parent = ProcessStatus(of: pid)?.parent else { return [] }
    let ownMemberships = memberships(in: "/proc/\(pid)/cgroup")
    let parentGroups = memberships(in: "/proc/\(parent)/cgroup")
    let mounts = mounts("")
    return ownMemberships.filter { group in !parentGroups.contains { $0 == group } }.compactMap {
      controllers,
      path in
      mounts.first { $0.serves(controllers) }?.groups(from: path).dropFirst().first
    }
  }

  /// The group of a process in each hierarchy, from its file `cgroup`.
  private static func memberships(in file: String) -> [(controllers: [String], path: String)] {
    (Files.text(file) ?? "").split(separator: "\n").compactMap { line in
      let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      return fields.count == 3 ? (fields[1].split(separator: ",").map(String.init), String(fields[2])) : nil
    }
  }

  private mutating func readLimits(_ group: String, _ controllers: [String]) {
    if controllers.isEmpty {
      let parts = (Files.text("\(group)/cpu.max") ?? "").split(whereSeparator: \.isWhitespace)
      if parts.count == 2 { limitCPU(quota: Int(parts[0]), period: Int(parts[1])) }
      limitMemory(readNumber("\(group)/memory.max"))
    }
    if controllers.contains("cpu") {
      limitCPU(
        quota: readNumber("\(group)/cpu.cfs_quota_us").flatMap { Int($0) },
        period: readNumber("\(group)/cpu.cfs_period_us").flatMap { Int($0) }
      )
    }
    if controllers.contains("memory") { limitMemory(readNumber("\(group)/memory.limit_in_bytes")) }
  }

  /// Returns `nil` for `max`, for -1 and for a missing file.
  private func readNumber(_ path: String) -> UInt64? {
    Files.text(path).flatMap { UInt64($0.prefix { !$0.isWhitespace }) }
  }

  private mutating func limitCPU(quota: Int?, period: Int?) {
    guard let quota, let period, quota > 0, period > 0 else { return }
    let millis = max(1, Int(Double(quota) * 1000 / Double(period)))
    cpuMillis = min(cpuMillis ?? millis, millis)
  }

  private mutating func limitMemory(_ bytes: UInt64?) {
    guard let bytes, bytes > 0 else { return }
    memoryBytes = min(memoryBytes ?? bytes, bytes)
  }

  /// A mounted cgroup hierarchy.
  private struct Mount {
    var mountPoint: String
    /// The group that is mounted at `mountPoint`.
    var rootGroup: String
    /// Empty for cgroups v2.
    var options: Set<String>

    func serves(_ controllers: [String]) -> Bool {
      controllers.isEmpty ? options.isEmpty : !options.isDisjoint(with: controllers)
    }

    /// Returns the visible directories of a group and of all groups above it.
    func groups(from path: String) -> [String] {
      var below = path
      if rootGroup != "/" && path.hasPrefix(rootGroup) { below = String(path.dropFirst(rootGroup.count)) }
      var names = below.split(separator: "/").filter { $0 != ".." }
      var result = [mountPoint]
      while !names.isEmpty {
        result.append(mountPoint + "/" + names.joined(separator: "/"))
        names.removeLast()
      }
      return result
    }
  }

  private static func mounts(_ root: String) -> [Mount] {
    (Files.text("\(root)/proc/self/mountinfo") ?? "").split(separator: "\n").compactMap { line in
      let fields = line.split(separator: " ")
      guard let dash = fields.firstIndex(of: "-"), fields.count > dash + 3, fields.count > 4 else {
        return nil
      }
      let mountRoot = String(fields[3])
      let mountPoint = String(fields[4])
      switch fields[dash + 1] {
      case "cgroup2": return Mount(mountPoint: mountPoint, rootGroup: mountRoot, options: [])
      case "cgroup":
        return Mount(
          mountPoint: mountPoint,
          rootGroup: mountRoot,
          options: Set(fields[dash + 3].split(separator: ",").map(String.init))
        )
      default: return nil
      }
    }
  }
}
