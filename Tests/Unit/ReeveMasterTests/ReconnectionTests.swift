import Foundation
import Logging
import ReeveModel
import ReeveRuntime
import Testing

@Suite("Streams: reconnection") struct ReconnectionTests {
  @Test func `only a busy peer gets more time`() async {
    let spans = LatestValue<[Int64]>()
    let log = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    await keepOpen("peer", log: log, timeout: .microseconds(1)) { span in
      let earlier = spans.value ?? []
      spans.value = earlier + [span.microseconds]
      if earlier.count == 3 { throw SessionRevoked(reason: "done") }
      // The third stream is healthy for a while, and then falls silent.
      if earlier.count == 2 { try await Task.sleep(for: .milliseconds(1_100)) }
      throw PeerTimeout(span: span, mayBeBusy: earlier.count < 2)
    }
    #expect(spans.value == [1, 2, 4, 1])
  }

  @Test func `the pause before the next try stays short, however long a peer has hung`() {
    var timeout = AnswerTimeout(.seconds(3))
    for _ in 0..<100 {
      timeout.grow()
      let jitter = timeout.jitter
      #expect(jitter <= Duration.seconds(2))
    }
  }

  @Test func `learned masters are stored, and the given ones stay`() throws {
    let directory = NSTemporaryDirectory() + "/" + UUID().uuidString
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let given = try [Address](parsing: "a:1,b:1", field: "")
    let masters = MasterEndpoints(given, storedIn: directory)
    for port in 1...9 { masters.learn("c:\(port)") }
    let stored = MasterEndpoints(given, storedIn: directory).addresses
    #expect(stored.list == "a:1,c:9,c:8,c:7,c:6,c:5,c:4,c:3,b:1")
  }

  @Test(arguments: [("127.0.0.1:1", "127.0.0.1:1,127.0.0.1:2"), ("127.0.0.1:9", "127.0.0.1:9")])
  func `loopback addresses aren't learned through a tunnel`(given: String, expected: String) throws {
    let masters = MasterEndpoints([try Address(parsing: given)])
    masters.learn("127.0.0.1:2,127.0.0.1:1")
    #expect(masters.addresses.list == expected)
  }
}
