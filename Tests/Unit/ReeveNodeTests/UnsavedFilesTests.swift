import Foundation
import ReeveModel
import ReeveNode
import ReeveTestSupport
import Testing

@Suite("Files that aren't in the object storage") struct UnsavedFilesTests {
  @Test func `a restarted agent finds the items that weren't removed, also after an incomplete line`() throws
  {
    let directory = FileManager.default.temporaryDirectory.appending(path: "reeve-unsaved-\(UUID())")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let items: [UnsavedFiles.Item] = [
      .attempt(ArchivedAttempt(AttemptID(7), of: "gone/t", hasFailed: false), WallTime(microseconds: 1)),
      .attempt(ArchivedAttempt(AttemptID(8), of: "j/a b", hasFailed: true), WallTime(microseconds: 2)),
      .data(try DataName(parsing: "j:sub/a b")), .data(try DataName(parsing: "j:last")),
    ]
    let first = try UnsavedFiles(directory: directory.path)
    for item in items[..<3] { first.add(item) }
    first.remove { $0.item.job == JobID("gone") }
    #expect(first.serials == 2...3)
    let file = try FileHandle(forWritingTo: directory.appending(path: "unsaved"))
    try file.seekToEnd()
    try file.write(contentsOf: Data("\ncompleted 9".utf8))
    first.add(items[3])
    #expect(try UnsavedFiles(directory: directory.path).items.map(\.item) == Array(items[1...]))
  }
}
