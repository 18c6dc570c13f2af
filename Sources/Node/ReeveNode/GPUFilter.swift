/// Chooses the devices that a task can't open: those of all GPUs of the machine except its own.
package struct GPUFilter: Sendable {
  private let allFiles: [DeviceNumber]
  private var filesByID: [String: [DeviceNumber]] = [:]

  /// `DEVICES_MAX` of `protocol.h`.
  private static let filesMax = 256

  /// Finds the devices of the GPUs that a node offers. `root` contains `proc`, `dev` and `sys`.
  ///
  /// Fails unless each ID is the number or UUID of a whole GPU. Otherwise a task might lose its own one.
  package init?(_ gpus: GPUs, root: String = "") {
    let devices = gpus.platform == .cuda ? GPUDevice.nvidia(root: root) : GPUDevice.amd(root: root)
    allFiles = devices.flatMap(\.files)
    guard !devices.isEmpty, devices.allSatisfy({ !$0.files.isEmpty }), allFiles.count <= Self.filesMax else {
      return nil
    }
    // After a boot, the files of NVIDIA don't exist until a program uses a GPU.
    let numbered = devices.contains(where: \.isAccessible) ? devices.filter(\.isAccessible) : devices
    for id in gpus.ids {
      let matches = numbered.enumerated().filter {
        $0.offset == Int(id) || $0.element.uuid?.hasPrefix(id) == true
      }
      guard matches.count == 1 else { return nil }
      filesByID[id] = matches[0].element.files
    }
  }

  /// The devices that a task with these GPUs can't open.
  package func deniedDevices(allowing ids: [String]) -> [DeviceNumber] {
    let allowed = ids.flatMap { filesByID[$0] ?? [] }
    return allFiles.filter { !allowed.contains($0) }
  }
}
