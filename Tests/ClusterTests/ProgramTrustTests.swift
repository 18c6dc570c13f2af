import Glibc
import ReeveModel
import ReeveRuntime
import Testing

extension ClusterTests.ParallelTests {
  @Suite(
    "Programs of masters and agents",
    .timeLimit(.minutes(3)),
    .enabled(if: geteuid() == 0, "only root can give files to other users")
  )
  struct ProgramTrustTests {
    private let setup = "umask 022; mkdir -p a/b; echo '#!/bin/sh' >a/b/p; chmod +x a/b/p\n"

    @Test(arguments: [
      "chown nobody a/b/p", "chown nobody a", "chmod o+w a/b/p", "chmod o+w a", "chgrp daemon a; chmod g+w a",
      "rm a/b/p; chmod 1777 a/b", "mkdir -m 777 c; ln -s /bin/true c/p; ln -sf ../../c/p a/b/p",
      "touch i; chown nobody i; echo \"#!$PWD/i -x\" >a/b/p",
    ])
    func `a program that another user could replace is rejected`(change: String) async throws {
      try await TemporaryCluster.prepare { files in
        let path = "\(files.directory)/work/a/b/p"
        #expect(try await files.shell(setup).status == 0)
        try FileTrust.check(program: path, field: "")
        #expect(try await files.shell(change).status == 0)
        #expect(throws: Refusal.self) { try FileTrust.check(program: path, field: "") }
        #expect(throws: Refusal.self) {
          try FileTrust.check(command: "true && A=1 sh -e '\(path)'", field: "")
        }
        try FileTrust.check(command: "test -e \(path) >/dev/null", field: "")
      }
    }

    @Test func `a credential process of another user isn't run`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let work = "\(cluster.directory)/work"
        _ = try await cluster.shell(setup + "echo 'touch \(work)/ran' >> a/b/p; chown nobody a/b/p")
        let config = try cluster.write(
          "[default]\nregion = x\ncredential_process = \(work)/a/b/p\n",
          to: "aws"
        )
        try await cluster.start(
          "--allow-input",
          "s3://bucket",
          environment: [
            "AWS_CONFIG_FILE": config, "AWS_ENDPOINT_URL": "http://127.0.0.1:1",
          ]
        )
        let ended = try await cluster.shell("reeve run -n --input s3://bucket/key -- true; ls")
        #expect(ended.stderr.contains("belongs to the user nobody") && ended.stdout == "a\n", "\(ended)")
      }
    }

    @Test func `tar runs in a control group with the limits of its attempt`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let work = "\(cluster.directory)/work"
        _ = try await cluster.shell(
          """
          umask 022; mkdir bin project; touch project/file
          cat > bin/tar <<'END'
          #!/bin/sh
          own() { sed -n "s/^[0-9]*:$1://p" /proc/self/cgroup; }
          cat /sys/fs/cgroup/memory$(own memory)/memory.limit_in_bytes /sys/fs/cgroup$(own '')/memory.max \\
            >> \(work)/limits 2> /dev/null
          PATH=/usr/bin:/bin exec tar "$@"
          END
          chmod +x bin/tar
          """
        )
        try await cluster.start(environment: ["PATH": "\(work)/bin:/usr/bin:/bin"])
        if cluster.log("node-0").contains("task limits not enforced") {
          try Test.cancel("needs control groups")
        }
        // The upload is unpacked twice. The checkpoint is saved after the time limit, and restored.
        let ended = try await cluster.shell(
          """
          reeve submit -q --wait --memory 200MiB --upload project --checkpoint state --time 2s --retries 1 \\
            --retry-delay 0s -- sh -c '[ -e state/a ] && exit; trap "touch state/a; exit 1" TERM; sleep 600 & wait' >&2
          uniq -c limits
          """
        )
        #expect(ended.stdout.split(whereSeparator: \.isWhitespace) == ["4", "\(200 << 20)"], "\(ended)")
      }
    }

    @Test func `providers, drivers and health checks of another user are rejected`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          setup + """
            chown -R nobody a
            {
              reeve pools set p --provider $PWD/a/b/p --cpus 1 --memory 1GiB
              reeve up --data other --driver own=$PWD/a/b/p
              reeve up --data other --health-check $PWD/a/b/p
            } 2>&1 | grep -c 'belongs to the user nobody'
            """
        )
        #expect(ended.stdout == "3\n", "\(ended)")
      }
    }
  }
}
