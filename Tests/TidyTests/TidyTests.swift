import Foundation
import Testing

@Suite("Style rules", .timeLimit(.minutes(5))) struct TidyTests {
  @Test func `the model imports nothing, and the cores only the model and collections`() throws {
    let allowed: [String: Set<String>] = [
      "ReeveModel": [], "ReeveCore": ["ReeveModel", "DequeModule", "OrderedCollections", "HeapModule"],
    ]
    for file in try allowed.keys.flatMap(SourceTree.files(ofTarget:)) {
      let allowed = allowed[file.target, default: []]
      for (_, line) in file.lines(with: ["import "]) {
        guard let module = line.firstMatch(of: /^\s*(?:@\w+ |\w+ )?import (?:\w+ )?(\w+)/)?.output.1 else {
          continue
        }
        #expect(allowed.contains(String(module)), "\(file.path): \(line)")
      }
    }
  }

  /// The client then needn't be rebuilt when the model changes.
  @Test func `the cloud client imports no other target than that for processes`() throws {
    for file in try SourceTree.files(ofTarget: "ReeveCloud") {
      for (_, line) in file.lines(with: ["import Reeve"]) {
        #expect(line.hasSuffix("import ReeveProcess"), "\(file.path): \(line)")
      }
    }
  }

  @Test func `no file has more than 400 lines`() throws {
    for file in try SourceTree.files() {
      #expect(file.lines.count <= 400, "\(file.path) has \(file.lines.count): look for the seam")
    }
  }

  @Test func `no function has more than 70 lines`() throws {
    var count = 0
    for file in try SourceTree.files(["swift"]) {
      for function in Function.all(in: file.lines) {
        count += 1
        #expect(
          function.lines <= 70,
          "\(file.path):\(function.number) has \(function.lines): \(function.text)"
        )
      }
    }
    #expect(count > 1_000, "the scan sees only \(count) functions")
  }

  @Test func `each public declaration has a docstring, which names its errors`() throws {
    var count = 0
    var throwingCount = 0
    for file in try SourceTree.files(["swift"]) where !file.isTest {
      for (number, line) in file.lines(with: ["public "]) {
        guard line.contains(/^ *(?:[@\w]+ )*public (?!import)/) else { continue }
        let location = "\(file.path):\(number + 1)"
        let docstring = file.docstring(above: number)
        count += 1
        #expect(!docstring.isEmpty, "\(location) needs a docstring")
        guard line.contains(/\b(?:func|init)\b/), file.signature(at: number).contains("throws") else {
          continue
        }
        throwingCount += 1
        #expect(docstring.contains("- Throws:"), "\(location): list the error codes under Throws")
      }
    }
    #expect(
      count > 50 && throwingCount > 20,
      "the scan sees \(count) declarations, and \(throwingCount) throw"
    )
  }

  @Test func `comments have no marks for unfinished work`() throws {
    let marks = ["TO" + "DO", "FIX" + "ME"]
    for file in try SourceTree.files() {
      for (number, line) in file.lines(with: marks) {
        Issue.record("\(file.path):\(number + 1): \(line)")
      }
    }
  }

  @Test func `only tests print directly, and no code forces a try`() throws {
    for file in try SourceTree.files(["swift"]) {
      for (number, line) in file.lines(with: ["rint(", "dump(", "try" + "!"]) {
        let location = "\(file.path):\(number + 1)"
        let prints = line.contains(/\b(debugPrint|print|dump)\(/)
        // Sources use `StandardOutput`, because it notices failed writes.
        #expect(!prints || file.isTest, "\(location): \(line)")
        #expect(!line.contains("try" + "!"), "\(location): \(line)")
      }
    }
  }

  @Test func `each unchecked Sendable has a comment above it`() throws {
    for file in try SourceTree.files(["swift"]) {
      for (number, line) in file.lines(with: ["@unchecked " + "Sendable"]) {
        let above = number > 0 ? file.lines[number - 1].drop { $0 == " " } : ""
        #expect(above.hasPrefix("//"), "\(file.path):\(number + 1): \(line)")
      }
    }
  }

  /// On Linux, these functions use the wall clock, which may be set back.
  @Test func `sources never wait by the wall clock`() throws {
    let waits = [
      "Dispatch" + "Semaphore", "DispatchWall" + "Time", ".wait(time" + "out:", "wait(until: " + "Date",
    ]
    for file in try SourceTree.files(["swift"]) where !file.isTest {
      for (number, line) in file.lines(with: waits) where !line.contains("///") {
        Issue.record("\(file.path):\(number + 1): use MonotonicSemaphore: \(line)")
      }
    }
  }
}
