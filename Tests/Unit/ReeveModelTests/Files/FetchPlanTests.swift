import ReeveModel
import Testing

@Suite("Files of a sandbox") struct FetchPlanTests {
  private static let time = WallTime(microseconds: 7)

  private func file(_ path: String, size: Int64 = 3) -> TaskFile {
    TaskFile(path: path, kind: .file, size: size, modified: Self.time)
  }

  private func link(_ path: String, to target: String) -> TaskFile {
    TaskFile(path: path, kind: .link, target: target)
  }

  @Test(arguments: [
    ("a", "b", true), ("a", "./b/c", true), ("a/b", "../c", true), ("a/b", "..", true),
    ("a", "../b", false), ("a/b", "../../c", false), ("a", "/etc/passwd", false), ("a", "", false),
    // `p` could be a link to `.`, so that `p/..` is outside.
    ("a", "p/../b", false),
    // A slash and an accent are one character in Swift.
    ("a", "../\u{301}b", false), ("a", "/\u{301}b", false),
  ])
  func `a link is fetched only if it stays in the sandbox`(path: String, target: String, isInside: Bool) {
    let plan = FetchPlan([link(path, to: target)], overwrites: true) { _ in nil }
    #expect(plan.links.count == (isInside ? 1 : 0) && plan.omitted.count == (isInside ? 0 : 1))
    #expect(plan.omitted.allSatisfy { !$0.isFailure })
  }

  @Test(arguments: ["../a", "/a", "a/../../b", "a//b", ".", "", "a\0b", "../\u{301}a", "/\u{301}a"])
  func `a path of a malicious node is never written`(path: String) {
    let plan = FetchPlan([file(path)], overwrites: true) { _ in nil }
    #expect(plan.isEmpty && plan.omitted.map(\.path) == [path])
  }

  @Test func `the sizes of huge files don't overflow`() {
    let plan = FetchPlan([file("a", size: .max), file("b")], overwrites: true) { _ in nil }
    #expect(plan.bytes == .max)
  }

  @Test func `nothing is written through a link`() {
    // The second link is in `c`, so that it leads to the parent of the sandbox.
    let found = [link("a/b", to: ".."), link("a/b/c/d", to: "../../.."), file("a/b/c/d/e"), file("a/bc")]
    let plan = FetchPlan(found + [file("a/b/\u{301}")], overwrites: true) { _ in nil }
    #expect(plan.links.map(\.path) == ["a/b"] && plan.files.map(\.path) == ["a/bc"])
  }

  @Test func `files that the user has are fetched only if they differ, and then only on request`() {
    let found = [TaskFile(path: "d", kind: .directory), file("d/same"), file("d/other"), file("new")]
    var local: [String: FetchPlan.LocalFile] = [
      "d": .init(kind: .directory), "d/same": .init(kind: .file, size: 3, modified: Self.time),
      "d/other": .init(kind: .file, size: 3, modified: .none),
    ]
    local["d/same"]?.isFromSandbox = true
    let careful = FetchPlan(found, overwrites: false) { local[$0.path] }
    #expect(careful.conflicts == ["d/other"] && careful.files == [file("new")] && careful.unchanged == 1)
    let bold = FetchPlan(found, overwrites: true) { local[$0.path] }
    #expect(bold.conflicts.isEmpty && bold.files == [file("d/other"), file("new")] && bold.bytes == 6)
    #expect(bold.directories.isEmpty)
  }

  @Test func `a file of another origin is compared first, although size and time are equal`() {
    let plan = FetchPlan([file("new"), file("alike")], overwrites: false) {
      $0.path == "new" ? nil : .init(kind: .file, size: 3, modified: Self.time)
    }
    #expect(plan.files == [file("alike"), file("new")] && plan.comparedPaths == ["alike"])
    #expect(plan.unchanged == 0 && plan.bytes == 6 && plan.newBytes == 3)
  }

  @Test func `a directory isn't replaced with a file, and a file not with a directory`() {
    let found = [file("a"), TaskFile(path: "b", kind: .directory)]
    let plan = FetchPlan(found, overwrites: true) { .init(kind: $0.path == "a" ? .directory : .file) }
    #expect(plan.conflicts == ["a", "b"])
  }

  @Test func `an unreadable file is a failure, and a pipe isn't`() {
    var secret = file("secret")
    secret.problem = "Permission denied"
    let plan = FetchPlan([secret, TaskFile(path: "pipe", kind: .other)], overwrites: false) { _ in nil }
    #expect(plan.isEmpty && plan.omitted.map(\.isFailure) == [true, false])
  }
}
