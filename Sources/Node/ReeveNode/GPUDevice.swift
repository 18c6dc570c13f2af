import Glibc

/// A character device.
package struct DeviceNumber: Hashable, Sendable {
  /// The value for `LIMIT_DENIED_DEVICE` of `protocol.h`.
  let rawValue: UInt32

  package init(major: UInt32, minor: UInt32) { rawValue = major << 20 | minor }
}

/// One GPU, as its driver describes it.
struct GPUDevice: Sendable {
  /// Begins with `GPU-`. `nil`: unknown.
  var uuid: String?
  /// The devices that lead only to this GPU, so not `nvidiactl` or `kfd`. Empty: unknown.
  var files: [DeviceNumber] = []
  /// Whether this process may open the GPU. The runtimes don't number the others.
  var isAccessible = false

  // Linux has reserved these major numbers.
  private static let nvidiaMajor: UInt32 = 195
  private static let drmMajor: UInt32 = 226

  /// The GPUs of NVIDIA in the order of their PCI addresses. Their minor numbers can have any order.
  static func nvidia(root: String) -> [GPUDevice] {
    let directory = "\(root)/proc/driver/nvidia/gpus"
    let described = names(in: directory).map { address in
      let text = Files.text("\(directory)/\(address)/information")
      guard let minor = value(of: "Device Minor:", in: text).flatMap({ UInt32($0) }) else {
        return GPUDevice()
      }
      var gpu = nvidia(minor: minor, root: root)
      gpu.uuid = value(of: "GPU UUID:", in: text)
      gpu.files += drmFiles(["card", "renderD"], of: "\(root)/sys/bus/pci/devices/\(address)")
      return gpu
    }
    guard described.isEmpty else { return described }
    // In some containers, only the devices are visible.
    return numbers(after: "nvidia", in: "\(root)/dev").map { nvidia(minor: $0, root: root) }
  }

  private static func nvidia(minor: UInt32, root: String) -> GPUDevice {
    GPUDevice(
      files: [DeviceNumber(major: nvidiaMajor, minor: minor)],
      isAccessible: access("\(root)/dev/nvidia\(minor)", R_OK) == 0
    )
  }

  /// The GPUs of AMD in the order of the driver's topology. It also lists processors, which have no SIMD units.
  static func amd(root: String) -> [GPUDevice] {
    let directory = "\(root)/sys/class/kfd/kfd/topology/nodes"
    return names(in: directory).compactMap { node -> GPUDevice? in
      let text = Files.text("\(directory)/\(node)/properties")
      guard let units = value(of: "simd_count ", in: text), units != "0" else { return nil }
      guard let minor = value(of: "drm_render_minor ", in: text).flatMap({ UInt32($0) }) else {
        return GPUDevice()
      }
      let digits = value(of: "unique_id ", in: text).flatMap { UInt64($0) }.map { String($0, radix: 16) }
      return GPUDevice(
        uuid: digits.map { "GPU-\(String(repeating: "0", count: 16 - $0.count))\($0)" },
        files: [DeviceNumber(major: drmMajor, minor: minor)]
          + drmFiles(["card"], of: "\(root)/sys/class/drm/renderD\(minor)/device"),
        isAccessible: access("\(root)/dev/dri/renderD\(minor)", R_OK) == 0
      )
    }
  }

  /// The files in `/dev/dri` that belong to a device in `/sys`.
  private static func drmFiles(_ prefixes: [String], of device: String) -> [DeviceNumber] {
    prefixes.flatMap { numbers(after: $0, in: "\(device)/drm") }.map {
      DeviceNumber(major: drmMajor, minor: $0)
    }
  }

  private static func numbers(after prefix: String, in directory: String) -> [UInt32] {
    names(in: directory).filter { $0.hasPrefix(prefix) }.compactMap { UInt32($0.dropFirst(prefix.count)) }
  }

  /// Sorts short names first, so that 10 follows 9.
  private static func names(in directory: String) -> [String] {
    ((try? Files.list(directory)) ?? []).sorted { ($0.utf8.count, $0) < ($1.utf8.count, $1) }
  }

  private static func value(of label: String, in text: String?) -> String? {
    let line = text?.split(separator: "\n").first { $0.hasPrefix(label) }
    return line.map { String($0.dropFirst(label.count).filter { !$0.isWhitespace }) }
  }
}
