import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Output to files", .timeLimit(.minutes(2))) struct OutputFileTests {
    @Test func `the error output ends with the reason of a stop, and the stored tail doesn't`() async throws {
      try await TemporaryCluster.run { cluster in
        let ended = try await cluster.shell(
          #"""
          wait='printf half >&2; touch $0; sleep 1000'
          reeve submit -q --id kept -- sh -c "$wait" a >/dev/null
          reeve submit -q --id filed --stderr err -- sh -c "$wait" b >/dev/null
          until [ -e a ] && [ -e b ]; do sleep 0.05; done
          reeve cancel kept filed >&2; reeve wait -q kept filed
          reeve submit -q --id late --time 200ms --wait -- sleep 1000 >/dev/null
          reeve submit -q --id own --wait -- false >/dev/null
          { reeve logs --stderr kept; cat err; reeve logs --stderr late; reeve logs --stderr own; } |
            sed -E 's/ON node-[0-9]+/ON n/; s/AT [-0-9]+T[:0-9]+Z/AT t/'
          """#
        )
        let expected = """
          half
          reeve: error: *** JOB kept ON n CANCELLED AT t ***
          half
          reeve: error: *** JOB filed ON n CANCELLED AT t ***
          reeve: error: *** JOB late ON n CANCELLED AT t DUE TO TIME LIMIT ***

          """
        #expect(ended.stdout == expected, "\(ended)")
        #expect(try await cluster.reeve("show", "late/sleep").stdout.contains("CANCELLED") == false)
      }
    }

    @Test func `output is shown once, however its file is spelled`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let names = [
          ("a", "./a"), ("d//b", "d/b"), ("/dev/stdout", "/dev/stdout"), ("c", "/dev/stdout"),
          ("/proc/self/fd/2", "/dev/stderr"),
        ]
        for (stdout, stderr) in names {
          let command = ["--", "sh", "-c", "echo 1; echo 2 >&2"]
          let ended = try await cluster.reeve(["run", "--stdout", stdout, "--stderr", stderr] + command)
          #expect(ended.stdout + ended.stderr == "1\n2\n", "\(stdout) and \(stderr)")
        }
      }
    }

    @Test func `tasks write to files while they run, and logs read them`() async throws {
      try await TemporaryCluster.run { cluster in
        let script =
          "echo out %{index}; echo err >&2; while [ ! -e go ]; do sleep 0.05; done; echo over; exit 1"
        let options = [
          "--id", "files", "--array", "1-2", "--cpus", "0.1", "--directory", cluster.directory, "--stdout",
          "logs/%{job}-%{index}.txt",
        ]
        let submitted = try await cluster.reeve(["submit"] + options + ["--", "sh", "-c", script])
        #expect(submitted.status == 0, "\(submitted)")
        try await waitUntil("both write") {
          (1...2).allSatisfy { cluster.lines("logs/files-\($0).txt") == ["out \($0)"] }
        }
        let follower = try cluster.begin("logs", "-f", "--stdout", "files.2")
        try await follower.says("out 2\n")
        _ = try cluster.write("", to: "go")
        #expect(try await follower.end().stdout == "out 2\nover\n")
        #expect(try await cluster.reeve("wait", "-q", "files").status == 1)
        let logs = try await cluster.reeve("logs", "files.1")
        #expect(logs.stdout == "out 1\nover\n" && logs.stderr == "err\n", "\(logs)")
        #expect(try await cluster.task("files/sh.1").stdoutTail == "out 1\nover\n")
        try FileManager.default.removeItem(atPath: "\(cluster.directory)/logs/files-1.txt")
        let missing = try await cluster.reeve("logs", "files.1")
        #expect(
          missing.status == 4 && missing.stderr.contains("files-1.txt no longer exists"),
          "\(missing)"
        )
      }
    }

    @Test func `a file that can't be opened fails the task with its name`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let run = try await cluster.reeve("run", "--stdout", "/proc/none/out", "--", "true")
        #expect(run.status == 125 && run.stderr.contains("/proc/none/out: No such file"), "\(run)")
        // The first file was made. The next task in the same slot must not find it.
        let files = ["--sandbox", "--stdout", "made", "--stderr", "/proc/none/err"]
        #expect(try await cluster.reeve(["run"] + files + ["--", "true"]).status == 125)
        let next = try await cluster.reeve("run", "--sandbox", "--", "ls")
        #expect(next.status == 0 && next.stdout.isEmpty, "\(next)")
        let logs = try await cluster.shell(
          """
          reeve submit -q --id file --wait --stderr /proc -- echo hi; reeve logs file; echo $?
          reeve submit -q --id program --wait -- no-such-program; reeve logs program; echo $?
          """
        )
        #expect(logs.stdout == "file\n4\nprogram\n4\n", "\(logs)")
        for reason in ["/proc: Is a directory", "No such file"] {
          #expect(logs.stderr.contains(reason), "\(logs)")
        }
      }
    }

    @Test func `a script for Slurm writes to the files of its options`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "#!/bin/bash\n#SBATCH -J see -o logs/%x_%j.out --mem=50M\necho a; echo b >&2\n"
        let path = try cluster.write(script, to: "a.sh")
        let options = ["--id", "one", "--directory", cluster.directory]
        let submitted = try await cluster.reeve(["submit", "--wait"] + options + [path])
        #expect(submitted.status == 0 && !submitted.stderr.contains("ignored"), "\(submitted)")
        #expect(cluster.lines("logs/see_1.out") == ["a", "b"])
        let logs = try await cluster.reeve("logs", "one")
        #expect(logs.stdout == "a\nb\n" && logs.stderr.isEmpty, "\(logs)")
      }
    }
  }
}
