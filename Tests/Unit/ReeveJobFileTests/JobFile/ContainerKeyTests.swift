import ReeveJobFile
import ReeveModel
import Testing

@Suite("Job files: containers") struct ContainerKeyTests {
  private func read(_ text: String, in directory: String? = nil) throws(Refusal) -> JobSpec {
    let submitter = directory.map { SubmitterContext(directory: $0) }
    return try readJobFile(Array(text.utf8), id: nil, user: "ann", submitter: submitter)
  }

  @Test func `only a task with an image and no directory of its own inherits PWD`() throws {
    let job = try read("tasks: [{image: a}, {image: a, directory: .}, {command: [x]}]", in: "/home/ann")
    #expect(job.templates.map(\.directory) == ["/home/ann", "/home/ann", "/home/ann"])
    #expect(job.templates.map { $0.inheritedEnvironment.map(\.value) } == [["/home/ann"], [], []])
  }

  @Test func `tasks change the container of the defaults, or leave it`() throws {
    let job = try read(
      """
      defaults: {image: "python:3.13", driver: docker, network: none, mounts: ["/a:ro", /b]}
      tasks:
        - {id: own}
        - {command: [x], driver: "", image: alpine, mounts: ["/c:/a"], pull: always}
        - {command: [x], image: ""}
        - {command: [x], driver: bubblewrap, image: ""}
      """
    )
    let a = ContainerMount(source: "/a", isReadOnly: true)
    let b = ContainerMount(source: "/b")
    let c = ContainerMount(source: "/c", target: "/a")
    let expected: [ContainerSpec?] = [
      ContainerSpec(image: "python:3.13", driver: "docker", mounts: [a, b], network: .none),
      ContainerSpec(image: "alpine", mounts: [b, c], network: .none, pull: .always), nil,
      ContainerSpec(driver: "bubblewrap"),
    ]
    #expect(job.templates.map(\.container) == expected)
    #expect(job.command(0) == [] && job.command(1) == ["x"])
  }

  @Test func `relative paths start in the directory of the submitter`() throws {
    let job = try read("tasks: [{image: tools.sif, mounts: ['../in:/in']}]", in: "/home/ann/work")
    let mount = ContainerMount(source: "/home/ann/in", target: "/in")
    #expect(job.templates[0].container == ContainerSpec(image: "/home/ann/work/tools.sif", mounts: [mount]))
  }

  @Test(arguments: [
    ("mounts: [/a]", "mounts", "neither an image nor a driver"), ("network: none", "network", "neither"),
    ("image: ./root", "image", "isn't an absolute path"),
    ("image: a, mounts: [in]", "mounts", "absolute path"),
    ("image: a, mounts: [{source: /a}]", "mounts", "SOURCE[:TARGET][:ro]"),
    ("image: a, network: bridge", "network", #""host" or "none""#),
    ("image: a, pull: newer", "pull", "always"),
  ])
  func `an invalid key is rejected with its position`(keys: String, key: String, words: String) {
    let refusal = #expect(throws: Refusal.self) { try read("tasks:\n- {command: x, \(keys)}") }
    #expect(refusal?.field == "tasks[0].\(key)" && refusal?.message.hasPrefix("line 2") == true)
    #expect(refusal?.text.contains(words) == true, "\(refusal?.text ?? "")")
  }
}
