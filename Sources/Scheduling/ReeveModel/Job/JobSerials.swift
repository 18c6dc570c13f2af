// A serial is the number by which users know a job. One counter gives them to all jobs, with or without a chosen ID.
//
// Under Slurm, each task of an array is a job. Such an array takes the serials after its own, one for each task.
// They follow from the task's index, so they need no memory and no entry in the journal.
extension JobSpec {
  package var isForSlurm: Bool { templates.indices.contains { templates[$0].isForSlurm } }

  /// Whether each task has a serial of its own.
  package var numbersTasks: Bool {
    isForSlurm && (!arrays.isEmpty || entryCount > 1 || isOpen || !addition.isEmpty)
  }
}

extension SubmittedJob {
  /// The serials of the tasks. Mostly empty.
  package var taskSerials: Range<UInt64> {
    serial + 1..<serial + 1 + UInt64(spec.numbersTasks ? spec.count : 0)
  }
}

extension JobID {
  /// `nil`: the ID isn't a number in its usual spelling.
  package var serial: UInt64? { isNumber && !text.hasPrefix("0") ? UInt64(text) : nil }
}

/// Describes a range of serials by a few names, so that an index of names finds each of them.
///
/// As in the prefix expansion of routers, `12??` stands for 1200 to 1299. A range needs at most 18 names per digit.
package enum SerialPatterns {
  package static func covering(_ serials: Range<UInt64>) -> [String] {
    var names = [String]()
    var next = serials.lowerBound
    while next < serials.upperBound {
      var size: UInt64 = 1
      var digits: Int = 0
      while next % (10 * size) == 0, next + 10 * size <= serials.upperBound {
        size = 10 * size
        digits = digits + 1
      }
      names.append(pattern(String(next), open: digits))
      next += size
    }
    return names
  }

  /// The name itself, and for a serial all patterns that contain it.
  package static func matching(_ name: String) -> [String] {
    let id = JobID(name).plain
    return id.serial == nil ? [name] : (0..<id.text.count).map { pattern(id.text, open: $0) }
  }

  private static func pattern(_ text: String, open digits: Int) -> String {
    String(text.dropLast(digits)) + String(repeating: "?", count: digits)
  }
}
