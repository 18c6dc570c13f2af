package import ReeveModel

/// Reads a workflow in WfFormat (WfCommons), which may be gzipped.
///
/// Schemas 1.5 and 1.6 separate the plan from the execution. Schemas up to 1.4 have one flat list.
///
/// Unknown keys are ignored, because other programs add their own. Edges can be given on either side. They
/// contain IDs, or names in the flat list. Files with the same ID are the same file.
/// - Throws: a refusal with the position in the unpacked file.
package func readWorkflow(_ bytes: [UInt8]) throws(Refusal) -> Workflow {
  let document = try JSONParser.parse(try unzipped(bytes))
  var reader = WorkflowReader(document: document)
  return try reader.workflow()
}

struct WorkflowReader {
  let document: Document
  /// The sizes of files by their IDs. The flat list gives sizes with each task instead.
  var sizes: [String: Int64] = [:]
  private var tasks: [Workflow.Task] = []
  /// The node of each task that holds its edges.
  private var nodes: [Int] = []
  private var isFlat = false
  private var byID: [String: Int] = [:]
  /// The index of each task by its name. `nil`: several tasks have this name.
  private var byName: [String: Int?] = [:]

  init(document: Document) { self.document = document }

  mutating func workflow() throws(Refusal) -> Workflow {
    guard let body = document.member("workflow", of: 0), document.kind(body) == .object else {
      throw document.refusal(
        .invalid,
        at: 0,
        field: "workflow",
        "the object \"workflow\" is missing",
        hint: "use a file in WfFormat"
      )
    }
    if let specification = document.member("specification", of: body) {
      try readPlanned(specification, execution: document.member("execution", of: body))
    } else if let list = document.member("tasks", of: body) ?? document.member("jobs", of: body) {
      try readFlat(list)
    } else {
      throw document.refusal(
        .invalid,
        at: body,
        field: "workflow",
        "the workflow has neither a \"specification\" nor \"tasks\"",
        hint: "use a file in WfFormat"
      )
    }
    try connect()
    return Workflow(name: try optional("name", of: 0) ?? "", tasks: tasks)
  }

  /// Reads schemas from 1.5: two lists of tasks joined by `id`, in any order, and a list of files.
  private mutating func readPlanned(_ specification: Int, execution: Int?) throws(Refusal) {
    for file in try list(document.member("files", of: specification)) {
      sizes[try required("id", of: file)] = try size(of: file)
    }
    var ran: [String: Int] = [:]
    for task in try list(execution.flatMap { document.member("tasks", of: $0) }) {
      ran[try required("id", of: task)] = task
    }
    for node in try list(document.member("tasks", of: specification)) {
      let id = try required("id", of: node)
      var task = try task(id: id, planned: node, ran: ran[id] ?? node)
      task.inputs = try files(document.member("inputFiles", of: node))
      task.outputs = try files(document.member("outputFiles", of: node))
      try append(task, node)
    }
  }

  /// Reads schemas up to 1.4. Edges contain a task's `name`, which also serves as the ID in older files.
  private mutating func readFlat(_ tasks: Int) throws(Refusal) {
    isFlat = true
    for node in try list(tasks) {
      let name = try required("name", of: node)
      let id = try optional("id", of: node) ?? name
      var task = try task(id: id, planned: node, ran: node)
      for file in try list(document.member("files", of: node)) {
        let key = document.member("id", of: file) == nil ? "name" : "id"
        let entry = Workflow.File(id: try required(key, of: file), size: try size(of: file))
        if try required("link", of: file) == "output" {
          task.outputs.append(entry)
        } else {
          task.inputs.append(entry)
        }
      }
      try append(task, node)
    }
  }

  private mutating func append(_ task: Workflow.Task, _ node: Int) throws(Refusal) {
    if byID.updateValue(tasks.count, forKey: task.id) != nil {
      throw document.refusal(
        .duplicate,
        at: node,
        "duplicate task \(task.id.quoted)",
        hint: "give each task its own ID"
      )
    }
    byName[task.name] = .some(byName[task.name] == nil ? tasks.count : nil)
    tasks.append(task)
    nodes.append(node)
  }

  /// Collects the edges, which are given as parents, as children, or as both.
  private mutating func connect() throws(Refusal) {
    var parents = [Set<Int>](repeating: [], count: tasks.count)
    for (index, node) in nodes.enumerated() {
      for parent in try list(document.member("parents", of: node)) {
        parents[index].insert(try self.index(of: parent))
      }
      for child in try list(document.member("children", of: node)) {
        parents[try self.index(of: child)].insert(index)
      }
    }
    for index in tasks.indices { tasks[index].parents = parents[index].sorted() }
  }

  private func index(of node: Int) throws(Refusal) -> Int {
    let word = try text(node, "parents and children")
    let namedIndex = byName[word].flatMap { $0 }
    if let index = isFlat ? namedIndex ?? byID[word] : byID[word] ?? namedIndex { return index }
    let hint = suggestion(for: word, among: tasks.lazy.map { isFlat ? $0.name : $0.id })
    throw document.refusal(
      .unknownDependency,
      at: node,
      "task \(word.quoted) not found in this workflow",
      hint: hint ?? ""
    )
  }
}
