import Foundation
import Glibc
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Several masters", .timeLimit(.minutes(5))) struct MastersTests {
    /// The store that the masters share.
    enum Store: String, CaseIterable, CustomTestStringConvertible {
      case files, etcd
      var testDescription: String { rawValue }
    }

    fileprivate struct Master: Decodable {
      var address: String
      var state: String
      var behind: Int?
      var pid: Int32
    }

    /// On a busy machine, a fail-over can take longer than commands wait by default.
    fileprivate static let patience = "--connect-timeout=1h"

    /// Unless a test waits for the end of a lease, it takes the longest one. Then only the test changes the leader.
    fileprivate static func run(
      _ store: Store,
      lease: String = "60s",
      _ body: (TemporaryCluster) async throws -> Void
    ) async throws {
      try await TemporaryCluster.prepare(nodes: 4, racks: 2) { cluster in
        switch store {
        case .files: try await cluster.start("--masters", "3")
        case .etcd:
          let etcd = try EtcdMembers(of: cluster)
          try await cluster.start("--masters", "3", "--store", "etcd://\(etcd.addresses)/test?lease=\(lease)")
        }
        try await body(cluster)
      }
    }

    private func masters(_ cluster: TemporaryCluster) async throws -> [Master] {
      let listed = try await cluster.reeve("masters", Self.patience, "-o", "jsonl")
      #expect(listed.status == 0, "\(listed)")
      let living = listed.stdout.split(separator: "\n").filter { !$0.contains(#""state":"lost""#) }
      return try living.map { try JSONDecoder().decode(Master.self, from: Data($0.utf8)) }
    }

    /// Waits for three masters. One of them leads, and the others keep up.
    fileprivate func settled(_ cluster: TemporaryCluster) async throws -> [Master] {
      var all: [Master] = []
      try await waitUntil("three masters are there") {
        all = try await masters(cluster)
        return all.count == 3 && all.allSatisfy { $0.behind ?? .max <= 1 }
      }
      #expect(all.map(\.state) == ["leading", "standby", "standby"])
      return all
    }

    @Test(arguments: Store.allCases) func `every master forwards requests to the leader`(store: Store)
      async throws
    {
      try await Self.run(store) { cluster in
        for master in try await settled(cluster) {
          let ended = try await cluster.reeve(
            "run",
            "--",
            "echo",
            "x",
            environment: ["REEVE_ADDRESS": master.address]
          )
          #expect(ended.status == 0 && ended.stdout == "x\n", "\(ended)")
        }
      }
    }

    @Test(arguments: Store.allCases) func `a stopped leader is ended, and another master leads`(store: Store)
      async throws
    {
      try await Self.run(store, lease: "3s") { cluster in
        let leader = try await settled(cluster)[0]
        kill(leader.pid, SIGSTOP)
        let ended = try await cluster.reeve("run", Self.patience, "--", "true")
        #expect(ended.status == 0, "\(ended)")
        if store == .etcd { kill(leader.pid, SIGCONT) }
        try await waitUntil("it is gone") { kill(leader.pid, 0) != 0 }
        #expect(try await settled(cluster)[0].address != leader.address)
      }
    }

    @Test(arguments: Store.allCases) func `a master can be promoted`(store: Store) async throws {
      try await Self.run(store) { cluster in
        let wanted = try await settled(cluster)[2].address
        let promoted = try await cluster.reeve("masters", "promote", Self.patience, wanted)
        #expect(promoted.status == 0 && promoted.stdout == "\(wanted) is now the leader\n", "\(promoted)")
        let ended = try await cluster.reeve("run", Self.patience, "--", "true")
        #expect(ended.status == 0, "\(ended)")
        #expect(try await settled(cluster)[0].address == wanted)
        let nobody = try await cluster.reeve("masters", "promote", "127.0.0.1:1")
        #expect(
          nobody.status == 4 && nobody.stderr.contains(#"no standby master found at "127.0.0.1:1""#),
          "\(nobody)"
        )
        guard store == .files else { return }
        let checked = try await cluster.reeve("store", "check", "--data", cluster.data)
        #expect(checked.status == 0 && checked.stdout.contains("no damage found"), "\(checked)")
      }
    }

    /// The content of the disk is unknown after a failed sync.
    @Test func `a master whose disk fails to sync ends, and another one leads`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let source = try cluster.write(Self.failingSync, to: "sync.c")
        let library = "\(cluster.directory)/sync.so"
        let compiler = try cluster.program(
          "/usr/bin/cc",
          ["-shared", "-fPIC", "-o", library, source],
          environment: [:]
        )
        #expect(try await compiler.end().status == 0)
        let sign = "\(cluster.directory)/fails"
        try await cluster.start("--masters", "2", environment: ["LD_PRELOAD": library, "SYNC_FAILS": sign])
        var leader: Master?
        try await waitUntil("two masters are there") {
          let all = try await masters(cluster)
          leader = all.first
          return all.count == 2
        }
        let pid = try #require(leader?.pid)
        _ = try cluster.write("", to: "fails-\(pid)")
        let ended = try await cluster.reeve("run", Self.patience, "--", "echo", "on")
        #expect(ended.status == 0 && ended.stdout == "on\n", "\(ended)")
        #expect(kill(pid, 0) != 0 && cluster.log("master").contains("journal write failed"))
      }
    }

    private static let failingSync = """
      #define _GNU_SOURCE
      #include <errno.h>
      #include <stdio.h>
      #include <stdlib.h>
      #include <sys/syscall.h>
      #include <unistd.h>
      static int fails(void) {
        char path[4096];
        const char *sign = getenv("SYNC_FAILS");
        if (!sign) return 0;
        snprintf(path, sizeof path, "%s-%d", sign, (int)getpid());
        return access(path, F_OK) == 0;
      }
      static int sync_by(long call, int file) {
        if (!fails()) return syscall(call, file);
        errno = EIO;
        return -1;
      }
      int fsync(int file) { return sync_by(SYS_fsync, file); }
      int fdatasync(int file) { return sync_by(SYS_fdatasync, file); }
      """

    @Test func `a master that starts while etcd is down ends its former lease later`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let etcd = try EtcdMembers(of: cluster)
        let options = ["--store", "etcd://\(etcd.addresses)/test?lease=60s"]
        try await cluster.start(options)
        try await cluster.stop()
        // Simulates a dead leader whose lease doesn't expire during the test.
        let granted = try await etcd.control("lease", "grant", "600", in: cluster)
        let lease = String(granted.split(separator: " ")[1])
        try await etcd.control("put", "/test/leader", "", "--lease", lease, in: cluster)
        let own = try #require(
          FileManager.default.contentsOfDirectory(atPath: "\(cluster.data)/masters").first { $0 != "cluster" }
        )
        _ = try cluster.write("\(try #require(Int64(lease, radix: 16)))", to: "data/masters/\(own)/lease")
        for member in etcd.members { member.endNow() }

        async let started: Void = cluster.start(options)
        try await waitUntil("the master has missed etcd") {
          cluster.log("master").contains("standby failed")
        }
        // The master tries twice a second, but doesn't repeat the line.
        try await Task.sleep(for: .seconds(1.5))
        #expect(cluster.log("master").ranges(of: "standby failed").count == 1)
        try etcd.restart(in: cluster)
        try await started
        let ended = try await cluster.reeve("run", Self.patience, "--", "true")
        #expect(ended.status == 0, "\(ended)")
      }
    }

    @Test func `while etcd has no majority for ten seconds, tasks continue, and everything resumes later`()
      async throws
    {
      try await TemporaryCluster.prepare(nodes: 2) { cluster in
        let etcd = try EtcdMembers(of: cluster)
        try await cluster.start("--masters", "2", "--store", "etcd://\(etcd.addresses)/test")
        let command = "sleep 8; echo $REEVE_TASK_ID >> \(cluster.directory)/ran"
        try await cluster.submit(JobFile([.init(id: "t", command: command)]), id: "long")
        try await waitUntil("it runs") { try await cluster.job("long").running == 1 }
        for member in etcd.members.prefix(2) { member.send(SIGSTOP) }
        try await Task.sleep(for: .seconds(10))
        try await waitUntil("the task has ended") { cluster.lines("ran").count == 1 }
        for member in etcd.members.prefix(2) { member.send(SIGCONT) }
        let ended = try await cluster.reeve("wait", "-q", "long", Self.patience)
        #expect(ended.status == 0, "\(ended)")
        let next = try await cluster.reeve("run", Self.patience, "--", "true")
        #expect(next.status == 0 && cluster.lines("ran").count == 1, "\(next)")
      }
    }
  }
}

