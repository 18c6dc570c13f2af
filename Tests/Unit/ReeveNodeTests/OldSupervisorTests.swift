import Foundation
import Glibc
import ReeveNode
import Synchronization
import Testing

@Suite("Supervisors of older versions") struct OldSupervisorTests {
  private func listen(at path: String) throws -> Int32 {
    let listener = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
    let result = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(listener, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    guard result == 0, Glibc.listen(listener, 1) == 0 else { throw TestFailure("cannot listen at \(path)") }
    return listener
  }

  @Test func `one without running tasks is replaced when an agent connects`() async throws {
    try await TestNode.run { node in
      let path = "\(node.directory)/spawn.sock"
      let listener = try listen(at: path)
      let order = Mutex<[UInt8]>([])
      Thread.detachNewThread {
        let file = accept(listener, nil, nil)
        var room = [UInt8](repeating: 0, count: 64)
        _ = read(file, &room, room.count)
        // The answer to HELLO: no task runs, and the revision is 0.
        let welcome = [18, 0, 0, 0, 65, 2, 0, 0, 0] + [UInt8](repeating: 0, count: 13)
        _ = write(file, welcome, welcome.count)
        let count = read(file, &room, room.count)
        order.withLock { $0 = Array(room.prefix(max(0, count))) }
        unlink(path)
        close(file)
        close(listener)
      }
      let (supervisor, state) = try node.connect(Events())
      #expect(!state.isOutdated)
      // SHUTDOWN without a grace period.
      #expect(order.withLock { $0 } == [5, 0, 0, 0, 5, 0, 0, 0, 0])
      withExtendedLifetime(supervisor) {}
    }
  }
}
