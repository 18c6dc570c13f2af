import Hummingbird
import NIOCore
import ReeveModel
import ReeveOutput

/// Reads the body of a request.
/// - Throws: if it is too long, incomplete or too slow.
func readBody(of request: Request, upTo bytesMax: Int, within time: Duration) async throws -> [UInt8] {
  try await withThrowingTaskGroup(of: [UInt8]?.self) { group in
    group.addTask {
      var request = request
      do { return Array(buffer: try await request.collectBody(upTo: bytesMax)) } catch is NIOTooManyBytesError
      {
        throw Refusal(.tooLarge, "the request is larger than \(Amounts.size(Int64(bytesMax)))")
      } catch { return nil }
    }
    group.addTask {
      try? await Task.sleep(for: time)
      return nil
    }
    defer { group.cancelAll() }
    guard let body = try await group.next() ?? nil else {
      throw Refusal(
        .invalid,
        "the request was incomplete, or took longer than \(time.components.seconds) s",
        hint: "send it again"
      )
    }
    return body
  }
}
