import HTTPTypes
import Hummingbird
import ReeveModel

/// Serves the files of the web page. They need no login because they contain no data.
struct Pages: Sendable {
  /// Restricts the page to its own files, whatever the names and outputs of tasks contain.
  private static let contentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
    + "base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

  private static let types = [
    "html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8",
    "js": "text/javascript; charset=utf-8",
    "svg": "image/svg+xml",
  ]

  func add(to router: Router<WebContext>) {
    router.get("web/{name}") { request, context in
      let name = context.parameters.get("name") ?? ""
      guard let file = WebFiles.all[name] else {
        throw Refusal(.notFound, field: "path", "file \(name.quoted) not found")
      }
      return Self.send(file, name, request, context)
    }
    for path in ["", "**"] {
      router.get(RouterPath(path)) { request, context in
        // All pages use the same file, which displays the content for its path.
        guard let file = WebFiles.all["index.html"] else { throw HTTPError(.notFound) }
        return Self.send(file, "index.html", request, context)
      }
    }
  }

  private static func send(
    _ file: [UInt8],
    _ name: String,
    _ request: Request,
    _ context: WebContext
  ) -> Response {
    let type = types[String(name.split(separator: ".").last ?? "")] ?? "application/octet-stream"
    var response = Content(bytes: file, type: type).response(from: request, context: context)
    response.headers[.contentSecurityPolicy] = contentSecurityPolicy
    response.headers[.referrerPolicy] = "no-referrer"
    return response
  }
}
