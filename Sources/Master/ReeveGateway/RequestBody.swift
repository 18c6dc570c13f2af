import Hummingbird
import NIOCore
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Reads the body of a request.
/// - Throws: if it is too long, incomplete or too slow.
func readBody(of request: Request, upTo bytesMax: Int, within time: Duration, into held: HeldBytes? = nil)
  async throws -> [UInt8]
{
  try await withThrowingTaskGroup(of: [UInt8]?.self) { group in
    group.addTask {
      let parts = request.body.map { part in
        held?.add(part.readableBytes)
        return part
      }
      do { return Array(buffer: try await parts.collect(upTo: bytesMax)) } catch is NIOTooManyBytesError {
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
