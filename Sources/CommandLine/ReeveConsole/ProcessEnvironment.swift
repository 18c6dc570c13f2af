import Glibc
import ReeveModel

/// The variables of this process. A value that isn't UTF-8 is rejected: `String(cString:)` would change it silently.
package enum ProcessEnvironment {
  /// - Returns: `nil` if the variable isn't set.
  package static func value(of name: String) throws(UsageError) -> String? {
    guard let value = getenv(name) else { return nil }
    return try text(of: value, name: name, advice: "write \(name)=VALUE with a value in UTF-8")
  }

  /// All variables whose names `isWanted` accepts, by name.
  package static func all(where isWanted: (String) -> Bool) throws(UsageError) -> [String: String] {
    var variables: [String: String] = [:]
    var pointer = environ
    while let entry = pointer.pointee {
      pointer += 1
      guard let equals = strchr(entry, Int32(UInt8(ascii: "="))), equals > entry else { continue }
      let bytes = UnsafeRawBufferPointer(start: entry, count: equals - entry)
      // A name that isn't UTF-8 can't be a name in a shell, either.
      guard let name = String(validating: bytes, as: UTF8.self), isWanted(name), variables[name] == nil else {
        continue
      }
      variables[name] = try text(
        of: equals + 1,
        name: name,
        advice: "run `unset \(name)`, or set it with --env \(name)=VALUE"
      )
    }
    return variables
  }

  /// Checks the variables that Reeve reads itself, most of them paths. An agent also gives some to its tasks.
  package static func check(for commandName: String?) throws(UsageError) {
    var names = [
      "REEVE_ADDRESS", "REEVE_CLUSTER", "REEVE_DATA", "REEVE_LOGIN_SOCKET", "REEVE_SPAWN", "REEVE_STORE",
      "REEVE_TOKEN_FILE",
      "XDG_STATE_HOME",
    ]
    if ["agent", "up"].contains(commandName) { names += ["HOME", "USER", "LOGNAME", "LANG", "TZ"] }
    if getenv("REEVE_DATA") == nil, getenv("XDG_STATE_HOME") == nil { names.append("HOME") }
    for name in names {
      guard let value = getenv(name) else { continue }
      _ = try text(of: value, name: name, advice: "set it to a value in UTF-8")
    }
  }

  private static func text(
    of value: UnsafePointer<CChar>,
    name: String,
    advice: String
  ) throws(UsageError) -> String {
    let bytes = UnsafeRawBufferPointer(start: value, count: strlen(value))
    if let text = String(validating: bytes, as: UTF8.self) { return text }
    throw UsageError(
      "the value \(ForeignText(bytes).quoted) of the variable \(name) isn't UTF-8",
      hint: advice
    )
  }
}
