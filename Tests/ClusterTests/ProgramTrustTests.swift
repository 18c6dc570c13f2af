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
