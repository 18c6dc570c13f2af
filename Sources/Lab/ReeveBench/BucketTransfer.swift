import Foundation
import ReeveCloud

/// Moves a file to a bucket and back, as agents do with checkpoints.
struct BucketTransferScenario: Scenario {
  let name = "s3"
  let summary = "Speed and memory of a transfer of 1 GiB (needs --bucket)"

  private static let mebibytes = 1_024

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    guard let bucket = setting.bucket else { return }
    let s3 = S3Client()
    let object = try S3Location(bucket).appending("reeve-bench-\(UUID().uuidString)")
    // The first request opens a connection, and shows a wrong bucket early.
    _ = try await s3.head(object)
    let directory = try TemporaryDirectory(name)
    defer { directory.remove() }
    let path = "\(directory.path)/file"
    try Self.fill(path)
    report(Figure("s3.memory.before", Self.memoryPeak, "MiB"))
    var uploads: [Double] = []
    var downloads: [Double] = []
    do {
      for _ in 0..<setting.repeats {
        uploads.append(try await Self.speed { try await s3.upload(file: path, to: object) })
        unlink(path)
        downloads.append(try await Self.speed { try await s3.download(object, toFile: path) })
      }
    } catch {
      // The new task also runs after Ctrl-C.
      _ = await Task { try await s3.delete(object) }.result
      throw error
    }
    try await s3.delete(object)
    report(Figure("s3.upload", Samples(uploads).median, "MiB/s"))
    report(Figure("s3.download", Samples(downloads).median, "MiB/s"))
    report(Figure("s3.memory.peak", Self.memoryPeak, "MiB"))
  }

  /// Writes random bytes, because servers may compress others.
  private static func fill(_ path: String) throws {
    try Data().write(to: URL(filePath: path))
    let file = try FileHandle(forWritingTo: URL(filePath: path))
    let random = try FileHandle(forReadingFrom: URL(filePath: "/dev/urandom"))
    for _ in 0..<mebibytes { try file.write(contentsOf: random.read(upToCount: 1 << 20) ?? Data()) }
    try file.close()
  }

  private static func speed(of transfer: () async throws -> Void) async throws -> Double {
    let start = ContinuousClock.now
    try await transfer()
    return Double(mebibytes) / (ContinuousClock.now - start).seconds
  }

  /// The most memory that this process has used, in MiB.
  private static var memoryPeak: Double {
    var usage = rusage()
    getrusage(RUSAGE_SELF.rawValue, &usage)
    return Double(usage.ru_maxrss) / 1_024
  }
}
