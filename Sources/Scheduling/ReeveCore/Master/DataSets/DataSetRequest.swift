package import ReeveModel

/// The question of a node about an input of one of its attempts.
package struct DataSetRequest: Sendable {
  package let input: DataName
  package let reader: TaskAttempt
  package let node: String
  /// The files among which the master chooses. `nil`: it finds the nodes for the survey.
  package var survey: DataSetSurvey?

  package init(_ input: DataName, of reader: TaskAttempt, on node: String) {
    self.input = input
    self.reader = reader
    self.node = node
  }
}
