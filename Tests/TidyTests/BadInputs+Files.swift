extension BadInput {
  private static func task(_ fields: String) -> String { "tasks:\n- command: x\n  \(fields)\n" }

  /// Contains one case per kind of error. `MistakenJobFileTests` has all of them.
  static let inJobFiles: [BadInput] = [
    .job("tasks: [", 2, "line 1, column 9", "expected a value"),
    .job([0xff, 0xfe, 0x00], "UTF-16", 2, ["line 1, column 1", "UTF-8"]),
    .job(String(repeating: "[", count: 100_000), 2, "nested more than 100 levels deep"),
    .job(task("memroy: 1GiB"), 3, "tasks[0].memroy", "line 3, column 3", "\"memory\""),
    .job(task("memory: 512"), 3, "tasks[0].memory", "line 3, column 11", "512B is out of range"),
    .job(task("array: 10"), 3, "tasks[0].array", #""0-9" for ten tasks"#),
    .job(task("directory: ~/"), 3, "tasks[0].directory", #""~/" isn't an absolute path"#),
    .job(task("after: [y]"), 3, "tasks[0].after", #"task "y" not found in this job"#),
    .job(
      "tasks: [{id: a, command: x}, {id: a, command: y}]",
      3,
      "tasks[1].id",
      #""a" is already used by tasks[0]"#
    ),
    .job("tasks: [{id: a, command: x, after: [b]}, {id: b, command: y, after: [a]}]", 3, "a", "b", "→"),
  ]

  static let inScripts: [BadInput] = [
    .script("echo hello\n", 2, "\"run.sh\"", "must start with #!"),
    .script("#!\n", 2, "line 1", "names no interpreter"),
    .script("#!/bin/sh\r\n", 2, "line 1", "Windows"),
    .script("#!/bin/sh\n#REEVE --cpuz 4\n", 3, "line 2: #REEVE", "--cpuz", "--cpus"),
    .script("#!/bin/sh\n#REEVE --memory 4\n", 3, "line 2: #REEVE", "--memory", "no unit"),
    .script("#!/bin/sh\n#REEVE echo\n", 3, "line 2: #REEVE", "echo"),
    .script("#!/bin/sh\n#REEVE --help\n", 3, "line 2: #REEVE"),
    .script("#!/bin/sh\n#REEVE --name 'x\n", 2, "line 2", "unterminated quote"),
    .script("#!/bin/sh\n#REEVE --time 0s\n", 3, "time", "invalid time limit"),
    .script(
      "#!/bin/sh\n\n#SBATCH --container=x\n",
      3,
      "line 3: #SBATCH --container",
      "not supported"
    ),
    .script("#!/bin/sh\n#SBATCH --mem=lots\n", 3, "line 2: #SBATCH --mem", "\"lots\"", "4G"),
    .script("#!/bin/sh\n#SBATCH -N 5000\n", 3, "line 2: #SBATCH -N", "needs 5000 nodes", "at most 4096"),
    .script("#!/bin/sh\n#SBATCH -t 1h\n", 3, "line 2: #SBATCH -t", "\"1h\"", "1:30:00"),
    .script("#!/bin/sh\n#SBATCH --array=9-0\n", 3, "line 2: #SBATCH --array", "is descending"),
    .script("#!/bin/sh\n#SBATCH -d expand:7\n", 3, "line 2: #SBATCH -d", "unsupported dependency"),
    .script("#!/bin/sh\n#SBATCH --mem-per-cpu=900T -c 100000\n", 3, "memory", "out of range"),
    .script("#!/bin/sh\n" + String(repeating: "#\n", count: 800_000), 3, "1600010 bytes", "1572864"),
  ]
}
