import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Drivers as plugins", .timeLimit(.minutes(5))) struct DriverPluginTests {
    private func withToy(
      as name: String = "toy",
      _ options: String...,
      body: (TemporaryCluster) async throws -> Void
    ) async throws {
      try await TemporaryCluster.prepare(nodes: 1, cpus: 4) { cluster in
        let driver = try ToyDriver.install(in: cluster)
        try await cluster.start(["--driver", "\(name)=\(driver)", "--health-interval", "200ms"] + options)
        try await body(cluster)
      }
    }

    @Test func `tasks with a driver work like other tasks`() async throws {
      try await withToy("--health-timeout", "5m") { cluster in
        try await shareOneFetch(cluster)
        try await keepVariablesFromDriver(cluster)
        try await useTaskServices(cluster)
        try await explainFailures(cluster)
        try await cancelDuringCleanUp(cluster)
      }
    }

    private func shareOneFetch(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        touch $TOY/hang-fetch
        submit a --image app -- true; submit b --image app -- sh -c 'exit 3'
        for job in a b; do await "reeve ps $job | grep 'pending .*node-0 .*fetching image'"; done
        reeve explain a | grep -o 'is fetching.*'
        rm $TOY/hang-fetch
        result a; result b
        grep -c ^fetch $TOY/calls; grep -c ^clean $TOY/calls; ls $TOY | grep -c container
        reeve show a | grep -o 'toy, image.*'
        submit c --image app --pull always --retries 1 --retry-delay 0s -- sh -c "echo 2 > $TOY/version; exit 1"
        reeve wait c >/dev/null 2>&1; rm $TOY/version
        field c "[(a['driver'], a['digest']) for a in t['history']]"
        """#,
        prints: """
          is fetching the task's image.
          completed None None
          failed exit-code None
          1
          2
          0
          toy, image sha256:app
          [('toy', 'sha256:app'), ('toy', 'sha256:app2')]
          """
      )
    }

    private func keepVariablesFromDriver(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        PYTHONPATH=/node COLOUR=red reeve run --env-all --image app --env DOCKER_HOST=evil --network none \
          --mount /usr:/mnt:ro -- sh -c 'echo "$DOCKER_HOST $COLOUR ${PYTHONPATH:-none}"; cp $0/container-* seen' $TOY
        grep -c '^DOCKER_HOST=\|^COLOUR=' seen
        grep '^REEVE_DRIVER_\(NETWORK\|DIGEST\|TASK_MOUNTS\)=' seen | sort
        grep -c "$PWD	$PWD	rw$\|/work	.*/slots/[0-9]*/work	rw$\|/reeve	/usr/local/bin/reeve	ro$" seen
        mkdir -p inner/sub; reeve run --image app --mount inner:/mnt --directory /mnt/sub -- touch made
        ls inner/sub
        submit files --image app --mount inner:/mnt --directory /mnt/sub --stdout log -- echo found
        reeve wait files >/dev/null 2>&1; reeve logs files
        """#,
        prints: """
          evil red none
          0
          REEVE_DRIVER_DIGEST=sha256:app
          REEVE_DRIVER_NETWORK=none
          REEVE_DRIVER_TASK_MOUNTS=/usr\t/mnt\tro
          3
          made
          found
          """
      )
    }

    private func useTaskServices(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        submit saves --image app --sandbox --checkpoint state --retries 1 --retry-delay 0s --output kept -- sh -c '
          [ -e state/n ] && exec cp state/n kept
          echo 7 > state/n
          reeve task resize --memory 128MiB && reeve task checkpoint && reeve ps && exit 9'
        result saves; field saves "[a['exitCode'] for a in t['history']]"
        reeve run --image app --sandbox --input saves:kept -- cat kept
        """#,
        prints: "completed None None\n[9, 0]\n7"
      )
    }

    private func explainFailures(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        reeve submit --driver nosuch -- true 2>&1 | grep -c nosuch | sed 's/[1-9]/rejected/'
        printf 'looking\nmanifest unknown\n' > $TOY/fail-fetch
        submit typo --image ap -- true; result typo; rm $TOY/fail-fetch
        submit broken --image broken -- true; result broken
        submit gone --image gone -- true; result gone
        submit empty --image app; result empty
        touch $TOY/fail-run; submit one --image app -- true; result one; rm $TOY/fail-run
        touch $TOY/hang-run; submit hangs --image app --time 200ms -- true; result hangs; rm $TOY/hang-run
        touch $TOY/hang-fetch; rm -f $TOY/pid-fetch; submit stuck --image slow -- true
        await '[ -e $TOY/pid-fetch ]'; reeve cancel stuck >/dev/null; result stuck
        await '! kill -0 $(cat $TOY/pid-fetch)'; rm $TOY/hang-fetch
        echo busy > $TOY/fail-clean; submit dirty --image app -- true; result dirty; rm $TOY/fail-clean
        await '! ls $TOY/container-*'; await '[ -z "$(ls ../data/agent/node-0/drivers/attempts)" ]'
        """#,
        prints: """
          rejected
          failed image-missing The driver "toy" couldn't fetch the image "ap": manifest unknown. Check the name \
          of the image, and that the node can reach it.
          failed driver-failed The driver "toy" failed with exit code 125. Read its output with `reeve logs`.
          failed image-missing The driver "toy" reports: it was deleted.
          failed could-not-start The driver "toy" reports: the image has no command.
          failed exit-code None
          failed timed-out None
          cancelled cancelled None
          completed None The driver "toy" couldn't clean up: busy. The agent tries again after each health check.
          """
      )
    }

    private func cancelDuringCleanUp(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        touch $TOY/hang-clean; submit late --image app -- true
        await 'reeve explain late | grep "The command has ended.*node-0.* has cleaned up"'
        reeve cancel late >/dev/null; rm $TOY/hang-clean
        result late; field late "t.get('cancelledBy')"
        """#,
        prints: "completed None None\nNone"
      )
    }

    @Test(arguments: [SIGKILL, SIGTERM])
    func `no process of a call outlives the agent`(signal: Int32) async throws {
      try await withToy("--health-timeout", "5m") { cluster in
        try await cluster.expectToy(
          #"""
          touch $TOY/hang-fetch $TOY/hang-clean
          submit fetches --driver toy --image app -- true; submit cleans --driver toy -- true
          await '[ -e $TOY/pid-fetch -a -e $TOY/pid-clean ]'
          touch $TOY/hang-check; await '[ -e $TOY/pid-check ]'
          pids=$(cat $TOY/pid-* $TOY/detached-*); echo $pids | wc -w
          parent() { sed -n 's/^PPid:.//p' /proc/$1/status; }
          kill -\#(signal) $(parent $(parent $(cat $TOY/pid-check)))
          for pid in $pids; do await "[ ! -e /proc/$pid ]"; done
          rm $TOY/hang-*
          """#,
          prints: "6"
        )
      }
    }

    @Test func `a driver that hangs or fails is stopped, and the node keeps running other tasks`()
      async throws
    {
      try await withToy("--health-timeout", "3s", "--fetch-timeout", "3s") { cluster in
        try await cluster.expectToy(
          #"""
          touch $TOY/hang-fetch $TOY/hang-clean
          submit silent --driver toy --image app -- true; submit dirty --driver toy -- true
          result silent; result dirty
          await '! kill -0 $(cat $TOY/pid-fetch) && ! kill -0 $(cat $TOY/detached-fetch)'
          rm $TOY/hang-*; await '! ls $TOY/container-*'
          for way in fail hang; do
            touch $TOY/$way-check; await 'reeve nodes --json > nodes && ! grep toy nodes'
            reeve run -- echo plain
            submit $way --driver toy -- true; field $way "t['state']"
            rm $TOY/$way-check; reeve wait $way >/dev/null 2>&1 && echo regained
          done
          """#,
          prints: """
            failed image-missing The driver "toy" couldn't fetch the image "app": it printed nothing for 3s. \
            Check that the node can reach the registry, or raise --fetch-timeout of its agent.
            completed None The driver "toy" couldn't clean up: it didn't answer within 3s. The agent tries \
            again after each health check.
            plain
            pending
            regained
            plain
            pending
            regained
            """
        )
      }
    }

    @Test func `the next agent keeps running containers and images, and removes the rest`() async throws {
      try await withToy("--image-cache", "2500B") { cluster in
        try await cluster.expectToy(
          #"""
          reeve run --image old -- true
          submit long --image app -- sh -c "until [ -e $TOY/go ]; do sleep 0.05; done; reeve task progress 1"
          await "reeve show long | grep 'toy, image sha256:app'"
          await 'grep app ../data/agent/node-0/drivers/images && ls $TOY/container-*'
          touch $TOY/fail-clean; reeve run --driver toy -- true 2>/dev/null
          touch $TOY/hang-fetch $TOY/container-9.9-stray; submit waits --image third -- true
          await '[ -e $TOY/pid-fetch ]'; cp $TOY/pid-fetch orphan; ls $TOY | grep -c container
          """#,
          prints: "3"
        )
        try await cluster.killRole("agent")
        try await cluster.expectToy(
          #"""
          await '! grep "^State:.[^Z]" /proc/$(cat orphan)/status'
          await 'grep 9.9-stray ../data/log/node-0.log'
          rm $TOY/hang-fetch $TOY/fail-clean; result waits
          await '[ $(ls $TOY | grep -c container) = 1 ]'
          await 'grep "remove old" $TOY/calls'
          touch $TOY/go; result long; field long "t['history'][0]['digest']"
          grep -c '^remove' $TOY/calls
          """#,
          prints: "completed None None\ncompleted None None\nsha256:app\n1"
        )
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can choose who runs tasks"))
    func `the error names reeve-driver if the task's user can't reach it`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let driver = try ToyDriver.install(in: cluster)
        try await cluster.expectToy(
          #"""
          mkdir -m 700 closed; cp "$(command -v reeve)"{,-spawn,-driver} closed
          closed/reeve agent --name closed --cpus 1 --data $TOY/../second --run-as nobody --driver toy=\#(driver) >&2 &
          await 'reeve nodes --json | grep toy || ! kill -0 $!'
          submit hidden --sandbox --driver toy -- true; result hidden
          """#,
          prints: """
            failed driver-failed The node's program reeve-driver couldn't be started: Permission denied. Ask an \
            operator to install Reeve in a directory that all users can enter.
            """
        )
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can run tasks of several users"))
    func `only the drivers of engines run as the agent, and never open files for a user`() async throws {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        let driver = try ToyDriver.install(in: cluster)
        try await cluster.start("--driver", "toy=\(driver)", "--driver", "docker=\(driver)")
        try await cluster.expectToy(
          #"""
          as() {
            setpriv --reuid="$1" --regid="$(id -g "$1")" --clear-groups env -i -C / PATH=/usr/bin:/bin \
              REEVE_DATA=$TOY/../data "$(command -v reeve)" run "${@:2}" </dev/null
          }
          as nobody --sandbox --driver toy --image app -- id -un
          as nobody --sandbox --driver docker --image app -- sh -c 'id -un; stat -c %U .'
          as daemon --sandbox --driver docker --image app -- true
          grep 'missing$\|always$' $TOY/calls
          mkdir -m 700 closed
          as nobody --sandbox --driver docker --stdout $PWD/closed/out -- true 2>/dev/null; echo $? $(ls closed)
          as nobody --directory $PWD/closed --driver docker -- true 2>/dev/null; echo $?
          """#,
          prints: """
            nobody
            root
            nobody
            nobody missing
            root missing
            root missing
            root always
            125
            125
            """
        )
      }
    }
  }
}
