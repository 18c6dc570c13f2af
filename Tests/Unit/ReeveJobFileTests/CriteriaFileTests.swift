import ReeveJobFile
import ReeveModel
import Testing

@Suite("Criteria files") struct CriteriaFileTests {
  @Test func `a file defines the terms of the priority and the shares of users`() throws {
    let criteria = try readCriteria(
      Array(
        """
        terms:
          - {term: priority}
          - {term: age, weight: 2, per: 30m}
          - {term: fairShare, weight: 100}
          - {label: team, weight: 10, values: {web: 1, imaging: 3}, otherwise: -1}
          - {label: urgency, per: 0.5}
        shares: {bob: 1, ada: 2.5}
        """.utf8
      )
    )
    let values = PriorityCriteria.LabelValues(
      table: [.init(word: "imaging", value: 3), .init(word: "web", value: 1)],
      otherwise: -1
    )
    #expect(
      criteria.terms == [
        PriorityCriteria.WeightedFactor(.priority),
        PriorityCriteria.WeightedFactor(.age, weight: 2, per: 1_800),
        PriorityCriteria.WeightedFactor(.fairShare, weight: 100),
        PriorityCriteria.WeightedFactor(.label("team", values), weight: 10),
        PriorityCriteria.WeightedFactor(.label("urgency", .init()), per: 0.5),
      ]
    )
    #expect(criteria.shares == [.init(user: "ada", share: 2.5), .init(user: "bob", share: 1)])
    #expect(try readCriteria(Array(#"{"shares": {"ada": 2}}"#.utf8)).terms == PriorityCriteria.plain.terms)
  }

  @Test(arguments: [
    (
      "terms: [{term: sise}]", "terms[0].term",
      #"line 1, column 16: unknown term "sise"; did you mean "size"?"#, "size"
    ),
    (
      "terms: [{term: age}, {term: size, per: 0}]", "terms[1].per",
      "line 1, column 40: the value can't be 0", "16"
    ),
    ("terms: [{term: age, per: 0s}]", "terms[0].per", "can't be 0", "1h"),
    ("terms: [{label: team, per: 0}]", "terms[0].per", "can't be 0", "1"),
    ("terms: [{term: age, per: -1h}]", "terms[0].per", "\"-1h\" is negative", "1h30m"),
    ("shares: {ada: 0}", "shares.ada", "line 1, column 15: the value can't be 0", "such as 2"),
    ("shares: {ada: -1}", "shares.ada", "-1.0 is out of range", "from 0.000000001"),
    ("terms: []", "terms", "line 1, column 8: invalid number of terms (0)", "1 to 64"),
    ("terms: [{}]", "terms[0]", "invalid value", "{label: team}"),
    ("terms: [{term: age, label: x}]", "terms[0]", "invalid value", "either"),
    ("terms: [{term: age, wieght: 1}]", "terms[0].wieght", #"did you mean "weight"?"#, "unknown key"),
    ("terms: [{term: age, weight: heavy}]", "terms[0].weight", #"invalid value "heavy""#, "a number"),
    ("terms: [{term: age, weight: 1e300}]", "terms[0].weight", "out of range", "1000000000"),
    ("terms: [{term: age, values: {a: 1}}]", "terms[0].values", "only a label", "leave it out"),
    ("terms: [{label: team, values: {a: b}}]", "terms[0].values.a", #"invalid value "b""#, "a number"),
    ("weights: 1", "weights", #"unknown key "weights""#, "terms, shares"),
    ("- 1", "", "invalid value", "\"terms\""),
  ])
  func `a mistake is refused with its field and a correction`(
    text: String,
    field: String,
    problem: String,
    right: String
  ) {
    do {
      let criteria = try readCriteria(Array(text.utf8))
      Issue.record("\(text) is read as \(criteria)")
    } catch {
      #expect(error.field == field, "\(error)")
      #expect(error.text.contains(problem) && error.text.contains(right), "\(error.text)")
    }
  }
}
