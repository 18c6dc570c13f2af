import GRPCCore

/// Writes the chunks of files and output on the event loop of their connection.
///
/// On another thread, a write only queues its chunk for the loop. While that is busy, a whole file could enter the memory.
private struct ChunkWriter<Element: Sendable>: RPCWriterProtocol {
  let base: RPCWriter<Element>
  let stream: DirectStream

  @concurrent func write(_ element: Element) async throws {
    try await withTaskExecutorPreference(stream) { try await base.write(element) }
  }

  @concurrent func write(contentsOf elements: some Sequence<Element>) async throws {
    for element in elements { try await write(element) }
  }
}

private let chunkMethods: Set = ["Enter", "Read", "ReadData", "ReadLog", "ReadStored"]

extension RPCWriter {
  /// Returns a `ChunkWriter` if the method sends files or output. `headers` are those of the request.
  func paced(for method: MethodDescriptor, headers: Metadata) -> RPCWriter {
    guard chunkMethods.contains(method.method) else { return self }
    return RPCWriter(wrapping: ChunkWriter(base: self, stream: DirectStream(headers)))
  }
}
