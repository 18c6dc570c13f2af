import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Jobs: warnings about values") struct ValueWarningTests {
  /// The warnings for a shell command, with the values as a grid and as rows of a table.
  private func warnings(_ command: String, _ values: [String] = ["0.1", "0.01"], name: String = "lr") throws
    -> [String]
  {
    let rows = values.map { ValueFields([TaskTemplate.Variable(name: name, value: $0)]).json }
    let table = TaskArray(
      entry: 0,
      runs: [TaskArray.IndexRun(first: 0, count: UInt32(values.count))],
      values: PackedStrings(rows)
    )
    var grid = TaskArray(entry: 0, runs: table.runs)
    grid.grid = try Grid([Grid.Axis(name, PackedStrings(values))], field: "")
    var job = JobSpec(id: JobID("j"))
    job.templates = [TaskTemplate(command: TextCommand.shell)]
    job.append(name: "t", template: 0, arguments: [command], after: EmptyCollection<UInt32>())
    return [grid, table].flatMap { array -> [String] in
      job.arrays = [array]
      return job.valueWarnings.map(\.message)
    }
  }

  @Test(arguments: [
    "{lr}", "${lr}", "$lr", "%{lr}", "%lr", "{{lr}}", "{{ lr }}", "{lr:.3f}", "%(lr)s", "<lr>", "{value.lr}",
    "%{value.lr:.3f}", "%{ value.lr }", "$REEVE_VALUE_lr", "{index}",
  ])
  func `the placeholder of another program gets a warning`(text: String) throws {
    let found = try warnings("train lr=%{value.lr} --out model-\(text).pt")
    #expect(found.count == 2 && found.allSatisfy { $0.contains("isn't replaced") })
  }

  @Test func `a field with the name of a placeholder gets a warning`() throws {
    #expect(try warnings("train --task %{task}", name: "task").count == 2)
  }

  @Test(arguments: [
    "lr=%{value.lr}; echo ${lr}", "export lr=$REEVE_VALUE_LR\necho $lr", "awk '{print $1}' %{value.lr}",
    "echo %%{lr} $lrs %{value.lr} %{index:4}", "find . -exec cp {} %{value.lr} +",
    "for index in 1 2; do echo $index; done",
  ])
  func `scripts can use their own variables`(command: String) throws {
    #expect(try warnings(command).isEmpty)
  }

  @Test(arguments: [
    ["1-5"], ["1..5"], ["{1..5}"], ["1:5"], ["0:1:0.1"], ["1-9:2"], ["-5-5"], ["1e-5..1e-3"], ["1 2 3"],
    ["1,2"], ["range(5)"], ["1-3", "7"], ["1", "...", "9"], ["x%{index}"], ["x{lr}"],
  ])
  func `a value that looks like a range or a placeholder gets a warning`(values: [String]) throws {
    #expect(try warnings("true", values).count == 2)
  }

  @Test(arguments: [
    ["2027-01-04"], ["2027-01"], ["1e-5"], ["-5"], ["1.2.3"], ["16:9"], ["../1"], ["10:30", "11:30"],
    ["64,64", "8,8"], ["{print $1}"],
  ])
  func `dates, numbers and programs get none`(values: [String]) throws {
    #expect(try warnings("true", values).isEmpty)
  }
}
