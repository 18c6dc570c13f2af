import Testing

extension ClusterTests {
  @Suite("Interrupted benchmarks", .timeLimit(.minutes(5))) struct BenchInterruptionTests {
    @Test(arguments: [("cores", "INT"), ("scale", "TERM"), ("chain", "HUP")])
    func `a signal ends a scenario and leaves no files`(scenario: String, signal: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        let run = try await cluster.shell(
          """
          TMPDIR=$PWD env --default-signal reeve bench \(scenario) --repeats 1000 >/dev/null &
          # The mask of caught signals must contain SIGHUP, SIGINT and SIGTERM.
          until (( (0x$(awk '/^SigCgt/ { print $2 }' /proc/$!/status) & 0x4003) == 0x4003 )); do sleep 0.05; done
          kill -\(signal) $!; wait $!; echo $?; ls
          """
        )
        #expect(run.stdout == "130\n", "\(run.stderr)")
      }
    }

    @Test func `a closed pipe ends a scenario and leaves no files`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let run = try await cluster.shell(
          "TMPDIR=$PWD reeve bench throughput --virtual 2 --tasks 10000 | true; echo ${PIPESTATUS[0]}; ls"
        )
        #expect(run.stdout == "141\n", "\(run.stderr)")
      }
    }
  }
}
