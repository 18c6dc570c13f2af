import Foundation
import Glibc
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Disks and file systems of nodes", .timeLimit(.minutes(4))) struct NodeDiskTests {
    @Test func `temporary files count and go, and a cancel ends the reading of outputs`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          #"""
          fill='mktemp >name; head -c 9M /dev/zero >"$(cat name)"'
          reeve run -n --disk 4MiB -- sh -c "$fill" 2>&1 | grep -o 'of disk space.*requested 4MiB'
          test -e "$(cat name)" || echo gone
          test "$(wc -c <name)" -lt 60 && echo short
          reeve submit -q --id sparse --output o -- sh -c "truncate -s 1T o; echo \$\$ >$PWD/pid"
          until test -s pid && ! kill -0 "$(cat pid)" 2>/dev/null; do sleep 0.05; done
          reeve cancel sparse >/dev/null; timeout 30 reeve wait -q sparse; test $? != 124 && echo ended
          """#
        )
        #expect(
          ended.stdout == "of disk space, but requested 4MiB\ngone\nshort\nsparse\nended\n",
          "\(ended)"
        )
        #expect(try await cluster.task("sparse/sh").state == "cancelled")
      }
    }

    @Test(.enabled(if: geteuid() == 0, "only root can mount a tmpfs"))
    func `a task waits for free space, and the largest consumer makes room`() async throws {
      try await TemporaryCluster.prepare(nodes: 1, cpus: 4) { cluster in
        let directory = "\(cluster.data)/agent/node-0"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        guard mount("reeve", directory, "tmpfs", 0, "size=64m,mode=755") == 0 else {
          try Test.cancel("this user can't mount a tmpfs")
        }
        defer { umount2(directory, Int32(MNT_DETACH)) }
        try await cluster.start("--min-free-disk", "16MiB")
        let ended = try await cluster.shell(
          #"""
          reeve run -n --id first --sandbox --disk 30MiB -- sh -c 'head -c 28M /dev/zero >result'
          reeve submit -q --id second --sandbox --disk 30MiB -- true
          reeve run -n -- true; reeve ps second --state pending -o name
          reeve delete first >/dev/null; reeve wait -q second
          reeve submit -q --id modest --sandbox -- sh -c "head -c 4M /dev/zero >a; until [ -e $PWD/go ]; do sleep 0.1; done"
          reeve run -n --id greedy --sandbox -- sh -c 'head -c 47M /dev/zero >a; sleep 1000'
          touch go; reeve wait -q modest && du -sm \#(directory) | cut -f 1
          """#
        )
        #expect(ended.stdout == "second\nsecond/true\nmodest\n5\n", "\(ended)")
        let greedy = try await cluster.task("greedy/sh")
        #expect(greedy.reason == "out-of-disk", "\(greedy)")
        #expect(
          greedy.message?.contains("greedy/sh was the largest consumer. It used 4") == true,
          "\(greedy)"
        )
      }
    }

    @Test(.enabled(if: geteuid() == 0 && access("/dev/fuse", F_OK) == 0, "needs root and FUSE"))
    func `paths on a file system that doesn't answer block no other task`() async throws {
      try await TemporaryCluster.run(nodes: 1, cpus: 8) { cluster in
        let hung = "\(cluster.directory)/hung"
        mkdir(hung, 0o755)
        _ = try await cluster.reeve(
          "submit",
          "--id",
          "writer",
          "--stdout",
          "\(hung)/log",
          "--",
          "sleep",
          "1000"
        )
        try await waitUntil("the file exists") { access("\(hung)/log", F_OK) == 0 }
        // Each access waits until the descriptor is closed, because no program reads it.
        let fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC)
        defer {
          close(fuse)
          umount2(hung, Int32(MNT_DETACH))
        }
        guard
          mount("reeve", hung, "fuse", 0, "fd=\(fuse),rootmode=40000,user_id=0,group_id=0,allow_other") == 0
        else {
          try Test.cancel("this user can't mount FUSE")
        }
        let ended = try await cluster.shell(
          #"""
          cancel() {
            reeve run -n -- echo served
            for job; do reeve cancel $job >/dev/null; done
            timeout 60 reeve wait -q "$@"; reeve ps -a | grep -c cancelled
          }
          # A lookup that waits holds a lock of the kernel. Tasks that wait for this lock can't be killed.
          reeve submit -q --id directory --directory \#(hung)/a -- true
          reeve submit -q --id path --env PATH=\#(hung) -- true
          cancel directory path
          reeve submit -q --id output --stdout \#(hung)/a -- true
          cancel output
          for n in 1 2 3 4; do reeve logs writer 2>logs-$n & done
          cancel writer
          wait; cat logs-* | grep -c "hung/log doesn't answer"
          """#
        )
        #expect(ended.stdout == "directory\npath\nserved\n2\noutput\nserved\n3\nserved\n4\n4\n", "\(ended)")
      }
    }
  }
}
