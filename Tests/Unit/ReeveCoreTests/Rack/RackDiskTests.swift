import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: free disk space") struct RackDiskTests {
  var story = RackStory.rack([1, 2], .cores(8, disk: 100))
  private let large = TaskTemplate.needing(.cores(1, disk: 60)).numbered(5)

  private func report(_ node: NodeNumber, usable: Int64) -> RackEvent {
    var report = NodeReport()
    report.usableDisk = usable << 30
    return .nodeReported(SessionNumber(UInt64(node.rawValue)), node, report)
  }

  @Test mutating func `a task goes to the node that has the space now`() {
    story.at(20, report(1, usable: 50))
    #expect(story.offered == [1: .cores(8, disk: 50)])
    #expect(story.report.nodes.map(\.total.disk) == [100 << 30])
    story.at(21, .masterOrdered(1, .launch(1, .of([11, 12], as: 5, carrying: [large]))))
    #expect(story.launched == [2: [11]])
    story.at(22, report(1, usable: 100))
    #expect(story.launched == [1: [12]])
  }
}
