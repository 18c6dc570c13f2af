import ReeveModel

/// The options of a pool with the provider `aws`. The manual's page `reference/providers.md` describes them.
struct AWSOptions: Sendable {
  let region: String?
  let profile: String?
  let types: [String]
  let subnets: [String]
  let isSpot: Bool
  let image: String?
  let volumeGiB: Int64?
  let securityGroups: [String]
  let instanceProfile: String?
  let keyName: String?
  let template: String?
  let templateVersion: String
  let tags: [String: String]
  let setup: String?

  /// The options that a launch template replaces.
  private static let machineKeys = ["image", "volume", "securityGroups", "instanceProfile", "keyName"]
  private static let keys =
    ["region", "profile", "types", "subnets", "spot", "template", "templateVersion", "tags", "setup"]
    + machineKeys
  /// EC2 allows 16 KiB of user data. The other half starts the agent.
  private static let setupBytesMax = 8 << 10
  /// EC2 allows 50 tags, of which Reeve sets four.
  private static let tagsMax = 46
  /// EC2 allows 300 pairs of type and subnet in a fleet, and 200 values in a filter.
  private static let choicesMax = 200
  /// The largest volume of the type gp3.
  private static let volumeGiBMax: Int64 = 64 << 10

  /// - Parameters:
  ///   - pool: The pool with the options.
  ///   - path: The start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: A refusal for the first invalid option. Only AWS knows whether a valid one exists.
  init(of pool: MachinePool, at path: String = "") throws(Refusal) {
    let providerOptions = try ProviderOptions(pool.options, keys: Self.keys, at: path)
    region = try providerOptions.word("region", like: "eu-west-1", /[a-z]+(-[a-z]+)+-[0-9]+/)
    profile = try providerOptions.word("profile", like: "default", /[!-~][ -~]*/)
    types = try providerOptions.words("types", like: "c6i.4xlarge", /[a-z][a-z0-9-]*\.[a-z0-9-]+/)
    subnets = try providerOptions.words("subnets", like: "subnet-0123456789abcdef0", /subnet-[0-9a-f]{8,17}/)
    let isNamedSpot = pool.attributes.contains(TaskTemplate.Variable(name: "lifecycle", value: "spot"))
    isSpot = try providerOptions.flag("spot") ?? isNamedSpot
    image = try providerOptions.word("image", like: "ami-0123456789abcdef0", /ami-[0-9a-f]{8,17}/)
    volumeGiB = try Self.volumeGiB(providerOptions, for: pool)
    securityGroups = try providerOptions.words(
      "securityGroups",
      like: "sg-0123456789abcdef0",
      /sg-[0-9a-f]{8,17}/
    )
    instanceProfile = try providerOptions.word("instanceProfile", like: "reeve-node", /[!-~]+/)
    keyName = try providerOptions.word("keyName", like: "my-key", /[!-~][ -~]*/)
    template = try providerOptions.word("template", like: "my-template", /[A-Za-z0-9().\/_-]{3,128}/)
    let version = try providerOptions.word(
      "templateVersion",
      like: "3 or $Latest",
      /[0-9]+|\$Latest|\$Default/
    )
    templateVersion = version ?? "$Default"
    tags = try Self.tags(providerOptions)
    setup = try providerOptions.text("setup")
    try checkCombination(providerOptions, of: pool, at: path)
  }

  /// Rejects another region or profile while the pool has machines. They would run forever, because the
  /// master no longer finds them. Credentials that are denied can be replaced.
  func checkAccount(replacing existingPool: PoolView?, at path: String) throws(Refusal) {
    if let existingPool, existingPool.pool.provider == "aws",
      existingPool.ordered > 0 || !existingPool.machines.isEmpty,
      let previousOptions = try? AWSOptions(of: existingPool.pool),
      previousOptions.region != region
        || (previousOptions.profile != profile && existingPool.failure?.cause != .denied)
    {
      let key = previousOptions.region == region ? "profile" : "region"
      throw Refusal(
        .conflict,
        field: "\(path)options.\(key)",
        "pool \(existingPool.pool.name.quoted) still has machines, so its \(key) can't change",
        hint: "add a pool with another name, and remove this one"
      )
    }
  }

