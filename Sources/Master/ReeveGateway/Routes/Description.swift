import HTTPTypes
import ReeveOutput

/// Describes the API in OpenAPI 3.1.
struct Description {
  let endpoints: [Endpoint]

  var value: Value {
    var paths: [Field] = []
    for endpoint in endpoints {
      let name = "/api/v1/\(endpoint.path)"
      let operation = Field(endpoint.method.rawValue.lowercased(), self.operation(endpoint))
      if let i = paths.firstIndex(where: { $0.name == name }), case .object(let others) = paths[i].value {
        paths[i].value = .object(others + [operation])
      } else {
        paths.append(Field(name, .object([operation])))
      }
    }
    return .object([
      Field("openapi", .text("3.1.0")),
      Field(
        "info",
        .object([
          Field("title", .text("Reeve")), Field("version", .text("1")),
          Field(
            "description",
            .text(
              "Objects have the same fields as in `reeve … --json`. Sizes are in bytes, durations in "
                + "seconds, and times in RFC 3339."
            )
          ),
        ])
      ),
      Field("security", .list([.object([Field("token", .list([]))])])),
      Field("paths", .object(paths)),
      Field("components", .object([schemes, problems])),
    ])
  }

  private var schemes: Field {
    Field(
      "securitySchemes",
      .object([Field("token", .object([Field("type", .text("http")), Field("scheme", .text("bearer"))]))])
    )
  }

  private var problems: Field {
    let example = Problem.fields(.badRequest, "", code: "invalid", field: "limit", hint: "use a number")
    return Field("schemas", .object([Field("Problem", ValueSchema.example(example).value)]))
  }

  private func operation(_ endpoint: Endpoint) -> Value {
    var fields = [Field("summary", .text(endpoint.summary))]
    let inPath = endpoint.path.split(separator: "/").filter { $0.hasPrefix("{") }.map { part in
      parameter(String(part.dropFirst().dropLast()), in: "path", .text, isRequired: true)
    }
    let inQuery = endpoint.parameters.map { one in
      parameter(
        one.name,
        in: "query",
        one.isRepeated ? .list(of: one.schema) : one.schema,
        one.summary,
        isRequired: false
      )
    }
    if !(inPath + inQuery).isEmpty { fields.append(Field("parameters", .list(inPath + inQuery))) }
    if let body = endpoint.body {
      let content = body.types.map { Field($0, .object([Field("schema", body.schema.value)])) }
      fields.append(
        Field("requestBody", .object([Field("required", .flag(true)), Field("content", .object(content))]))
      )
    }
    return .object(fields + [Field("responses", .object(responses(of: endpoint)))])
  }

  private func parameter(
    _ name: String,
    in location: String,
    _ schema: ValueSchema,
    _ summary: String? = nil,
    isRequired: Bool
  ) -> Value {
    .object(
      [Field("name", .text(name)), Field("in", .text(location)), Field("required", .flag(isRequired))]
        + (summary.map { [Field("description", .text($0))] } ?? []) + [Field("schema", schema.value)]
    )
  }

  private func responses(of endpoint: Endpoint) -> [Field] {
    var answer: [Field] = []
    switch endpoint.answer {
    case .nothing: break
    case .bytes(let type): answer.append(content(type, endpoint.answer.value))
    default: answer.append(content("application/json", endpoint.answer.value))
    }
    let problem = Value.object([Field("$ref", .text("#/components/schemas/Problem"))])
    // Any request can fail with these.
    let common: [HTTPResponse.Status] = [
      .badRequest, .unauthorized, .forbidden, .notFound, .serviceUnavailable,
    ]
    let refusals = common + endpoint.refusals.filter { !common.contains($0) }
    let successes = [endpoint.status, endpoint.otherStatus].compactMap(\.self).map { status in
      Field("\(status.code)", .object([Field("description", .text(status.reasonPhrase))] + answer))
    }
    return successes
      + refusals.map { status in
        Field(
          "\(status.code)",
          .object([
            Field("description", .text(status.reasonPhrase)), content("application/problem+json", problem),
          ])
        )
      }
  }

  private func content(_ type: String, _ schema: Value) -> Field {
    Field("content", .object([Field(type, .object([Field("schema", schema)]))]))
  }
}