extension ClusterTests {
  /// Runs alone, because a leader on a busy machine may lose its lease before it is killed.
  @Suite("Deaths of the leader", .timeLimit(.minutes(5))) struct LeaderDeathTests {
    typealias Masters = ParallelTests.MastersTests

    @Test(arguments: Masters.Store.allCases)
    func `after each of five deaths of the leader, another master leads and no task runs twice`(
      store: Masters.Store
    )
      async throws
    {
      try await Masters.run(store, lease: "3s") { cluster in
        let count = 2_000
        let command = "echo $REEVE_TASK_ID >> \(cluster.directory)/ran; sleep 0.02"
        try await cluster.submit(
          JobFile((0..<count).map { .init(id: "t\($0)", command: command) }),
          id: "many"
        )
        let policy = try await cluster.reeve("policy", "set", "priority")
        #expect(policy.status == 0, "\(policy)")
        for _ in 0..<5 {
          let leader = try await Masters().settled(cluster)[0]
          kill(leader.pid, SIGKILL)
          // The priority puts this task before all waiting ones.
          let ended = try await cluster.reeve("run", Masters.patience, "--priority", "100", "--", "true")
          #expect(ended.status == 0, "\(ended)")
        }
        let ended = try await cluster.reeve("wait", "-q", "many")
        #expect(ended.status == 0, "\(ended)")
        let ran = cluster.lines("ran")
        #expect(ran.count == count && Set(ran).count == count)
      }
    }
  }
}