  private func checkCombination(_ providerOptions: ProviderOptions, of pool: MachinePool, at path: String)
    throws(Refusal)
  {
    if template != nil, let key = Self.machineKeys.first(where: providerOptions.has) {
      throw providerOptions.invalid(
        key,
        "\(key) can't be combined with a template",
        use: "the template for this setting"
      )
    }
    if template == nil, providerOptions.has("templateVersion") {
      throw providerOptions.invalid(
        "templateVersion",
        "templateVersion needs a template",
        use: "the option template, too"
      )
    }
    if template == nil, types.isEmpty {
      throw providerOptions.invalid(
        "types",
        "the pool has no instance type",
        use: "options: {types: [c6i.4xlarge]}"
      )
    }
    let choices = max(1, types.count) * max(1, subnets.count)
    guard choices <= Self.choicesMax else {
      throw providerOptions.invalid(
        "types",
        "\(choices) pairs of type and subnet given",
        use: "up to \(Self.choicesMax)"
      )
    }
    if let setup, setup.utf8.count > Self.setupBytesMax {
      let message = "setup has \(setup.utf8.count) bytes, but the limit is \(Self.setupBytesMax)"
      throw providerOptions.invalid("setup", message, use: "a command that downloads a longer script")
    }
    if template == nil, image == nil, setup == nil, pool.packageURL.isEmpty {
      throw Refusal(
        .invalid,
        field: path + "package",
        "the pool has no package, and the default image doesn't contain Reeve",
        hint: "give the URL of Reeve's archive as package, or your own image in the options"
      )
    }
  }

  private static func volumeGiB(_ providerOptions: ProviderOptions, for pool: MachinePool) throws(Refusal)
    -> Int64?
  {
    guard let text = try providerOptions.text("volume") else { return nil }
    let bytes = try Quantity.bytes(text, field: providerOptions.field("volume"))
    guard bytes > pool.resources.disk, bytes <= volumeGiBMax << 30 else {
      let range = "more than the pool's disk, and up to \(Quantity.text(bytes: volumeGiBMax << 30))"
      throw providerOptions.invalid(
        "volume",
        "the volume of \(Quantity.text(bytes: bytes)) is out of range",
        use: range
      )
    }
    return wholeGiB(bytes)
  }

  /// Rounds up, because EC2 has only volumes of whole GiB.
  static func wholeGiB(_ bytes: Int64) -> Int64 { (bytes + 1 << 30 - 1) >> 30 }

  private static func tags(_ providerOptions: ProviderOptions) throws(Refusal) -> [String: String] {
    let tags = try providerOptions.pairs("tags")
    guard tags.count <= tagsMax else {
      throw providerOptions.invalid("tags", "\(tags.count) tags given", use: "up to \(tagsMax)")
    }
    for (key, value) in tags.sorted(by: <) {
      if key.lowercased().hasPrefix("aws:") || key.hasPrefix("reeve:") {
        throw providerOptions.invalid(
          "tags",
          "the tag \(key.quoted) is reserved",
          use: "a key without aws: or reeve:"
        )
      }
      if !(1...128).contains(key.utf16.count) || value.utf16.count > 256 {
        throw providerOptions.invalid(
          "tags",
          "invalid tag \(key.quoted)",
          use: "keys of 1 to 128 characters, and values of up to 256"
        )
      }
    }
    return tags
  }
}

extension ProviderOptions {
  fileprivate func word(_ key: String, like example: String, _ form: some RegexComponent) throws(Refusal)
    -> String?
  {
    try text(key) == nil ? nil : try words(key, like: example, form).first
  }

  fileprivate func words(_ key: String, like example: String, _ form: some RegexComponent) throws(Refusal)
    -> [String]
  {
    let words = try texts(key)
    for (i, word) in words.enumerated() {
      guard word.wholeMatch(of: form) != nil else {
        throw invalid(
          key,
          "invalid value \(word.quoted) for the option \(key)",
          use: "a value such as \(example)"
        )
      }
      if words[..<i].contains(word) {
        throw invalid(key, "\(word.quoted) is given twice in the option \(key)", use: "each value once")
      }
    }
    return words
  }
}
