import HTTPTypes
import Hummingbird
import ReeveModel
import ReeveOutput

/// An operation of the HTTP API.
///
/// Both the routes and their OpenAPI description are generated from endpoints, so that they always agree.
struct Endpoint: Sendable {
  var method: HTTPRequest.Method
  /// Relative to `/api/v1`, such as `jobs/{job}`.
  var path: String
  /// The right that each request needs. `GuardedCluster` also checks the owner of the job.
  var action: AccessAction
  var summary: String
  var parameters: [Parameter] = []
  var body: Body?
  var answer: ValueSchema
  var status = HTTPResponse.Status.ok
  /// A second status of success, with the same body.
  var otherStatus: HTTPResponse.Status?
  /// Specific error statuses, in addition to those that any request can cause.
  var refusals: [HTTPResponse.Status] = []
  var perform: @Sendable (RequestParameters) async throws -> any ResponseGenerator

  /// A query parameter.
  struct Parameter: Sendable {
    var name: String
    var schema: ValueSchema
    var summary: String
    var isRepeated = false
  }

  /// The body of a request.
  struct Body: Sendable {
    var types: [String]
    var schema: ValueSchema
  }
}

/// The type of a value, as far as it is documented.
indirect enum ValueSchema: Sendable {
  case integer(ClosedRange<Int>)
  case flag
  case text
  case words([String])
  /// Content that isn't JSON.
  case bytes(type: String)
  /// An object with the same fields as this example. Each field may be `null`.
  case example([Field])
  case list(of: ValueSchema)
  /// A page of a list with the cursor of the next page.
  case page(of: ValueSchema)
  case nothing

  var value: Value {
    switch self {
    case .integer(let range):
      .object([
        Field("type", .text("integer")), Field("minimum", .integer(range.lowerBound)),
        Field("maximum", .integer(range.upperBound)),
      ])
    case .flag: .object([Field("type", .text("boolean"))])
    case .text, .bytes: .object([Field("type", .text("string"))])
    case .words(let words): .object([Field("type", .text("string")), Field("enum", .strings(words))])
    case .example(let fields): Self.object(fields.map { ($0.name, Self.like($0.value)) })
    case .list(let item): .object([Field("type", .text("array")), Field("items", item.value)])
    case .page(let item):
      Self.object([("items", ValueSchema.list(of: item).value), ("next", Self.type("string", "null"))])
    case .nothing: .object([])
    }
  }

  private static func object(_ properties: [(name: String, schema: Value)]) -> Value {
    .object([
      Field("type", .text("object")),
      Field("properties", .object(properties.map { Field($0.name, $0.schema) })),
      Field("required", .strings(properties.map(\.name))),
      Field("additionalProperties", .flag(false)),
    ])
  }

  private static func type(_ names: String...) -> Value { .object([Field("type", .strings(names))]) }

  private static func like(_ value: Value) -> Value {
    switch value {
    // The example doesn't show the field's type.
    case .null: .object([])
    case .flag: type("boolean", "null")
    case .integer: type("integer", "null")
    case .thousandths, .millionths: type("number", "null")
    case .text: type("string", "null")
    // Generators skip a response if one of its lists has no `items`.
    case .list: .object([Field("type", .strings(["array", "null"])), Field("items", .object([]))])
    case .object: type("object", "null")
    }
  }
}
