import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Containers of tasks") struct ContainerSpecTests {
  private func job(_ command: [String], in container: ContainerSpec? = nil) -> JobSpec {
    var job = JobSpec(id: JobID("j"))
    job.templates = [TaskTemplate(command: command)]
    job.templates[0].container = container
    job.append(name: "t", template: 0, arguments: [String](), after: [UInt32]())
    return job
  }

  @Test(arguments: [
    ("/data", "/data"), ("/data:ro", "/data:ro"), ("/data:/mnt:rw", "/data:/mnt"),
    ("/:/node:ro", "/:/node:ro"),
    ("in", "/home/ada/in"), (".:/src", "/home/ada:/src"), ("../../../a b:/x", "/a b:/x"),
    ("ro", "/home/ada/ro"),
  ])
  func `a mount is parsed, and its source starts in the directory`(text: String, expected: String) throws {
    let mount = try ContainerMount(parsing: text, in: "/home/ada", field: "f")
    #expect(mount.text == expected)
    #expect(try ContainerMount(parsing: mount.text, field: "f") == mount)
  }

  @Test(arguments: [
    ("", "invalid mount"), (":/mnt", "invalid mount"), ("/a:", "invalid mount"), ("/a:/b:z", "invalid mount"),
    ("a", "source \"a\" isn't an absolute"), ("/a:b", "target \"b\" isn't an absolute"), ("/", "below '/'"),
    ("/a:/b/../..", "without '..'"), ("/a\tb", "control characters"), ("~/a", "isn't an absolute"),
    ("/a:/proc", "its own /proc"), ("/a:/proc/sys", "its own /proc"), ("/a:/dev/", "its own /dev"),
  ])
  func `an invalid mount is rejected`(text: String, words: String) {
    let refusal = #expect(throws: Refusal.self) { try ContainerMount(parsing: text, field: "f") }
    #expect(refusal?.field == "f" && refusal?.text.contains(words) == true, "\(refusal?.text ?? "")")
  }

  private static let invalid: [(ContainerSpec, String, String)] = [
    (ContainerSpec(network: .none), "network", "neither an image nor a driver"),
    (ContainerSpec(image: "--privileged"), "image", "invalid image"),
    (ContainerSpec(image: "a b"), "image", "invalid image"),
    (ContainerSpec(image: "/a\nb"), "image", "invalid image"),
    (ContainerSpec(image: "tools.sif"), "image", "isn't an absolute path"),
    (ContainerSpec(image: "python:%{value}"), "image", "placeholder"),
    (ContainerSpec(image: String(repeating: "a", count: 1_025)), "image", "1025 bytes"),
    (ContainerSpec(image: "/srv/debian", driver: "docker"), "image", "can't use directories as images"),
    (ContainerSpec(image: "/a.sif", driver: "bubblewrap"), "image", "can't use SIF images"),
    (ContainerSpec(driver: "../sh"), "driver", "invalid driver"),
    (ContainerSpec(driver: "a,b"), "driver", "invalid driver"),
    (ContainerSpec(driver: "d", pull: .never), "pull", "but no image"),
    (ContainerSpec(image: "a", mounts: [ContainerMount(source: "/a:/b")]), "mounts", "without ':'"),
    (
      ContainerSpec(image: "a", mounts: ["/a", "/a/"].map { ContainerMount(source: $0) }), "mounts",
      "two mounts"
    ),
    (
      ContainerSpec(image: "a", mounts: (0...64).map { ContainerMount(source: "/\($0)") }), "mounts",
      "too many"
    ),
  ]

  @Test(arguments: invalid)
  func `an invalid container is rejected with its field`(container: ContainerSpec, key: String, words: String)
  {
    let refusal = #expect(throws: Refusal.self) { try job(["x"], in: container).validate() }
    #expect(
      refusal?.field == "tasks[0].\(key)" && refusal?.text.contains(words) == true,
      "\(refusal?.text ?? "")"
    )
  }

  @Test func `only a task with an image can do without a command`() throws {
    try job([], in: ContainerSpec(image: "/my images/a.sif")).validate()
    let refusal = #expect(throws: Refusal.self) { try job([], in: ContainerSpec(driver: "d")).validate() }
    #expect(refusal?.field == "tasks[0].command")
  }

  @Test(arguments: [
    (ContainerSpec(image: "python:3.13"), "images=registry"), (ContainerSpec(image: "/a.sif"), "images=sif"),
    (ContainerSpec(image: "/a"), "images=directory"), (ContainerSpec(image: "a", driver: "d"), "driver=d"),
  ])
  func `a container adds a constraint to the shape`(container: ContainerSpec, constraint: String) {
    var template = TaskTemplate(constraints: [AttributeConstraint("zone", in: ["a"])])
    template.container = container
    #expect(template.shape.constraints.map(\.text) == [constraint, "zone=a"])
  }

  @Test func `a container in an offer needs its constraint in the demand`() throws {
    let spec = job(["x"], in: ContainerSpec(driver: "d"))
    try spec.validateContainers(within: [AttributeConstraint("driver", in: ["d"])])
    let refusal = #expect(throws: Refusal.self) { try spec.validateContainers(within: []) }
    #expect(refusal?.field == "tasks[0].driver" && refusal?.hint.contains("demand") == true)
  }

  private static let commands: [([String], String?)] = [
    (["docker", "run", "alpine"], "docker"),
    (["sudo", "/usr/bin/podman", "container", "run", "a"], "podman"),
    (["/bin/sh", "-c", "cd x && A=1 docker --debug run a"], "docker"),
    (["bash", "-c", "#!/bin/bash\nset -e\n  podman run a\n"], "podman"),
    (["docker", "build", "run"], nil), (["echo", "docker", "run"], nil),
    (["sh", "-c", "echo docker run"], nil),
    (["sh", "-c", "true # x; docker run a"], nil), (["docker"], nil),
  ]

  @Test(arguments: commands)
  func `commands that start a container by hand are found`(command: [String], engine: String?) {
    #expect(EngineCommand(in: job(command))?.engine == engine)
  }
}
