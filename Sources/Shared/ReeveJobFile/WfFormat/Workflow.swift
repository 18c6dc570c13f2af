/// A recorded workflow: tasks with their run times, resources, files and dependencies.
package struct Workflow: Hashable, Sendable {
  package var name: String
  package var tasks: [Task]

  package struct Task: Hashable, Sendable {
    /// An arbitrary text, unique within the workflow.
    package var id: String
    /// The kind of task, or the id again.
    package var name: String
    /// The run time in seconds. 0: none, or not recorded.
    package var runtime: Double
    /// The number of cores, at least 1. `nil`: not recorded.
    package var coreCount: Int?
    /// The measured peak in bytes, not a request. `nil`: not recorded.
    package var memory: Int64?
    /// The indices of the tasks that this one waited for, sorted and without duplicates.
    package var parents: [Int]
    package var inputs: [File]
    package var outputs: [File]

    package init(
      id: String,
      name: String,
      runtime: Double = 0,
      coreCount: Int? = nil,
      memory: Int64? = nil,
      parents: [Int] = [],
      inputs: [File] = [],
      outputs: [File] = []
    ) {
      self.id = id
      self.name = name
      self.runtime = runtime
      self.coreCount = coreCount
      self.memory = memory
      self.parents = parents
      self.inputs = inputs
      self.outputs = outputs
    }
  }

  package struct File: Hashable, Sendable {
    /// An arbitrary text, often a path.
    package var id: String
    /// The size in bytes. 0: empty, or not recorded.
    package var size: Int64

    package init(id: String, size: Int64) {
      self.id = id
      self.size = size
    }
  }

  package init(name: String, tasks: [Task]) {
    self.name = name
    self.tasks = tasks
  }

  package var edgeCount: Int { tasks.reduce(0) { $0 + $1.parents.count } }
}
