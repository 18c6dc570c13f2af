import Foundation
import Hummingbird
import ReeveModel

/// Reads and validates the path and query parameters of a request.
struct RequestParameters: Sendable {
  let request: Request
  let admission: Admission
  private let path: Parameters
  private let query: Parameters

  /// - Parameters:
  ///   - request: the request.
  ///   - context: contains the path parameters.
  ///   - admission: the result of the gate.
  ///   - known: the query parameters that the endpoint accepts.
  /// - Throws: if a parameter is unknown, empty, or repeated without permission.
  init(
    _ request: Request,
    _ context: some RequestContext,
    _ admission: Admission,
    known: [Endpoint.Parameter]
  ) throws(Refusal) {
    self.request = request
    self.admission = admission
    path = context.parameters
    query = request.uri.queryParameters
    var names: Set<String> = []
    for (key, value) in query {
      let name = String(key)
      if name == RequestAuthenticator.keyParameter { continue }
      guard let parameter = known.first(where: { $0.name == name }) else {
        let list = known.map(\.name).joined(separator: ", ")
        throw Refusal(
          .unknownKey,
          field: name,
          "unknown parameter \(name.quoted)",
          hint: known.isEmpty ? "this endpoint takes no parameters" : "use one of: \(list)"
        )
      }
      guard names.insert(name).inserted || parameter.isRepeated else {
        throw Refusal(
          .duplicate,
          field: name,
          "duplicate parameter \(name.quoted)",
          hint: "remove one of them"
        )
      }
      guard !value.isEmpty else {
        throw Refusal(
          .invalid,
          field: name,
          "the parameter \(name.quoted) is empty",
          hint: "give it a value, or leave it out"
        )
      }
    }
  }

  var cluster: GuardedCluster { admission.cluster }

  func answer(_ query: Query) async throws -> Answer {
    let answer = await cluster.answer(query)
    if case .refused(let refusal) = answer { throw refusal }
    return answer
  }

  /// Returns a path parameter.
  /// - Throws: if it is empty or not valid text.
  func part(_ name: String) throws(Refusal) -> String {
    guard let text = path.get(name)?.removingPercentEncoding, !text.isEmpty else {
      throw Refusal(.invalid, field: name, "invalid \(name) in the path", hint: "use percent-encoded UTF-8")
    }
    return text
  }

  /// Selects the job, or one task if the path contains it.
  var selector: TaskSelector {
    get throws(Refusal) {
      try TaskSelector(job: part("job"), task: path.get("task") == nil ? nil : part("task"))
    }
  }

  func text(_ name: String) -> String? { query.get(name) }

  func texts(_ name: String) -> [String] { query.getAll(name) }

  /// Returns a number within the given range. `nil`: the parameter is missing.
  func number(_ name: String, in range: ClosedRange<Int>) throws(Refusal) -> Int? {
    guard let text = text(name) else { return nil }
    guard let number = Int(text), range.contains(number) else {
      throw Refusal(
        .invalid,
        field: name,
        "invalid number \(text.quoted)",
        hint: "use \(range.lowerBound) to \(range.upperBound)"
      )
    }
    return number
  }

  func flag(_ name: String) throws(Refusal) -> Bool {
    switch text(name) {
    case nil, "false": false
    case "true": true
    case let other?:
      throw Refusal(.invalid, field: name, "invalid value \(other.quoted)", hint: "use true or false")
    }
  }

  /// Parses a label such as `NAME=VALUE`.
  func label() throws(Refusal) -> TaskTemplate.Variable? {
    guard let text = text("label") else { return nil }
    let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2 else {
      throw Refusal(
        .invalid,
        field: "label",
        "invalid label \(text.quoted)",
        hint: "use NAME=VALUE, such as team=blue"
      )
    }
    return TaskTemplate.Variable(name: String(parts[0]), value: String(parts[1]))
  }

  /// Maximum number of items on a page.
  func limit() throws(Refusal) -> Int { try number("limit", in: Endpoint.Parameter.limits) ?? 1_000 }

  /// The cursor of the page, which is `next` of the previous page. 0: the first page.
  func cursor() throws(Refusal) -> UInt64 {
    guard let text = text("after") else { return 0 }
    guard let cursor = UInt64(text), cursor >> 62 == 0 else {
      throw Refusal(
        .invalid,
        field: "after",
        "invalid cursor \(text.quoted)",
        hint: "use `next` from the previous page"
      )
    }
    return cursor
  }
}

extension Endpoint.Parameter {
  static let limits = 1...5_000
  static let limit = Self(
    name: "limit",
    schema: .integer(limits),
    summary: "Maximum number of results (default: 1000)."
  )
  static let after = Self(name: "after", schema: .text, summary: "Cursor: `next` from the previous page.")
  static let state = Self(
    name: "state",
    schema: .words(["pending", "running", "completed", "failed", "cancelled"]),
    summary: "Filter by state."
  )
  static let user = Self(name: "user", schema: .text, summary: "Filter by user.")
  static let label = Self(name: "label", schema: .text, summary: "Filter by label, as NAME=VALUE.")
  static let text = Self(
    name: "text",
    schema: .text,
    summary: "Filter by text in the ID, name or command, ignoring case."
  )
}
