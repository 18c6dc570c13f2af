import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Jobs: values in shell code") struct ShellValueTests {
  /// Whether a value is rejected at the end of a long list, table and grid. `@` stands for its placeholder.
  private func rejections(of value: String, in command: [String]) throws -> Set<Bool> {
    let values = (0..<4_000).map { "file-\($0)" } + [value]
    let rows = values.map { ValueFields([TaskTemplate.Variable(name: "a", value: $0)]).json }
    let runs = [TaskArray.IndexRun(first: 0, count: UInt32(values.count))]
    var grid = TaskArray(entry: 0, runs: runs)
    grid.grid = try Grid([Grid.Axis("a", PackedStrings(values))], field: "")
    let arrays = [
      ("%{value}", TaskArray(entry: 0, runs: runs, values: PackedStrings(values))),
      ("%{value.a}", TaskArray(entry: 0, runs: runs, values: PackedStrings(rows))), ("%{value.a}", grid),
    ]
    let results = arrays.map { placeholder, array in
      var job = JobSpec(id: JobID("j"))
      job.templates = [TaskTemplate(command: [command[0]])]
      let words = command.dropFirst().map { $0.replacing("@", with: placeholder) }
      job.append(name: "t", template: 0, arguments: words, after: EmptyCollection<UInt32>())
      job.arrays = [array]
      do throws(Refusal) { try job.validatePlaceholders() } catch {
        return error.message.hasSuffix("as code")
      }
      return false
    }
    return Set(results)
  }

  @Test(arguments: [
    ("cat @", "a b"), ("cat @", "a;b"), ("cat @", "a[1]"), ("cat @", "#a"), ("cat @ x", ""),
    ("cat \"@\"", "$a"), ("cat '@'", "it's"), ("echo \"$(cat @)\"", "a b"), ("echo \"$(pwd)\" @", "a b"),
    ("# it's\ncat @", "a b"), ("echo 'a\nb' @", "a b"), ("cat <<E\n'@'\nE", "$a"), ("cat \\\n @", "a b"),
    ("@/run", "a b"), ("echo \\\" @", "a b"),
  ])
  func `a value that the shell would change is rejected`(code: String, value: String) throws {
    #expect(try rejections(of: value, in: TextCommand.shell + [code]) == [true])
  }

  @Test(arguments: [
    ("cat @", "ü/a-1.5,b=c:d~"), ("cat \"@\"", "it's a b"), ("cat '@'", #"{"a": "$b"}"#), ("cat a@.txt", ""),
    ("@", "echo 'a'"), ("cd x && @ >log", "echo a"), ("# @\ntrue", "a b"),
    ("cat <<<x \"$(ls \"@\")\"", "a b"),
  ])
  func `quoted values, plain values and commands pass`(code: String, value: String) throws {
    #expect(try rejections(of: value, in: TextCommand.shell + [code]) == [false])
  }

  @Test(arguments: [
    (["env", "/bin/sh", "-ce", "cat @"], true), (["bash", "run.sh", "-c", "in/@"], false),
    (["sh", "-c", "cat \"$0\"", "in/@"], false), (["cat", "in/@"], false),
  ])
  func `only the code of a shell counts`(command: [String], isRejected: Bool) throws {
    #expect(try rejections(of: "a b", in: command) == [isRejected])
  }
}
