/// The measured use of an attempt's GPUs.
package struct GPUUse: Hashable, Sendable {
  /// The highest memory use of one GPU.
  package let peakMebibytes: UInt32
  /// The mean part of the time in which a GPU was busy, in thousandths.
  package let loadMillis: UInt16

  package init(loadMillis: Int, peakMebibytes: UInt32) {
    self.loadMillis = UInt16(clamping: min(loadMillis, 1_000))
    self.peakMebibytes = peakMebibytes
  }

  /// Combines equal parts, such as the members of a gang. Fails unless all were measured.
  package init?(combining parts: [GPUUse?]) {
    let measured = parts.compactMap { $0 }
    guard measured.count == parts.count, let peak = measured.map(\.peakMebibytes).max() else { return nil }
    self.init(loadMillis: measured.reduce(0) { $0 + Int($1.loadMillis) } / parts.count, peakMebibytes: peak)
  }

  package var load: Double { Double(loadMillis) / 1_000 }
  package var peakBytes: Int64 { Int64(peakMebibytes) << 20 }
}
