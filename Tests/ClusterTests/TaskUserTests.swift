import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite(
    "Tasks run as their user",
    .timeLimit(.minutes(3)),
    .enabled(if: geteuid() == 0, "only root can run tasks of several users")
  )
  struct TaskUserTests {
    /// Defines `as USER ARGUMENTS…`, which runs `reeve` as a local user.
    private static func prelude(_ cluster: TemporaryCluster) -> String {
      """
      export DATA='\(cluster.data)'
      as() {
        setpriv --reuid="$1" --regid="$(id -g "$1")" --clear-groups \\
          env -i -C / PATH=/usr/bin:/bin REEVE_DATA="$DATA" "$(command -v reeve)" "${@:2}" </dev/null
      }
      mkdir -m 777 shared; SHARED=$PWD/shared

      """
    }

    @Test func `a task can reach neither the cluster's files nor the tasks of another user`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        chmod(cluster.directory, 0o755)
        let ended = try await cluster.shell(
          Self.prelude(cluster) + #"""
            as daemon run --sandbox -- sh -c 'echo SECRET; echo SECRET > kept' >/dev/null
            as daemon submit -q --id victim --sandbox --env WORD=SECRET -- sh -c '
              echo $WORD; echo $WORD > file; echo $$ > $0/new; mv $0/new $0/pid
              until [ -e $0/over ]; do sleep 0.05; done' $SHARED >/dev/null || exit
            until [ -e shared/pid ]; do sleep 0.05; done
            as nobody run --sandbox -- sh -c '
              id -un; echo $USER; stat -c %a .; test -w $REEVE_SOCKET && echo socket
              pid=$(cat $1/pid)
              for file in $0/token /proc/$pid/environ /proc/$PPID/environ /proc/$pid/cwd/file \
                $0/agent/node-0/slots/0/stdout $0/agent/node-0/slots/0/work/file \
                $0/agent/node-0/slots/1/stdout $0/agent/node-0/slots/1/work/file; do
                case $file in ${REEVE_SANDBOX%work}*) continue;; esac
                cat $file >/dev/null 2>&1 && echo read $file
              done
              for name in master log checkpoints agent/node-0/finished agent/node-0/store agent/node-0/input; do
                test -x $0/$name && echo entered $name
              done
              kill -STOP $PPID 2>/dev/null && echo stopped the supervisor
              kill -9 $pid 2>/dev/null && echo killed the task
              echo end' $DATA $SHARED
            touch shared/over
            as daemon wait -q victim && as daemon logs victim
            reeve run --sandbox -- id -un
            """#
        )
        #expect(ended.stdout == "nobody\nnobody\n700\nsocket\nend\nSECRET\nroot\n", "\(ended)")
      }
    }

    @Test func `the agent reads and writes a user's files only with the user's rights`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        chmod(cluster.directory, 0o755)
        let ended = try await cluster.shell(
          Self.prelude(cluster) + #"""
            as nobody submit -q --wait --id own --sandbox --stdout out -- id -un >/dev/null
            as nobody logs own
            as nobody submit -q --wait --id direct --sandbox --stdout $DATA/token -- echo changed >&2
            as nobody submit -q --wait --id link --sandbox --stdout out -- ln -sf $DATA/token out >&2
            as nobody submit -q --wait --id tail --sandbox --stderr out -- sh -c "ln -sf $DATA/token out; exit 1" >&2
            for job in direct link tail; do as nobody logs $job; as nobody show $job --json; done >&2
            as nobody run --sandbox --checkpoint state -- sh -c 'stat -c %U $REEVE_CHECKPOINT'
            """#
        )
        let token = cluster.text("data/token").trimmingCharacters(in: .whitespacesAndNewlines)
        #expect(ended.stdout == "nobody\nnobody\n", "\(ended)")
        #expect(token.count > 20 && !ended.stderr.contains(token), "\(ended)")
        #expect(ended.stderr.contains("Permission denied"), "\(ended)")
      }
    }

    @Test func `a task that can't get its account waits, and says the next step`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        chmod(cluster.directory, 0o755)
        let closed = "\(cluster.directory)/closed"
        let program = try Built.reeve()
        #expect(mkdir(closed, 0o700) == 0)
        let agent = try cluster.program(
          program,
          ["agent", "--name", "strict", "--cpus", "1", "--data", "\(closed)/data"],
          environment: [:]
        )
        defer { agent.endNow() }
        let ended = try await cluster.shell(
          Self.prelude(cluster) + #"""
            for i in $(seq 600); do reeve nodes | grep -q 'strict.* up' && break; sleep 0.05; done
            refused() {
              "$@" 2>said &
              until grep -qs ' the tasks of ' said; do sleep 0.05; done
              cat said >&2; rm said
            }
            refused reeve run --sandbox --constraint node=strict -- id -un
            refused as nobody run --sandbox --constraint node=strict -- id -un
            reeve token create --user no-such-user --access user --expires 1h > login; chmod 600 login
            refused env REEVE_TOKEN_FILE=$PWD/login reeve run --sandbox -- id -un
            reeve cancel $(reeve ps -o name) >/dev/null; wait
            """#
        )
        #expect(ended.stdout.isEmpty, "\(ended)")
        for text in ["--allow-root", "chmod o+x \(closed)", "\"no-such-user\" has no account"] {
          #expect(ended.stderr.contains(text), "\(ended)")
        }
      }
    }
  }
}
