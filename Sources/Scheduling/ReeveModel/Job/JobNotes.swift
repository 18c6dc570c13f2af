/// The parts of a submission that only inform people. Empty: none.
package struct JobNotes: Hashable, Sendable {
  /// All users can read the comment, but not the paths.
  package var comment: String
  package var submitDirectory: String
  package var scriptPath: String
  package var notify = NotifyRule()

  package init(comment: String = "", submitDirectory: String = "", scriptPath: String = "") {
    self.comment = comment
    self.submitDirectory = submitDirectory
    self.scriptPath = scriptPath
  }

  package var byteCount: Int {
    comment.utf8.count + submitDirectory.utf8.count + scriptPath.utf8.count + notify.byteCount
  }

  func validate() throws(Refusal) {
    if !notify.isEmpty { try notify.validate() }
    let texts = [("comment", comment), ("submit_directory", submitDirectory), ("script_path", scriptPath)]
    for (field, text) in texts where text.utf8.count > Limits.pathBytes {
      let problem = "the text has \(text.utf8.count) bytes, but the limit is \(Limits.pathBytes)"
      throw Refusal(.invalid, field: field, problem, hint: "use a shorter one")
    }
    if comment.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) {
      let problem = "the comment \(comment.quoted) has a control character"
      throw Refusal(.invalid, field: "comment", problem, hint: "use one line of text")
    }
  }

  /// Keeps jobs without notes small.
  indirect enum Box: Hashable, Sendable {
    case absent
    case kept(JobNotes)
  }
}

extension JobSpec {
  package var notes: JobNotes {
    get { if case .kept(let notes) = boxedNotes { notes } else { JobNotes() } }
    set { boxedNotes = newValue.byteCount == 0 ? .absent : .kept(newValue) }
  }
}
