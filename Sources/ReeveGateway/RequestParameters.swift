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
          "There is no parameter \(name.quoted) here. \(known.isEmpty ? "There are none." : "Use one of: \(list).")"
        )
      }
      guard names.insert(name).inserted || parameter.isRepeated else {
        throw Refusal(.duplicate, field: name, "The parameter \(name.quoted) is there twice.")
      }
      guard !value.isEmpty else {
        throw Refusal(.invalid, field: name, "The parameter \(name.quoted) says nothing. Leave it out.")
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
      throw Refusal(.invalid, field: name, "The \(name) in the path is no text.")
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
        "\(text.quoted) is no number from \(range.lowerBound) to \(range.upperBound)."
      )
    }
    return number
  }

  func flag(_ name: String) throws(Refusal) -> Bool {
    switch text(name) {
    case nil, "false": false
    case "true": true
    case let other?: throw Refusal(.invalid, field: name, "\(other.quoted) is neither true nor false.")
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
        "\(text.quoted) is no label. Write NAME=VALUE, such as team=blue."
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
        "\(text.quoted) is no cursor. Use the `next` of the page before."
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
    summary: "So many at most; 1000 if not said."
  )
  static let after = Self(name: "after", schema: .text, summary: "The `next` of the page before.")
  static let state = Self(
    name: "state",
    schema: .words(["pending", "running", "completed", "failed", "cancelled"]),
    summary: "Only what is in this state."
  )
  static let user = Self(name: "user", schema: .text, summary: "Only what is of this user.")
  static let label = Self(name: "label", schema: .text, summary: "Only what bears this label, as NAME=VALUE.")
  static let text = Self(
    name: "text",
    schema: .text,
    summary: "Only what has this in its id, name or command, in whatever case."
  )
}
