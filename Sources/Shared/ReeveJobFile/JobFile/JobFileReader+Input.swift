package import ReeveModel

extension TaskInput {
  /// `reeve submit` sends larger inputs to nodes, because masters keep jobs in memory.
  package static let storedBytesMax = 64 << 10
}

extension JobFileReader {
  func standardInput(of value: Int, _ field: JobFileField) throws(Refusal) -> TaskInput {
    let bytes = Array(try text(of: value, field.path).utf8)
    // Without a submitter, the job comes over HTTP.
    guard submitter != nil || bytes.count <= TaskInput.storedBytesMax else {
      throw document.refusal(
        .tooLarge,
        at: value,
        field: field.path,
        "standard input is limited to \(Quantity.text(bytes: Int64(TaskInput.storedBytesMax))) over HTTP",
        hint: "use `reeve submit -f` for this file, or `reeve submit --stdin FILE` for a single command"
      )
    }
    return TaskInput(bytes)
  }
}
