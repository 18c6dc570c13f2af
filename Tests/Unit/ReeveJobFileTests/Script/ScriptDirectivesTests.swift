import ReeveJobFile
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scripts: options in comments") struct ScriptDirectivesTests {
  private func read(_ lines: String) throws -> ScriptDirectives {
    try Script.read(Array("#!/bin/sh\n\(lines)\n".utf8)).directives
  }

  private func slurm(_ options: String) throws -> SlurmRequest {
    try read("#SBATCH \(options)").slurmRequest()
  }

  private func refusal(_ options: String) throws -> String {
    try #require(throws: Refusal.self) { try slurm(options) }.text
  }

  @Test func `#REEVE lines are split by shell rules`() throws {
    let read = try read(
      """
      # a comment
      #REEVE --cpus 4 --time=10m   # why
      #REEVE --env "A=b c" --label 'x=\\y' --env B=\\"q\\" --name ''

      #REEVE
      """
    )
    #expect(
      read.reeveLines.map(\.value) == [
        ["--cpus", "4", "--time=10m"],
        ["--env", "A=b c", "--label", "x=\\y", "--env", "B=\"q\"", "--name", ""], [],
      ]
    )
    #expect(read.reeveLines.map(\.line) == [3, 4, 6] && !read.isForSlurm && read.notices.isEmpty)
  }

  @Test func `options after the first command are ignored with a notice`() throws {
    let read = try read(
      "#SBATCH -c 2\n ## SBATCH\n##SBATCH -c 3\n#SBATCHER\n #SBATCH -c 4\necho\n#SBATCH -c 5\n#REEVE x"
    )
    #expect(try read.slurmRequest().allocation.cpuMillis == 2_000 && read.reeveLines.isEmpty)
    #expect(
      read.notices == [
        "line 8: the #SBATCH line is ignored, because it comes after the first command",
        "line 9: the #REEVE line is ignored, because it comes after the first command",
      ]
    )
  }

  @Test func `an unclosed quote is refused`() throws {
    let refusal = try #require(throws: Refusal.self) { try read("#REEVE --name \"x") }
    #expect(refusal == Refusal(.syntax, "line 2: unterminated quote \"", hint: "add the closing quote"))
  }

  @Test func `the common options of Slurm are read, long and short`() throws {
    let long = try read(
      """
      #SBATCH --job-name=train --cpus-per-task 4 --mem=4G
      #SBATCH --time=1-12:00:00 --nice=50 --no-requeue --chdir=/data --tmp=10G --export=ALL,MODE=fast,HOME
      #SBATCH --ntasks=1 --nodes=1-1 --ntasks-per-node=1
      """
    ).slurmRequest()
    #expect(long[.jobName]?.value == "train")
    #expect(long.allocation.cpuMillis == 4_000 && long.disk == 10 << 30)
    #expect(long.allocation.memoryBytes(cpuMillis: 4_000) == 4 << 30)
    #expect(long.time == .seconds(36 * 3_600) && long.priority == -50)
    #expect(long.onNodeLoss == .fail && long[.chdir]?.value == "/data")
    #expect(long.exports.exportsAll == true && long.exports.names == ["MODE=fast", "HOME"])
    let short = try slurm("-J train -c4 -t 90 -D /data -n 1 -N1 -H")
    #expect(short[.jobName]?.value == "train" && short.allocation.cpuMillis == 4_000 && short[.hold] != nil)
    #expect(short.time == .seconds(5_400) && short.notices.isEmpty)
  }

  @Test(
    arguments: [
      ("90", 5_400), ("1:30", 90), ("120:00", 7_200), ("1:00:00", 3_600), ("2-0", 172_800), ("1-12", 129_600),
      ("0-1:30", 5_400), ("1-2:3:4", 93_784),
    ] as [(String, Int64)]
  )
  func `times have the formats of Slurm`(text: String, seconds: Int64) throws {
    #expect(try slurm("-t \(text)").time == .seconds(seconds))
  }

  @Test(arguments: ["0", "0:00", "-1", "infinite", "UNLIMITED"]) func `these times mean no limit`(
    text: String
  ) throws {
    #expect(try slurm("-t 5 --time=\(text)").time == nil)
  }

  @Test(
    arguments: [("512", 512 << 20), ("4G", 4 << 30), ("4gb", 4 << 30), ("2048K", 2 << 20), ("1T", 1 << 40)]
      as [(
        String, Int64
      )]
  )
  func `sizes have the formats of Slurm`(text: String, bytes: Int64) throws {
    #expect(try slurm("--mem=\(text)").allocation.memoryBytes(cpuMillis: 3_000) == bytes)
    let each = try slurm("--mem=1G --mem-per-cpu=\(text)").allocation
    #expect(each.memoryBytes(cpuMillis: 2_500) == 3 * bytes)
  }

  @Test func `arrays and dependencies are read`() throws {
    #expect(try slurm("--array=0-9,15,20-40:7%4").array == "0-9,15,20-40:7%4")
    #expect(try slurm("--array=[1-10]%2").array == "1-10%2")
    let all = try slurm("-d afterok:a:b,afterany:c,afternotok:d,aftercorr:e").dependencies.targets
    #expect(
      all.map { "\($0.kind.words) \($0.job)" } == [
        "succeeded a", "succeeded b", "ended c", "unsuccessful d", "each e",
      ]
    )
  }

  @Test func `the last value of a repeated option counts`() throws {
    let read = try read("#SBATCH -c 2 --requeue\n#SBATCH -c 3 --no-requeue").slurmRequest()
    #expect(
      read.allocation.cpuMillis == 3_000 && read.onNodeLoss == .fail
    )
  }

  @Test(
    arguments: [
      ("B:USR1@55", "B:USR1@55s", nil), ("USR2@90", "USR2@90s", "USR2"),
      ("R:SIGTERM@120", "SIGTERM@120s", "TERM"), ("10", "10@60s", "USR1"),
    ] as [(String, String, String?)]
  )
  func `--signal is a warning before the time limit for the steps, or also for the shell`(
    text: String,
    warning: String,
    stepSignal: String?
  ) throws {
    let read = try slurm("-t 5 --signal=\(text)")
    #expect(read.stepSignal == stepSignal)
    #expect(try read.warning == TimeWarning.parse(warning, field: "") && read.notices.isEmpty)
  }

  @Test(
    arguments: [
      ("out.txt", "out.txt", "out.txt"), ("%j.out", "%{SLURM_JOB_ID}.out", "%{SLURM_JOB_ID}.out"),
      (
        "/l/%x_%A_%4a", "/l/train_%{SLURM_ARRAY_JOB_ID}_4294967294",
        "/l/train_%{SLURM_ARRAY_JOB_ID}_%{index:4}"
      ),
      ("%u-%N-%t-%%", "ann-%{node}-0-%", "ann-%{node}-0-%"),
    ] as [(String, String, String)]
  )
  func `file names of Slurm get placeholders`(name: String, alone: String, inArray: String) throws {
    for option in ["-o \(name)", "--output=\(name)"] {
      let file = try #require(try slurm(option).output)
      #expect(file.path(jobName: "train", user: "ann", isArray: false) == alone)
      #expect(file.path(jobName: "train", user: "ann", isArray: true) == inArray)
      #expect(file.isSharedByArray == (alone == inArray && !name.contains("%j")))
    }
    #expect(try slurm("-e \(name)").error != nil && slurm("-e \(name)").output == nil)
  }

  @Test func `an empty value restores the default`() throws {
    let request = try slurm("-c 2 -a 1-3 --gres=gpu -p x --array= --gres= -p")
    #expect(request.array == nil && request[.partition] == nil)
    #expect(request.allocation.gpus == 0 && request.allocation.cpuMillis == 2_000)
  }

  @Test func `quotes protect the commas of exported values`() throws {
    #expect(try slurm(#"--export="A='x, y',B=it's,C""#).exports.names == ["A=x, y", "B=it's", "C"])
  }

  @Test func `output is appended if a script asks for it`() throws {
    #expect(try slurm("--open-mode=append").appendsOutput == true)
    #expect(try slurm("--open-mode=truncate").appendsOutput == false)
  }

  @Test func `an option that only tunes is ignored with a notice`() throws {
    #expect(try slurm("--wckey=a").notices == ["line 2: --wckey is ignored: Reeve has no such feature"])
  }

  @Test func `an ignored option that changes the meaning causes a warning`() throws {
    let warnings = try slurm("--overcommit").warnings
    #expect(warnings == ["line 2: --overcommit is ignored: each process gets its CPUs"])
  }

  @Test(
    arguments: [
      (
        "--container=x",
        "line 2: #SBATCH --container: not supported; use `reeve submit --image IMAGE` instead"
      ),
      (
        "--job-nmae=x",
        #"line 2: #SBATCH: unrecognized option '--job-nmae=x'; did you mean "--job-name"?"#
      ),
      (
        "-Z 1",
        "line 2: #SBATCH: invalid option -- 'Z'; correct or remove it"
      ),
      ("x", #"line 2: #SBATCH "x" isn't an option"#), ("-", #"line 2: #SBATCH "-" isn't an option"#),
      ("--requeue=1", "line 2: #SBATCH: option '--requeue' doesn't allow an argument; correct or remove it"),
      ("-c", #"line 2: #SBATCH -c: "" is out of range; use a whole number from 1 to 1000000"#),
      ("-c 0", #"line 2: #SBATCH -c: "0" is out of range; use a whole number from 1 to 1000000"#),
      ("-c 2.5", #"line 2: #SBATCH -c: "2.5" is out of range; use a whole number from 1 to 1000000"#),
      (
        "--mem=4X", #"line 2: #SBATCH --mem: invalid size "4X"; use a form such as 512M or 4G"#
      ),
      ("--mem=99999999T", #"line 2: #SBATCH --mem: size "99999999T" is more than 1EiB"#),
      (
        "--signal=KILL@60",
        #"line 2: #SBATCH --signal: invalid signal "KILL@60"; use a form such as USR1@60; signals: HUP, INT, QUIT, USR1, USR2, ALRM, TERM, CONT, URG, WINCH"#
      ),
      ("-o %q", #"line 2: #SBATCH -o: unknown pattern %q in "%q"; use %j, %A, %a, %x, %u or %N"#),
      ("--open-mode=w", #"line 2: #SBATCH --open-mode: invalid mode "w"; use append or truncate"#),
      ("--nice=9999999", #"line 2: #SBATCH --nice: "9999999" is out of range; use -1000000 to 1000000"#),
      ("--export==x", #"line 2: #SBATCH --export: "=x" has no name; use NAME=VALUE"#),
    ] as [(String, String)]
  )
  func `options that would change the script's meaning are refused`(options: String, message: String) throws {
    #expect(try refusal(options) == message)
  }

  @Test(arguments: [
    "", "x", "-5", "1:", ":1", "1-", "1:2:3:4", "1-2:3:4:5", "1.5", "1h", "99999999999",
  ])
  func `an invalid time is refused`(text: String) throws {
    let message = try refusal("--time=\(text)")
    #expect(message.hasPrefix("line 2: #SBATCH --time: ") && message.contains(" \(text.quoted)"))
  }

  @Test(arguments: [
    "a", "5-1", "1-2-3", "1:2", "1-9:0", "0-9%0", "0-9%", "1,,2", "-1", "1-9:",
  ])
  func `an invalid array is refused`(text: String) throws {
    #expect(
      try refusal("--array=\(text)").hasPrefix("line 2: #SBATCH --array: invalid array \(text.quoted):")
    )
  }

  @Test(arguments: [
    "afterok", "singleton?after:1", "after:1+5", "afterok:", "afterok:a/b", "afterok:1?afterok:2,afterok:3",
  ])
  func `an invalid dependency is refused`(text: String) throws {
    #expect(try refusal("--dependency=\(text)").hasPrefix("line 2: #SBATCH --dependency: "))
  }

  @Test(.slow) func `five thousand damaged scripts are read or refused, and none crashes`() throws {
    let script = """
      #!/bin/bash -e
      #SBATCH -c 4 --mem=4G -t 1-12:00:00 --array=0-9,20-40:7%4 --nice=-5
      #SBATCH -d afterok:a:b,afterany:c --signal=B:TERM@60 --export=ALL,A=1 -J "a b" -p x
      #REEVE --cpus 2 --env 'A=b c'
      echo
      """
    var dice = SeededRandom(99)
    var refused = 0
    for _ in 0..<5_000 {
      var bytes = Array(script.utf8)
      for _ in 0..<Int.random(in: 1...4, using: &dice) {
        MutationTests.damage(&bytes, "#-=:,%@'\"\\ \n9", &dice)
      }
      do throws(Refusal) { _ = try Script.read(bytes).directives.slurmRequest() } catch { refused += 1 }
    }
    #expect(refused > 1_000 && refused < 5_000)
  }
}
