import Foundation
import GRPCCore
import Glibc
import ReeveModel
import ReeveRuntime
import ReeveWire
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Local logins", .timeLimit(.minutes(3))) struct LocalLoginTests {
    /// Defines `as USER ARGUMENT…`, which runs `reeve` without a token.
    private func prelude(_ cluster: TemporaryCluster) -> String {
      """
      chmod 711 '\(cluster.directory)'; cd /
      as() {
        env -u REEVE_TOKEN_FILE -u REEVE_ADDRESS REEVE_DATA='\(cluster.data)' \\
          setpriv --reuid "$1" --regid 65534 --clear-groups reeve "${@:2}"
      }

      """
    }

    @Test(.enabled(if: geteuid() == 0, "only root can change its user"))
    func `the kernel names the owner of a job, also across a restart of the master`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = """
          as nobody submit -q --id theirs -- true
          kill -9 \(try cluster.pid("master"))
          as daemon ps --user nobody --all -o name
          as daemon nodes drain node-0; echo $?
          """
        let ended = try await cluster.shell(prelude(cluster) + script)
        #expect(ended.stdout == "theirs\ntheirs\n5\n", "\(ended)")
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can change its user"), arguments: ["viewer", "none"])
    func `--local-access limits the other users`(level: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        try await cluster.start("--local-access", level)
        let script = "as nobody nodes >/dev/null; echo $?; as nobody submit -- true; echo $?"
        let ended = try await cluster.shell(prelude(cluster) + script)
        #expect(ended.stdout == (level == "none" ? "5\n5\n" : "0\n5\n"), "\(ended)")
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can change its user"))
    func `other users can read no file of the cluster that has content of a job`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = """
          reeve run -- sh -c 'echo hidden | tee $REEVE_SANDBOX/file' >/dev/null
          cd '\(cluster.data)'; find . -type f -size +0 |
            setpriv --reuid nobody --regid 65534 --clear-groups xargs sh -c 'for f; do [ -r $f ] && echo $f; done' -
          """
        let ended = try await cluster.shell(prelude(cluster) + script)
        // The startup file for Bash is the same for all jobs.
        let readable = ended.stdout.split(separator: "\n").sorted()
        #expect(readable == ["./agent/node-0/slurm/.bash-env", "./ca.pem"], "\(ended)")
      }
    }

    @Test func `a task submits jobs as its owner, but can't operate the cluster`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "reeve run -- echo nested; reeve nodes drain node-0; echo $?"
        let ended = try await cluster.reeve("run", "--", "sh", "-c", script)
        #expect(ended.stdout == "nested\n5\n", "\(ended)")
        let socket = "\(cluster.data)/agent/node-0/login.sock"
        let outside = try await cluster.reeve(
          "ps",
          environment: ["REEVE_TOKEN_FILE": "", "REEVE_LOGIN_SOCKET": socket]
        )
        #expect(
          outside.status == 5 && outside.stderr.contains("doesn't belong to a running task"),
          "\(outside)"
        )
      }
    }

    @Test func `a stream ends when its token expires`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          reeve submit -q --id long -- sh -c 'echo begun; sleep 600' > /dev/null
          (umask 077; reeve token create --user ada --access operator --expires 4s > login)
          REEVE_TOKEN_FILE=login reeve logs -f long
          """
        )
        #expect(ended.status == 5 && ended.stderr.contains("expired"), "\(ended)")
      }
    }

    @Test func `an agent gets no login for a task of another node`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let script = "echo $REEVE_ATTEMPT $REEVE_TASK_ID > attempt; sleep 600"
        _ = try await cluster.reeve("submit", "--id", "far", "--", "sh", "-c", script)
        try await waitUntil("the task runs") { cluster.text("attempt").hasSuffix("\n") }
        let words = cluster.text("attempt").split(whereSeparator: \.isWhitespace).map(String.init)
        var request = Reeve_V1_LoginTaskRequest()
        request.job = "far"
        request.task = words[1]
        request.attempt = try #require(AttemptID(text: words[0])).rawValue
        func login(as node: String) async throws -> String {
          let certificate = try cluster.certificate(ProcessName(.node, node))
          return try await withGRPC(API.port(cluster.address), as: certificate) { [request] in
            try await Reeve_V1_Directory.Client(wrapping: $0).loginTask(request).login
          }
        }
        #expect(try await login(as: "node-0").contains("token=reeve1.fffffffffffffffe.user."))
        let error = await #expect(throws: RPCError.self) { try await login(as: "node-1") }
        #expect(error?.code == .permissionDenied)
      }
    }
  }
}
