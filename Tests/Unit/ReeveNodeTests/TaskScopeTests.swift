import ReeveNode
import ReeveProcess
import Testing

@Suite("The systemd scope of tasks") struct TaskScopeTests {
  @Test func `file systems are named as systemd names their units`() {
    let table = """
      # server:/old /old nfs defaults 0 0
      /dev/sda1 / ext4 defaults 0 1
      /dev/sda2 none swap sw 0 0

      server:/a\t/mnt/lab-data/  nfs nofail 0 0
      server:/b /mnt/my\\040files nfs nofail 0 0
      """
    #expect(TaskScope.mountUnits(inTable: table) == [#"mnt-lab\x2ddata.mount"#, #"mnt-my\x20files.mount"#])
  }

  @Test func `a message is read only when it is complete`() {
    let message = BusCall("Get", of: "a.b", at: "/a", [.variant(.text("stopping"))]).bytes
    for count in 0..<message.count {
      var part = Array(message[..<count])
      #expect(BusReply(takingFrom: &part) == nil && part.count == count)
    }
    var bytes = message + [1]
    #expect(BusReply(takingFrom: &bytes)?.text == "stopping" && bytes == [1])
  }
}
