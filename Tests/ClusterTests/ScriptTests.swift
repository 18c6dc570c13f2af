import Testing

extension ClusterTests.ParallelTests {
  @Suite("Scripts", .timeLimit(.minutes(2))) struct ScriptTests {
    @Test func `a script can wait for a task in Slurm's notation, and after -- its options get a notice`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = try cluster.write("#!/bin/sh\n#SBATCH -d afterok:1_2\n", to: "job.sh")
        let first = try await cluster.reeve(
          "submit",
          "--priority",
          "-5",
          "--array",
          "1-2",
          "--",
          "sh",
          script
        )
        #expect(first.status == 0 && first.stderr.contains("are ignored after --"), "\(first.stderr)")
        let second = try await cluster.reeve("submit", "--wait", script)
        #expect(second.status == 0 && !second.stderr.contains("ignored"), "\(second.stderr)")
      }
    }

    @Test func `a script is submitted with its arguments, its variables and its #REEVE options`() async throws
    {
      try await TemporaryCluster.run { cluster in
        let script = try cluster.write(
          """
          #!/usr/bin/env -S python3 -u
          #REEVE --name picture --cpus 0.5 --sandbox
          #REEVE --env "MODE=very fast" --env SIZE=1
          import os, sys
          print(sys.argv[1:], os.environ["MODE"], os.environ["SIZE"], os.listdir("."))
          sys.exit(3)
          """,
          to: "picture.py"
        )
        let ended = try await cluster.reeve(
          "submit",
          "--id",
          "picture",
          "--wait",
          "-q",
          "--env",
          "SIZE=2",
          script,
          "--tile",
          "a b"
        )
        #expect(ended.status == 3, "\(ended)")
        let logs = try await cluster.reeve("logs", "picture")
        #expect(logs.stdout == "['--tile', 'a b'] very fast 2 ['.reeve-picture.py']\n", "\(logs)")
        let left = try await cluster.reeve("ls", "picture")
        #expect(left.status == 4 && left.stderr.contains("has no files"), "\(left)")
        let listed = try await cluster.reeve("ps", "--all", "-o", "csv")
        #expect(listed.stdout.contains("picture"))
      }
    }

    @Test func `a Slurm script finds its variables, and runs in the directory where it was submitted`()
      async throws
    {
      try await TemporaryCluster.run { cluster in
        let script = try cluster.write(
          """
          #!/bin/bash -l
          #SBATCH --job-name=train -c 1 --ntasks=2
          #SBATCH --mem=64M --time=10 --export=NONE,MODE=fast
          #SBATCH --partition=gpu
          echo "$SLURM_JOB_ID $SLURM_JOB_NAME $SLURM_CPUS_PER_TASK $SLURM_MEM_PER_NODE $MODE"
          [ "$PWD" = "$SLURM_SUBMIT_DIR" ] && pwd
          srun --label sh -c 'echo $SLURM_PROCID of $SLURM_NTASKS' | sort
          """,
          to: "train.sh"
        )
        let ended = try await cluster.reeve("submit", "--id", "t-1", "--wait", script, "a b")
        #expect(ended.status == 0, "\(ended)")
        let shown = try await cluster.reeve("show", "t-1").stdout
        #expect(shown.contains(/\ncommand +train.sh 'a b'\n/), "\(shown)")
        let lines = try await cluster.reeve("logs", "t-1").stdout.split(separator: "\n")
        #expect(lines.count == 4 && lines[0] == "1 train 1 64 fast", "\(lines)")
        #expect(lines.suffix(2) == ["0: 0 of 2", "1: 1 of 2"], "\(lines)")
      }
    }
  }
}
