import Foundation
import ReeveTestSupport
import Testing

/// A page of the manual, or the README, with examples that a test runs.
struct ManualPage: Sendable, CustomTestStringConvertible {
  /// A line `<!-- test: … -->` that changes how a page is tested.
  enum Marker: String {
    /// The page has no block marked `sh`.
    case noExamples = "no examples"
    /// The test starts no cluster, because the page needs none or starts its own.
    case noCluster = "no cluster"
    /// The page's `python3` can import `reeve_scheduler`, Dask and scikit-learn.
    case pythonPackage = "Python package"
    /// The page also has Spark, Ray, Snakemake and Jupyter. It runs in the suite `frameworks`.
    case frameworks
  }

  /// Relative to the manual, or `README.md`.
  let name: String
  private let text: String

  var testDescription: String { name }

  private static let catalog = Repository.file("Sources/Manual")

  /// All pages, or those whose name contains one of the comma-separated texts in `REEVE_PAGES`.
  static let all: [ManualPage] = {
    let names = (try? FileManager.default.subpathsOfDirectory(atPath: catalog.path)) ?? []
    let pages =
      names.filter { $0.hasSuffix(".md") }.sorted().map { ManualPage($0, in: catalog) }
      + [ManualPage("README.md", in: Repository.root)]
    precondition(pages.count > 20, "the manual wasn't found in \(catalog.path)")
    guard let wanted = ProcessInfo.processInfo.environment["REEVE_PAGES"] else { return pages }
    let selected = pages.filter { page in wanted.split(separator: ",").contains { page.name.contains($0) } }
    precondition(!selected.isEmpty, "no page matches REEVE_PAGES=\(wanted)")
    return selected
  }()

  /// An unreadable page is empty, so its test fails.
  private init(_ name: String, in folder: URL) {
    self.name = name
    text = (try? String(contentsOf: folder.appending(path: name), encoding: .utf8)) ?? ""
  }

  func has(_ marker: Marker) -> Bool {
    text.split(separator: "\n").contains("<!-- test: \(marker.rawValue) -->")
  }

  /// Runs all examples in one shell, on a new cluster, and compares their output with the page.
  func run() async throws {
    guard !has(.noExamples) else {
      #expect(!text.split(separator: "\n").contains("```sh"), "\(name) has examples: remove its marker")
      return
    }
    let manual = try Manual(text)
    let hasPython = has(.pythonPackage) || has(.frameworks)
    let tools: PythonTools = has(.frameworks) ? .frameworks : .adapters
    let setup = try hasPython ? "PATH='\(tools.directory())':$PATH\n" : ""
    try await TemporaryCluster.prepare(nodes: 4, racks: 2) { cluster in
      if !has(.noCluster) { try await cluster.start() }
      let ended = try await cluster.shell(setup + manual.script, within: .seconds(hasPython ? 280 : 120))
      let outputs = manual.outputs(in: ended.stdout)
      for (command, printed) in zip(manual.commands, outputs) {
        let isExpected = command.expects(printed)
        #expect(isExpected, "\(name):\(command.line): \(command.text)\n\(printed.joined(separator: "\n"))")
      }
      #expect(outputs.count == manual.commands.count, "the shell ended early: \(ended.stdout.suffix(1_000))")
    }
  }
}
