import ReeveModel

// Containers of tasks.
extension JobFileReader {
  func mounts(of value: Int, _ field: JobFileField) throws(Refusal) -> [ContainerMount] {
    guard document.kind(value) == .array else {
      throw invalidValue(value, field, #"a list of mounts, such as ["/data:/mnt:ro"]"#)
    }
    var mounts: [ContainerMount] = []
    for (_, entry) in document.children(of: value) {
      guard document.kind(entry) == .string else {
        throw invalidValue(entry, field, #"SOURCE[:TARGET][:ro], such as "/data:/mnt:ro""#)
      }
      let mount = try placed(entry, field) { text throws(Refusal) in
        try ContainerMount(parsing: text, in: submitter?.directory, field: "")
      }
      mounts.append(mount)
    }
    return mounts
  }

  func network(of value: Int, _ field: JobFileField) throws(Refusal) -> ContainerNetwork {
    guard document.kind(value) == .string, let network = ContainerNetwork(word: document.string(value)) else {
      throw invalidValue(value, field, #""host" or "none""#)
    }
    return network
  }

  func pullPolicy(of value: Int, _ field: JobFileField) throws(Refusal) -> PullPolicy {
    guard document.kind(value) == .string, let policy = PullPolicy(word: document.string(value)) else {
      throw invalidValue(value, field, #""missing", "always" or "never""#)
    }
    return policy
  }
}
