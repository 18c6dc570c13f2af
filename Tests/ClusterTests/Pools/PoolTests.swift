import ReeveTestSupport
import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Pools", .timeLimit(.minutes(10))) struct PoolTests {
    private struct ListedPool: Decodable {
      var name: String
      var ordered, starting, running, stopping: Int
      var hours: Double
      var cost: Double?
      var error, reason: String?

      var machines: Int { ordered + starting + running + stopping }
    }

    private func pool(_ name: String, of cluster: TemporaryCluster) async throws -> ListedPool? {
      try await cluster.reeve("pools", "--json").decoded([ListedPool].self).first { $0.name == name }
    }

    /// Writes providers, a package and `pools.yaml`. The package's program notes each start.
    private func prepareFiles(in cluster: TemporaryCluster) async throws {
      let full = #"{"error": "capacity", "message": "sold out"}"#
      _ = try cluster.write(
        script: "if [ $1 = list ]; then echo '{\"machines\": []}'; else echo '\(full)'; exit 1; fi",
        to: "full"
      )
      _ = try cluster.write(script: "echo garbage", to: "garbage")
      _ = try cluster.write(script: "sleep 600", to: "hangs")
      _ = try cluster.write(
        script: "echo \"$REEVE_JOIN\" >>\(cluster.directory)/joins; exec '\(try Built.reeve())' \"$@\"",
        to: "packed"
      )
      let ended = try await cluster.shell(
        """
        set -e
        cd ..
        install -m 755 '\(Repository.file("Examples/pools/local").path)' local
        install -D packed reeve-0.1.0/bin/reeve
        tar -czf reeve.tar.gz reeve-0.1.0
        size='cpus: 2, memory: 1GiB'
        package="package: 'file://$PWD/reeve.tar.gz', packageSHA256"
        cat >pools.yaml <<END
        pools:
          - {name: full, provider: ./full, $size}
          - {name: garbage, provider: ./garbage, $size}
          - {name: good, provider: ./local, $size, max: 3, idle: 1h, price: 3600, attributes: {zone: a},
             $package: '$(sha256sum reeve.tar.gz | cut -c 1-64)'}
          - {name: hangs, provider: ./hangs, cpus: 1, memory: 1GiB}
        END
        cat >forged.yaml <<END
        pools: [{name: forged, provider: ./local, $size, $package: '$(printf '%064d' 1)'}]
        END
        """
      )
      try #require(ended.status == 0, "\(ended.stderr)")
    }

    @Test func `tasks start on zero nodes despite broken pools, and all machines are gone at the end`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 0) { cluster in
        try await prepareFiles(in: cluster)
        let set = try await cluster.reeve("pools", "set", "-f", "pools.yaml")
        try #require(set.status == 0, "\(set.stderr)")
        #expect(try await cluster.reeve("submit", "--cpus", "3", "--", "true").status == 3)

        let gate = "until [ -e \(cluster.directory)/go ]; do sleep 0.1; done"
        try await cluster.submit("--id", "work", "--array", "1-100", "--cpus", "2", script: gate)
        try await waitUntil("three machines work") {
          try await cluster.job("work").running == 3
        }
        let invitation = try #require(cluster.lines("joins").first)
        #expect(cluster.lines("joins").count == 3 && !cluster.log("master").contains(invitation.suffix(32)))
        #expect(
          !Processes.mentioning(cluster.directory).contains { Processes.describe($0).contains(invitation) }
        )
        for (name, reason) in [("full", "sold out"), ("garbage", "instead of a JSON object")] {
          try await waitUntil("pool \(name) has its reason") {
            try await pool(name, of: cluster)?.reason?.contains(reason) == true
          }
        }
        try await waitUntil("the provider has listed the machines") {
          try await pool("good", of: cluster)?.running == 3
        }
        let nodes = try await cluster.reeve("nodes", "-o", "name").stdout
        let machines = try await cluster.reeve("pools", "--machines", "-o", "name").stdout
        // `reeve nodes` sorts numbers in names by value, so the order can differ.
        #expect(machines.split(separator: "\n").sorted() == nodes.split(separator: "\n").sorted())

        try await cluster.submit(
          "--id",
          "zoned",
          "--constraint",
          "zone=a",
          "--constraint",
          "pool=good",
          script: ":"
        )
        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "work", "zoned").status == 0)
        #expect(try await cluster.tasks("work").map(\.attempts) == Array(repeating: 1, count: 100))
        #expect(
          try await cluster.reeve("pools", "set", "good", "--idle", "1s").stdout == "updated pool good\n"
        )
        try await waitUntil("all machines are gone") {
          try await pool("good", of: cluster)?.machines == 0
        }
        #expect(try await cluster.reeve("nodes", "-o", "name").stdout == "")
        #expect(Processes.mentioning("\(cluster.directory)/.local/state/reeve-machines").isEmpty)
        let used = try #require(try await pool("good", of: cluster))
        let cost = try #require(used.cost)
        #expect(used.hours > 0 && abs(cost - used.hours * 3_600) < 0.1)

        #expect(try await cluster.reeve("pools", "remove", "good").stdout == "removed pool good\n")
        try await waitUntil("the pool is gone") { try await pool("good", of: cluster) == nil }
      }
    }

    @Test func `a machine with a forged package runs nothing, and is stopped with a reason`() async throws {
      try await TemporaryCluster.run(nodes: 0) { cluster in
        try await prepareFiles(in: cluster)
        try #require(try await cluster.reeve("pools", "set", "-f", "forged.yaml").status == 0)
        try await cluster.submit("--id", "waits", script: "true")
        try await waitUntil("the machine is given up") {
          let pool = try await pool("forged", of: cluster)
          return pool?.error == "not-joined" && pool?.machines == 0
        }
        #expect(try await cluster.reeve("pools").stdout.contains("listens only on \(cluster.address)"))
        #expect(try await cluster.reeve("explain", "waits").stdout.contains("forged"))
        #expect(cluster.lines("joins").isEmpty)
      }
    }
  }
}

extension TemporaryCluster {
  /// Writes an executable shell script, and returns its path.
  func write(script: String, to name: String) throws -> String {
    let path = try write("#!/bin/sh\n\(script)\n", to: name)
    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
    return path
  }
}
