import ReeveTestSupport
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Run", .timeLimit(.minutes(2))) struct RunTests {
    @Test func `run separates output and errors, and returns the command's exit code`() async throws {
      try await TemporaryCluster.run { cluster in
        let good = try await cluster.reeve("run", "--", "sh", "-c", "echo out; echo err >&2")
        #expect(good.status == 0 && good.stdout == "out\n" && good.stderr == "err\n", "\(good)")
        let bad = try await cluster.reeve("run", "--", "sh", "-c", "echo out; echo err >&2; exit 7")
        #expect(bad.status == 7 && bad.stdout == "out\n" && bad.stderr == "err\n", "\(bad)")
      }
    }

    @Test func `run returns 128 + n if signal n ended the command`() async throws {
      try await TemporaryCluster.run { cluster in
        for signal in [9, 15] as [Int32] {
          let ended = try await cluster.reeve("run", "--", "sh", "-c", "kill -\(signal) $$")
          #expect(ended.status == 128 + signal && ended.stderr.contains("signal"), "\(ended)")
        }
      }
    }

    @Test func `run returns 127 for a missing program, and 126 for a file that isn't one`() async throws {
      try await TemporaryCluster.run { cluster in
        let missing = try await cluster.reeve("run", "--", "no-such-program")
        #expect(missing.status == 127 && missing.stderr.contains("No such file"), "\(missing)")
        #expect(missing.stderr.contains("\"no-such-program\""), "\(missing)")
        let near = try await cluster.shell("echo >near.sh; reeve run -- near.sh")
        #expect(near.stderr.contains("chmod +x near.sh"), "\(near)")
        let text = try cluster.write("only text\n", to: "text")
        let none = try await cluster.reeve("run", "--", text)
        #expect(none.status == 126 && none.stderr.contains("ermission denied"), "\(none)")
      }
    }

    @Test func `a relative program that the sandbox lacks gets the next step`() async throws {
      try await TemporaryCluster.run { cluster in
        let ended = try await cluster.shell(
          """
          echo '#!/bin/sh' >scan.sh; chmod +x scan.sh
          reeve run --checkpoint state -- ./scan.sh
          reeve submit --sandbox --wait -- ./scan.sh
          reeve run --sandbox -- scan.sh; reeve run -- ./other.sh
          """
        )
        #expect(ended.stderr.ranges(of: "The task starts in its sandbox").count == 2, "\(ended)")
      }
    }

    @Test func `a script with Windows line endings or without its interpreter gets a hint`() async throws {
      try await TemporaryCluster.run { cluster in
        let ended = try await cluster.shell(
          #"""
          mkdir code; cd code
          printf '#!/bin/sh\r\ntrue\r\n' >direct; printf '#!/usr/bin/env sh\r\ntrue\r\n' >searched
          echo '#!/no/shell' >foreign; echo true >bare; chmod +x *
          for script in direct searched foreign bare; do reeve run -- ./$script; done
          reeve run --upload . -- ./direct
          """#
        )
        #expect(ended.stderr.ranges(of: "has Windows line endings").count == 3, "\(ended)")
        #expect(ended.stderr.ranges(of: "the interpreter in its first line").count == 1, "\(ended)")
        #expect(ended.stderr.ranges(of: "needs a first line such as #!").count == 1, "\(ended)")
      }
    }

    @Test func `a command gets its arguments, variables and directory unchanged`() async throws {
      try await TemporaryCluster.run { cluster in
        let words = try await cluster.reeve("run", "--", "printf", "<%s>", "a b", "", "ü", "$HOME", "-x")
        #expect(words.stdout == "<a b><><ü><$HOME><-x>")
        let script = "echo $MODE $REEVE_JOB_ID $REEVE_TASK_ID; pwd"
        let ended = try await cluster.reeve(
          "run",
          "--id",
          "mine",
          "--env",
          "MODE=fast x",
          "--directory",
          "/usr",
          "--",
          "sh",
          "-c",
          script
        )
        #expect(ended.stdout == "fast x mine sh\n/usr\n")
      }
    }

    @Test func `a command starts in the current directory, with the variables that programs need`()
      async throws
    {
      try await TemporaryCluster.run { cluster in
        let ended = try await cluster.shell(
          """
          mkdir -p data; echo 'echo "$0 $1"' >job.sh; export VIRTUAL_ENV=/venv LC_TIME=C.UTF-8 PATH="$PATH:/mine" OTHER=1
          reeve run -- sh job.sh here
          reeve run --directory data -- pwd | grep -c "^$PWD/data$"
          reeve run --sandbox -- ls -A
          reeve run -- sh -c 'echo "$VIRTUAL_ENV $LC_TIME ${OTHER-unset}"; case $PATH in *:/mine*) echo found; esac'
          reeve run --env LC_TIME=C --env-all -- sh -c 'echo "$LC_TIME $OTHER $REEVE_ADDRESS"'
          echo 'tasks: [{command: "cat job.sh; echo $VIRTUAL_ENV"}]' >job.yaml
          reeve submit -q --id filed --wait -f job.yaml; reeve logs filed
          """
        )
        #expect(
          ended.stdout
            == "job.sh here\n1\n/venv C.UTF-8 unset\nfound\nC 1 \nfiled\necho \"$0 $1\"\n/venv\n",
          "\(ended)"
        )
      }
    }

    @Test func `a script for Slurm gets all variables and functions of its submitter`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          #"""
          greet() { if true; then
            echo "hello $1"; fi; }
          export -f greet; export MULTI=$'a\nb;c' EMPTY= SLURM_NTASKS=9
          printf '#!/bin/bash\n#SBATCH --mem=50M\ngreet you; echo "$MULTI|${EMPTY-unset}"\n' >all.sh
          printf '#!/bin/bash\n#SBATCH --export=NONE\necho "${MULTI-unset}"\n' >none.sh
          for script in all none; do reeve submit -q --id $script --wait $script.sh; reeve logs $script; done
          """#
        )
        #expect(ended.stdout == "all\nhello you\na\nb;c|\nnone\nunset\n", "\(ended)")
      }
    }

    @Test func `commands, scripts and job files get the umask of their submitter`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          #"""
          printf '#!/bin/sh\n#SBATCH -o log\ntouch team\n' >job.sh
          echo '{"tasks": [{"command": ["touch", "public"]}]}' >job.json
          (umask 077; reeve run -n -- touch private)
          (umask 002; reeve submit -q --wait job.sh >/dev/null)
          (umask 000; reeve submit -q --wait -f job.json >/dev/null)
          stat -c %a private team log public
          """#
        )
        #expect(ended.stdout == "600\n664\n664\n666\n", "\(ended)")
      }
    }

    @Test func `a signal before the time limit lets a Slurm script save its state`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          #"""
          printf '#!/bin/bash\n#SBATCH --time=1 --signal=B:USR1@57\ntrap "echo saved; exit 0" USR1\nsleep 50 & wait\n' >save.sh
          reeve submit -q --id save --wait save.sh; echo $?; reeve logs save
          """#
        )
        #expect(ended.stdout == "save\n0\nsaved\n", "\(ended)")
      }
    }

    @Test func `a node without the directory fails the task, and the message names a solution`() async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.reeve("run", "--directory", "/no/such/place", "--", "true")
        #expect(ended.status == 125, "\(ended)")
        for word in ["could-not-start", "\"/no/such/place\"", "--upload", "--sandbox"] {
          #expect(ended.stderr.contains(word), "\(ended)")
        }
        let gone = try await cluster.shell("mkdir gone; cd gone; rmdir ../gone; reeve run -- true; echo $?")
        #expect(gone.stdout == "2\n" && gone.stderr.contains("current directory"), "\(gone)")
      }
    }

    @Test(arguments: [SIGINT, SIGTERM, SIGHUP])
    func `a signal to run cancels the task and waits for its end`(signal: Int32) async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "trap 'sleep 0.3; echo bye; exit 7' TERM; echo begun; sleep 600 & wait"
        let run = try cluster.begin("run", "--id", "long", "--", "sh", "-c", script)
        try await run.says("begun")
        run.send(signal)
        let ended = try await run.end()
        #expect(ended.status == 128 + signal && ended.stdout == "begun\nbye\n", "\(ended)")
        #expect(ended.stderr.contains("cancelling the job"), "\(ended)")
        #expect(try await cluster.task("long/sh").state == "cancelled")
      }
    }

    @Test func `exit code 141 gets a hint about head`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.reeve(
          "run",
          "-n",
          "--",
          "bash",
          "-o",
          "pipefail",
          "-c",
          "yes | head -1"
        )
        #expect(ended.status == 141 && ended.stderr.contains("such as `head`"), "\(ended)")
      }
    }

    @Test func `a task whose output nobody reads any more is cancelled`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell("reeve run --id endless -- yes | head -1; echo ${PIPESTATUS[0]}")
        #expect(ended.stdout == "y\n141\n" && ended.stderr.isEmpty, "\(ended)")
        #expect(try await cluster.task("endless/yes").state == "cancelled")
      }
    }

    @Test func `with nohup, run ignores the end of its terminal`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let go = "\(cluster.directory)/go"
        let script = "echo begun; while [ ! -e \(go) ]; do sleep 0.05; done; echo over"
        let run = try cluster.program(
          "/usr/bin/nohup",
          [try Built.reeve(), "run", "--", "sh", "-c", script],
          environment: [:]
        )
        try await run.says("begun")
        run.send(SIGHUP)
        _ = try cluster.write("", to: "go")
        let ended = try await run.end()
        #expect(ended.status == 0 && ended.stdout == "begun\nover\n", "\(ended)")
      }
    }

    @Test func `with --keep, Ctrl-C leaves the job running and says how to follow it`() async throws {
      try await TemporaryCluster.run { cluster in
        let go = "\(cluster.directory)/go"
        let script = "echo begun; while [ ! -e \(go) ]; do sleep 0.05; done; echo over"
        let run = try cluster.begin("run", "--id", "long", "--keep", "--", "sh", "-c", script)
        try await run.says("begun")
        run.send(2)
        let interrupted = try await run.end()
        #expect(
          interrupted.status == 130 && interrupted.stderr.contains("reeve logs -f long"),
          "\(interrupted)"
        )
        #expect(try await cluster.job("long").state == "running")

        let wait = try cluster.begin("wait", "long")
        try await waitUntil("it waits") { Processes.handles(2, wait.pid) }
        wait.send(2)
        let waited = try await wait.end()
        #expect(waited.status == 130 && waited.stderr.contains("reeve wait long"), "\(waited)")

        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "long").status == 0)
        #expect(try await cluster.reeve("logs", "long").stdout == "begun\nover\n")
      }
    }
  }
}
