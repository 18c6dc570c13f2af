package import ReeveModel

extension RunTimes {
  /// Reads run times from a file.
  ///
  /// The file is a log in the Standard Workload Format, or a list with one time per line, such as `90s`,
  /// `0:01:30`, or `90` for seconds. The first line with text decides: in a list it is a single word that
  /// doesn't begin with `;`.
  /// - Parameter bytes: the unpacked file.
  /// - Throws: `.syntax` with the line, or if the file has no run time.
  package init(log bytes: [UInt8]) throws(Refusal) {
    let first = bytes.split(separator: UInt8(ascii: "\n")).lazy.map(Self.words).first { !$0.isEmpty } ?? []
    let isList = first.count == 1 && first[0].first != UInt8(ascii: ";")
    let times = isList ? try Self.list(bytes) : try JobTrace(swf: bytes).jobs.map(\.run)
    guard !times.isEmpty else {
      throw Refusal(
        .syntax,
        "the file contains no run times",
        hint: "write one on each line, such as \"90s\""
      )
    }
    self = .recorded(times)
  }

  private static func words(_ line: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
    line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") || $0 == UInt8(ascii: "\r") }
  }

  private static func list(_ bytes: [UInt8]) throws(Refusal) -> [TimeSpan] {
    var times: [TimeSpan] = []
    var number = 0
    for line in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      number += 1
      for word in words(line) {
        let text = String(decoding: word, as: UTF8.self)
        do throws(Refusal) {
          let isNumber = ExactDecimal(text) != nil
          times.append(
            isNumber
              ? try Quantity.duration(number: text, field: "") : try Quantity.duration(text, field: "")
          )
        } catch {
          throw Refusal(.syntax, "line \(number): \(error.message)", hint: error.hint)
        }
      }
    }
    return times
  }
}
