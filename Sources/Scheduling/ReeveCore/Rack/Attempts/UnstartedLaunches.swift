/// Payloads and templates of launches that haven't started.
struct UnstartedLaunches: Sendable {
  var payloads = LaunchPayloads()
  var templates = TemplateTable()

  /// Frees the payload of one launch, and its template after the last launch.
  mutating func release(_ payload: RackAttempts.PayloadRef) {
    payloads.release(payload.batchIndex)
    templates.release(payload.template)
  }
}
