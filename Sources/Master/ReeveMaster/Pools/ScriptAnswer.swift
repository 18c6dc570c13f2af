import Glibc
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveProcess

/// The output of a provider's script that has succeeded. Unknown fields are ignored.
struct ScriptAnswer {
  private let verb: String
  /// A JSON object. `nil`: the script has printed nothing.
  private let document: Document?

  /// Enough for a list of 50,000 machines.
  static let bytesMax = 8 << 20
  /// Longer messages would hide the other pools in `reeve pools`.
  private static let messageLength = 300

  /// - Throws: The error that the script has reported, or the way in which it has failed.
  init(_ result: ProgramResult, verb: String, timeout: Duration) throws(ProviderFailure) {
    self.verb = verb
    let status: Int32
    let lastLine = Self.lastLine(of: result.errors)
    switch result.ending {
    case .notStarted(let errno):
      throw ProviderFailure(.failed, "can't start the script: \(String(cString: strerror(errno)))")
    case .printedTooMuch:
      let size = Amounts.size(Int64(Self.bytesMax))
      throw ProviderFailure(.failed, "`\(verb)` printed more than \(size), and was killed")
    case .timedOut, .stopped:
      throw ProviderFailure(.failed, "`\(verb)` was killed after \(timeout.components.seconds)s\(lastLine)")
    case .exited(let code): status = code
    case .signalled(let signal): status = 128 + signal
    }
    let parsed = try? JSONParser.parse(result.output)
    document = parsed?.kind(0) == .object ? parsed : nil
    if let failure = reportedFailure { throw failure }
    guard status == 0 else {
      throw ProviderFailure(.failed, "`\(verb)` exited with code \(status)\(lastLine)")
    }
    guard document != nil || result.output.allSatisfy({ $0 <= 0x20 }) else {
      let start = String(decoding: result.output.prefix(256), as: UTF8.self)
      throw invalid("\(start.quoted) instead of a JSON object")
    }
  }

  /// Reads the answer of `list`. One wrong machine fails the list, because an omitted one would count as gone.
  func machines() throws(ProviderFailure) -> [ListedMachine] {
    guard let document, let list = document.member("machines", of: 0), document.kind(list) == .array else {
      throw invalid("no list \"machines\"")
    }
    var machines = [ListedMachine]()
    var ids = Set<String>()
    var nodes = Set<String>()
    for (_, entry) in document.children(of: list) {
      let machine = try machine(entry)
      guard ids.insert(machine.id).inserted else { throw invalid("the id \(machine.id.quoted) twice") }
      guard nodes.insert(machine.node).inserted else {
        throw invalid("the node \(machine.node.quoted) twice")
      }
      machines.append(machine)
    }
    // A script may start too many machines, which the master can only stop if it learns of them.
    guard machines.count <= 2 * Limits.machines.upperBound else {
      throw invalid("\(machines.count) machines")
    }
    return machines
  }

  /// Reads the answer of `start`. `nil`: it has no number, so all machines were started.
  func started() throws(ProviderFailure) -> Int? {
    guard let document, let number = document.member("started", of: 0) else { return nil }
    let text = document.written(number)
    guard let count = Int32(text), count >= 0 else { throw invalid("\(text.quoted) as \"started\"") }
    return Int(count)
  }

  private func machine(_ entry: Int) throws(ProviderFailure) -> ListedMachine {
    func name(_ field: String, otherwise: String? = nil) throws(ProviderFailure) -> String {
      guard let name = text(field, of: entry) ?? otherwise else {
        throw invalid("a machine without the text \"\(field)\"")
      }
      // An ID becomes an argument of `stop`, where it must not look like an option.
      guard TaskName.isValid(name), !name.hasPrefix("-") else {
        throw invalid("the invalid \(field) \(name.quoted)")
      }
      return name
    }
    let id = try name("id")
    let state = try name("state")
    guard ["starting", "running", "stopping"].contains(state) else {
      throw invalid("the state \(state.quoted) instead of starting, running or stopping")
    }
    return ListedMachine(
      id: id,
      key: try name("key"),
      node: try name("node", otherwise: id),
      isStopping: state == "stopping"
    )
  }

  private var reportedFailure: ProviderFailure? {
    guard let word = text("error", of: 0) else { return nil }
    let message = Self.line(text("message", of: 0) ?? "`\(verb)` reported an error without a message")
    guard let cause = ProviderFailure.FailureClass(rawValue: word), cause != .notJoined else {
      return ProviderFailure(.failed, "unknown error \(word.quoted): \(message)")
    }
    return ProviderFailure(cause, message)
  }

  private func text(_ name: String, of object: Int) -> String? {
    guard let document, let value = document.member(name, of: object), document.kind(value) == .string else {
      return nil
    }
    return document.string(value)
  }

  private func invalid(_ output: String) -> ProviderFailure {
    ProviderFailure(.failed, "`\(verb)` printed \(output)")
  }

  /// The last line after a colon. Empty: there is no text.
  private static func lastLine(of errors: [UInt8]) -> String {
    let lines = errors.split(separator: 0x0a).map { line(String(decoding: $0, as: UTF8.self)) }
    return lines.last { !$0.isEmpty }.map { ": \($0)" } ?? ""
  }

  /// Makes a text safe for terminals, and fit for the middle of a sentence.
  static func line(_ text: String) -> String {
    let words = text.unicodeScalars.prefix(16 * messageLength).split { !$0.isPrintable }
    let line = words.map { String(String.UnicodeScalarView($0)) }.joined(separator: " ")
    guard line.count <= messageLength else { return line.prefix(messageLength) + "…" }
    return line.hasSuffix(".") ? String(line.dropLast()) : line
  }
}
