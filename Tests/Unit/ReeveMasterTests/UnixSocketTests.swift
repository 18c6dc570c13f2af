import Foundation
import Glibc
import ReeveRuntime
import Testing

@Suite("Unix sockets") struct UnixSocketTests {
  private let data = TemporaryData()

  /// The events of inotify show each step, however short. A client between two steps would be refused.
  @Test(arguments: [1, 120]) func `a socket is replaced in one step, with its final mode`(length: Int) throws
  {
    let directory = "\(data.path)/\(String(repeating: "d", count: length))"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let path = "\(directory)/login.sock"
    close(try UnixSocket.listen(at: path, mode: 0o600))
    let watch = inotify_init1(Int32(IN_NONBLOCK | IN_CLOEXEC))
    defer { close(watch) }
    let changes = UInt32(IN_CREATE | IN_DELETE | IN_ATTRIB | IN_MOVED_TO)
    try #require(inotify_add_watch(watch, directory, changes) >= 0)

    let listener = try UnixSocket.listen(at: path, mode: 0o666)
    defer { close(listener) }
    var events = Data(count: 4_096)
    events.count = max(0, events.withUnsafeMutableBytes { read(watch, $0.baseAddress, $0.count) })
    #expect(events.ranges(of: Data("login.sock\0".utf8)).count == 1)
    #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o666)
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory) == ["login.sock"])
    close(try UnixSocket.connect(to: path))
  }
}
