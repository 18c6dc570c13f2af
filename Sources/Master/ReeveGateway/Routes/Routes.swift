import HTTPTypes
import Hummingbird
import ReeveModel
import ReeveOutput

/// The endpoints of the HTTP API. Objects have the same fields as in `reeve … --json`.
struct Routes: Sendable {
  let history: ClusterUsageHistory

  var endpoints: [Endpoint] {
    overviewEndpoints + jobEndpoints + pictureEndpoints + taskEndpoints + logEndpoints + clusterEndpoints
      + poolEndpoints + orderEndpoints
      + [eventsEndpoint, callerEndpoint]
  }

  func add(to router: RouterGroup<WebContext>, behind gate: WebGate) {
    let endpoints = endpoints
    for endpoint in endpoints {
      router.on(RouterPath(endpoint.path), method: endpoint.method) { request, context in
        let admission = try gate.admit(request, context, for: endpoint.action)
        let asked = try RequestParameters(request, context, admission, known: endpoint.parameters)
        return try await endpoint.perform(asked).response(from: request, context: context)
      }
    }
    router.get("openapi.json") { request, context in
      _ = try gate.admit(request, context, for: .view)
      return Content(Description(endpoints: endpoints).value).response(from: request, context: context)
    }
  }

  private var callerEndpoint: Endpoint {
    @Sendable func fields(_ caller: Caller) -> [Field] {
      [Field("user", .text(caller.user)), Field("access", .text(caller.access.rawValue))]
    }
    return Endpoint(
      method: .get,
      path: "me",
      action: .view,
      summary: "Get your user name and access level.",
      answer: .example(fields(Caller(user: "ann", access: .user)))
    ) { Content(fields($0.cluster.caller)) }
  }

  /// Returns the methods that a path supports, for error messages.
  func methods(at path: String) -> [String] {
    let parts = path.split(separator: "/").dropFirst(2)
    let there = endpoints.filter { endpoint in
      let own = endpoint.path.split(separator: "/")
      return path.hasPrefix("/api/v1/") && own.count == parts.count
        && zip(own, parts).allSatisfy { $0.hasPrefix("{") || $0 == $1 }
    }
    return there.map(\.method.rawValue)
  }
}

/// The core returned the wrong type of answer. This is a bug.
struct UnexpectedAnswer: Error {}
