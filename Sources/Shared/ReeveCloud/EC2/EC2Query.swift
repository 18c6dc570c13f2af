/// The parameters of a request to EC2. Their names are paths with dots, and lists count from 1.
struct EC2Query {
  private(set) var parameters: [String: String]

  init(_ parameters: [String: String] = [:]) { self.parameters = parameters }

  /// `nil`: the request doesn't have the parameter.
  subscript(name: String) -> String? {
    get { parameters[name] }
    set { parameters[name] = newValue }
  }

  mutating func set(_ list: String, to values: [String]) {
    for (i, value) in values.enumerated() { self["\(list).\(i + 1)"] = value }
  }

  /// Adds the parameters of a nested structure.
  mutating func set(_ structure: String, to members: EC2Query) {
    for (name, value) in members.parameters { self["\(structure).\(name)"] = value }
  }

  /// Restricts an answer to resources that have one of the values of each field, and all tags.
  mutating func filter(by fields: [String: [String]] = [:], tags: [String: String] = [:]) {
    let filters = fields.map { ($0.key, $0.value) } + tags.map { ("tag:\($0.key)", [$0.value]) }
    for (i, (name, values)) in filters.sorted(by: { $0.0 < $1.0 }).enumerated() {
      self["Filter.\(i + 1).Name"] = name
      set("Filter.\(i + 1).Value", to: values)
    }
  }

  /// Tags the resources of these kinds that the request creates.
  mutating func tag(_ kinds: [String], with tags: [String: String]) {
    for (i, kind) in kinds.enumerated() {
      let specification = "TagSpecification.\(i + 1)"
      self["\(specification).ResourceType"] = kind
      for (j, tag) in tags.sorted(by: <).enumerated() {
        set("\(specification).Tag.\(j + 1)", to: EC2Query(["Key": tag.key, "Value": tag.value]))
      }
    }
  }
}
