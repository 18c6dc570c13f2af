import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Data of tasks", .timeLimit(.minutes(5))) struct DataTests {
    @Test
    func `files of a task can be read on its own node and on another one, and all transfers are counted`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 2, racks: 2) { cluster in
        let file = try cluster.write(
          """
          id: flow
          tasks:
            - {id: make, command: "head -c 300000 /dev/zero > big; echo hello > small", outputs: [big, "sm*"], constraints: [node=node-0]}
            - {id: near, command: "cat small; wc -c < big", after: [make], inputs: [big, small], constraints: [node=node-0]}
            - {id: far, command: "cat small; wc -c < big; cp small again", after: [make], inputs: [big, small], outputs: [again], constraints: [node=node-1]}
            - {id: back, command: "cat again", after: [far], inputs: [again], constraints: [node=node-0]}
          """,
          to: "flow.yaml"
        )
        let ended = try await cluster.reeve("submit", "-f", file, "--wait", "-q")
        #expect(ended.status == 0, "\(ended)")
        #expect(try await cluster.reeve("logs", "flow/near").stdout == "hello\n300000\n")
        #expect(try await cluster.reeve("logs", "flow/far").stdout == "hello\n300000\n")
        #expect(try await cluster.reeve("logs", "flow/back").stdout == "hello\n")
        try await waitUntil("the nodes have told") {
          let nodes = try await cluster.dataOfNodes()
          return nodes["node-1"]?.fetched == 300_006 && nodes["node-0"]?.fetched == 6
            && nodes["node-0"]?.served == 300_006 && (nodes["node-0"]?.local ?? 0) >= 300_006
        }
        // Another job reads the file by its name. Restarted agents still know their files.
        for node in ["node-0", "node-1"] { try await cluster.killRole("agent", node) }
        let other = try await cluster.reeve("run", "--input", "flow:again", "--", "cat", "again")
        #expect(other.status == 0 && other.stdout == "hello\n", "\(other)")
      }
    }

    @Test func `a job and the metrics count node-local, rack-local and remote starts`() async throws {
      // Only node-1 is in the second rack.
      try await TemporaryCluster.run(nodes: 3, racks: 2) { cluster in
        let file = try cluster.write(
          """
          id: flow
          tasks:
            - {id: make, command: "head -c 3000 /dev/zero > x", outputs: [x], constraints: [node=node-0]}
            - {id: same, command: "wc x", after: [make], inputs: [x], constraints: [node=node-0]}
            - {id: near, command: "wc x", after: [make], inputs: [x], constraints: [node=node-2]}
            - {id: far, command: "wc x", after: [make], inputs: [x], constraints: [node=node-1]}
            - {id: cached, command: "exit 1", after: [far], inputs: [x], constraints: [node=node-1]}
          """,
          to: "flow.yaml"
        )
        _ = try await cluster.reeve("submit", "-f", file, "--wait", "-q")
        let counts: LocalityOfJob = try await cluster.reeve("show", "flow", "--json").decoded()
        #expect(
          counts == LocalityOfJob(nodeLocalStarts: 2, rackLocalStarts: 1, remoteStarts: 1, remoteBytes: 3_000)
        )
        let metrics = try await Web(cluster).ask("/metrics").body.split(separator: "\n")
        let values = metrics.filter { $0.hasPrefix("reeve_input_") }.map {
          Double($0.split(separator: " ")[1])
        }
        #expect(values == [2, 1, 1, 3_000])
      }
    }

    @Test func `missing inputs, missing outputs and outputs outside the sandbox are refused by name`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let escaping = try await cluster.reeve("submit", "--output", "../up", "--", "true")
        #expect(escaping.status == 3 && escaping.stderr.contains("../up"), "\(escaping)")
        let unwritten = try await cluster.reeve("run", "--output", "result", "--", "true")
        #expect(unwritten.status == 125 && unwritten.stderr.contains("data-missing"), "\(unwritten)")
        #expect(unwritten.stderr.contains("use --stdout"), "\(unwritten)")
        let misplaced = try await cluster.shell(
          "reeve submit --output r --directory . --wait -- touch r 2>&1"
        )
        #expect(misplaced.stdout.contains("$REEVE_SANDBOX"), "\(misplaced)")
        let directory = try await cluster.reeve("run", "--output", "d", "--", "mkdir", "d")
        #expect(directory.stderr.contains("declare a pattern"), "\(directory)")
        let linked = try await cluster.reeve(
          "run",
          "--id",
          "linked",
          "--output",
          "p",
          "--",
          "ln",
          "-s",
          "/etc/passwd",
          "p"
        )
        #expect(linked.status == 125, "\(linked)")
        #expect(try await cluster.reeve("show", "linked/ln").stdout.contains("links aren't followed"))
        let missing = try await cluster.reeve(
          "run",
          "--id",
          "missing",
          "--input",
          "linked:p",
          "--",
          "true"
        )
        #expect(missing.status == 125 && missing.stderr.contains(":p"), "\(missing)")
      }
    }

    @Test func `a file that was changed on disk is fetched from another node instead of being served`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 3) { cluster in
        func run(_ id: String, _ node: String) async throws -> Ended {
          try await cluster.reeve(
            [
              "run", "--id", id, "--constraint", "node=\(node)", "--input", "flow:x", "--", "cat", "x",
            ]
          )
        }
        let made = try await cluster.reeve(
          [
            "run", "--id", "flow", "--constraint", "node=node-0", "--output", "x", "--", "sh", "-c",
            "echo data > x",
          ]
        )
        #expect(made.status == 0, "\(made)")
        #expect(try await run("copy", "node-1").stdout == "data\n")
        let objects = "\(cluster.data)/agent/node-0/store/objects"
        for name in try FileManager.default.contentsOfDirectory(atPath: objects) {
          try FileManager.default.setAttributes(
            [.posixPermissions: 0o644],
            ofItemAtPath: "\(objects)/\(name)"
          )
          try Data("evil\n".utf8).write(to: URL(filePath: "\(objects)/\(name)"))
        }
        // The node may ask either of the others first, but the changed file is never served.
        #expect(try await run("third", "node-2").stdout == "data\n")
        // The node with the changed file notices that, too, and fetches another copy.
        #expect(try await run("first", "node-0").stdout == "data\n")
      }
    }

    @Test func `a task that writes to an input fails, and the damaged file isn't delivered`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 1) { cluster in
        let write = "for name in a b c; do echo one >$name; done"
        let made = try await cluster.reeve([
          "run", "--id", "made", "--output", "[abc]", "--", "sh", "-c", write,
        ])
        #expect(made.status == 0, "\(made)")
        for script in ["touch a", "sed -i s/one/two/ a", "rm -f a", "grep one a"] {
          let harmless = try await cluster.reeve(["run", "--input", "made:a", "--", "sh", "-c", script])
          #expect(harmless.status == 0, "\(script): \(harmless)")
        }
        for (name, script) in [("a", "echo two >>a"), ("b", "echo two >b"), ("c", "echo >c; rm c")] {
          let changed = try await cluster.reeve(
            ["run", "--input", "made:\(name)", "--", "sh", "-c", "chmod +w \(name); \(script)"]
          )
          #expect(changed.status == 125 && changed.stderr.contains("was changed while"), "\(changed)")
          let fetched = try await cluster.reeve(["get", "made", name, "--to", "\(cluster.directory)/fetched"])
          #expect(fetched.status != 0 && fetched.stderr.contains("has changed it"), "\(fetched)")
        }
      }
    }

    @Test func `tasks go to the rack that has their input, and programs stay executable`() async throws {
      try await TemporaryCluster.run(nodes: 4, racks: 2, cpus: 4) { cluster in
        let write = "head -c 100000 /dev/zero > part; printf '#!/bin/sh\necho runs\n' > tool; chmod +x tool"
        let made = try await cluster.reeve(
          ["submit", "--id", "lib", "--constraint", "rack=rack-1", "--output", "part", "--output", "tool"]
            + ["--wait", "-q", "--", "sh", "-c", write]
        )
        #expect(made.status == 0, "\(made)")
        let read = try await cluster.reeve(
          ["submit", "--id", "readers", "--array", "1-6", "--input", "lib:part", "--input", "lib:tool"]
            + ["--wait", "-q", "--", "./tool"]
        )
        #expect(read.status == 0, "\(read)")
        let tasks = try await cluster.tasks("readers")
        #expect(tasks.allSatisfy { $0.rack == "rack-1" }, "\(tasks.map(\.rack))")
      }
    }

    /// Files in subdirectories of a sandbox can't be seen from outside.
    @Test func `a task finds no files of earlier tasks in its sandbox`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 1) { cluster in
        let made = try await cluster.reeve(
          ["run", "--id", "a", "--output", "in/x", "--", "sh", "-c", "mkdir in; echo one > in/x"]
        )
        #expect(made.status == 0, "\(made)")
        let added = try await cluster.reeve(
          ["submit", "--id", "b", "--input", "a:in/x", "--wait", "-q", "--", "sh", "-c", "echo two > in/out"]
        )
        #expect(added.status == 0, "\(added)")
        for _ in 0..<3 {
          let found = try await cluster.reeve("run", "--sandbox", "--", "find", ".", "-mindepth", "1")
          #expect(found.status == 0 && found.stdout.isEmpty, "\(found)")
        }
      }
    }

    @Test func `an agent can share a directory of its machine`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let directory = "\(cluster.directory)/genomes"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        _ = try cluster.write("ACGT\n", to: "genomes/1.fa")
        let agent = try cluster.begin(
          "agent",
          "--name",
          "library",
          "--data",
          "\(cluster.directory)/library",
          "--share",
          "genomes=\(directory)"
        )
        defer { agent.endNow() }
        let ended = try await cluster.reeve(
          [
            "run", "--allow-pending", "--constraint", "node=node-0", "--input", "genomes:1.fa", "--", "cat",
            "1.fa",
          ]
        )
        #expect(ended.status == 0 && ended.stdout == "ACGT\n", "\(ended)")
        let twice = try await cluster.reeve("agent", "--name", "x", "--share", "a/b=/tmp")
        #expect(twice.status == 2 && twice.stderr.contains("a/b"), "\(twice)")
      }
    }
  }
}

/// The sources of a job's inputs, from `reeve show`.
struct LocalityOfJob: Decodable, Equatable {
  var nodeLocalStarts: Int
  var rackLocalStarts: Int
  var remoteStarts: Int
  var remoteBytes: Int

  var starts: Int { nodeLocalStarts + rackLocalStarts + remoteStarts }
}

/// Statistics about a node's data, from `reeve nodes`.
struct DataOfNode: Sendable {
  var bytes = 0
  var local = 0
  var fetched = 0
  var served = 0
}

extension TemporaryCluster {
  func dataOfNodes() async throws -> [String: DataOfNode] {
    let ended = try await reeve("nodes", "list", "-o", "jsonl")
    var found: [String: DataOfNode] = [:]
    for line in ended.stdout.split(separator: "\n") {
      guard let fields = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any],
        let name = fields["name"] as? String
      else { continue }
      func count(_ field: String) -> Int { fields[field] as? Int ?? -1 }
      found[name] = DataOfNode(
        bytes: count("dataBytes"),
        local: count("dataLocal"),
        fetched: count("dataFetched"),
        served: count("dataServed")
      )
    }
    return found
  }
}
