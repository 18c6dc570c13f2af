import Glibc
import ReeveNode
import Testing

@Suite(.enabled(if: geteuid() == 0, "only root can give rights away")) struct `A supervisor gives rights` {
  @Test func `a task has its own /tmp and runs as another user`() async throws {
    try await TestNode.run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, _) = try node.connect(events)
      let nobody = try #require(Account(named: "nobody"))
      var request = node.shell(
        1,
        "id -u; id -G; ls /tmp | wc -l; echo > /tmp/mine; echo > here; cat /tmp/mine"
      )
      request.rights = ProcessRights(account: nobody, hasOwnTmp: true)
      supervisor.spawn([request])
      let end = try await events.end(of: 1)
      if node.text("slots/1/stdout").isEmpty, end.exit != .code(0) {
        try Test.cancel("this user can't mount a tmpfs")
      }
      let groups = nobody.groups.map { "\($0)" }.joined(separator: " ")
      #expect(
        node.text("slots/1/stdout") == "\(nobody.user)\n\(groups)\n0\n\n",
        "\(node.text("slots/1/stderr"))"
      )
      #expect(end.exit == .code(0) && access("/tmp/mine", F_OK) != 0)
      // The next task in the slot runs as the supervisor's user again, and can write files that others can't.
      supervisor.spawn([node.shell(2, "id -u; echo > /tmp/reeve-of-all && rm /tmp/reeve-of-all", slot: 1)])
      #expect(try await events.end(of: 2).exit == .code(0))
      #expect(node.text("slots/1/stdout").hasSuffix("\n0\n"))
    }
  }
}
