import Foundation
import Glibc
import ReeveFaults
import ReeveModel

extension ChaosCluster {
  /// Damages the files of a master, and kills it. Without etcd, journal and history have no other copy, and stay intact.
  func flipBits(of master: Role, seed: UInt64) {
    var random = SeededRandom(seed)
    guard let process = roles[master], process.pid > 0 else { return }
    process.send(SIGSTOP)
    defer { process.send(SIGKILL) }
    let kinds = store == .etcd ? ["term", ".segment", ".ends", ".details"] : ["term"]
    for folder in journals where store == .files || folder.contains("/data-2/") == (master == .secondMaster) {
      let names = ((try? FileManager.default.subpathsOfDirectory(atPath: folder)) ?? []).sorted()
      for name in names where kinds.contains(where: name.hasSuffix) {
        guard let file = FileHandle(forUpdatingAtPath: "\(folder)/\(name)"),
          let bytes = try? file.readToEnd(),
          let last = bytes.lastIndex(where: { $0 != 0 })
        else { continue }
        let offset = Int.random(in: 0...last, using: &random)
        var byte = bytes[offset] ^ (1 << UInt8.random(in: 0..<8, using: &random))
        pwrite(file.fileDescriptor, &byte, 1, offset)
        try? file.close()
      }
    }
  }
}
