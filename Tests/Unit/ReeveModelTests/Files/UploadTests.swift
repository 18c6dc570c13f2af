import ReeveModel
import Testing

@Suite("Uploaded files") struct UploadTests {
  private func files(_ count: Int, size: Int64) -> [UploadedFile] {
    (0..<count).map { UploadedFile(path: "src/file-\(1_000 + $0).txt", size: size, modified: 7) }
  }

  @Test func `an archive is found by its content, and no other file has its name`() throws {
    let checksum = try #require(DataChecksum(bytes: (0..<32).map { UInt8($0) }))
    let name = DataName(upload: checksum)
    #expect(name.isUpload && DataName.isUpload(name.description))
    #expect(try DataName(parsing: name.description) == name)
    for other in ["upload-a:b.tar", "job:\(name.path)", "upload-0000000000000000:\(name.path)", "upload-"] {
      #expect(!DataName.isUpload(other), "\(other)")
    }
  }

  @Test func `small projects are one archive, and large files have their own`() {
    #expect(files(300, size: 1_000).dividedIntoArchives().count == 1)
    let large = UploadedFile(path: "src/large", size: 50 << 20, modified: 7)
    let archives = (files(3, size: 10) + [large] + files(3, size: 10)).dividedIntoArchives()
    #expect(archives.map(\.count) == [3, 1, 3])
    #expect([UploadedFile]().dividedIntoArchives().isEmpty)
  }

  @Test func `a new file changes few archives`() {
    let before = files(2_000, size: 20_000)
    var after = before
    after.insert(UploadedFile(path: "src/file-1000.txt.new", size: 300_000, modified: 8), at: 1)
    let known = Set(before.dividedIntoArchives())
    let new = after.dividedIntoArchives().filter { !known.contains($0) }
    #expect(known.count >= 10 && new.count <= 3, "\(new.count) of \(known.count)")
    #expect(after.dividedIntoArchives().flatMap(\.self) == after)
  }
}
