import FoundationEssentials

/// The profiles in `~/.aws/config` and `~/.aws/credentials`.
struct AWSProfiles {
  private var profiles: [String: [String: String]] = [:]

  /// Reads both files. A missing file counts as empty.
  init(environment: [String: String]) throws {
    // A service has no HOME.
    let home = environment.setting("HOME") ?? FileManager.default.homeDirectoryForCurrentUser.path
    try read(environment.setting("AWS_CONFIG_FILE") ?? "\(home)/.aws/config", sectionPrefix: "profile ")
    try read(
      environment.setting("AWS_SHARED_CREDENTIALS_FILE") ?? "\(home)/.aws/credentials",
      sectionPrefix: ""
    )
  }

  /// The settings of a profile. A nested one has a name such as `s3.addressing_style`.
  subscript(name: String) -> [String: String]? { profiles[name] }

  private mutating func read(_ path: String, sectionPrefix: String) throws {
    guard FileManager.default.fileExists(atPath: path) else { return }
    var profile: String?
    var parent: String?
    for rawLine in try Self.text(ofFile: path).split(whereSeparator: \.isNewline) {
      let line = rawLine.trimmed
      if line.hasPrefix("[") {
        let section = line.dropFirst().prefix { $0 != "]" }.trimmed
        let name = section.hasPrefix(sectionPrefix) ? section.dropFirst(sectionPrefix.count).trimmed : nil
        profile = section == "default" ? section : name
        parent = nil
        if let profile, profiles[profile] == nil { profiles[profile] = [:] }
      } else if let profile, let equals = line.firstIndex(of: "="), !line.hasPrefix("#"), !line.hasPrefix(";")
      {
        let key = line[..<equals].trimmed.lowercased()
        let value = line[equals...].dropFirst().trimmed
        if let parent, rawLine.first?.isWhitespace == true {
          profiles[profile]?["\(parent).\(key)"] = value
        } else {
          profiles[profile]?[key] = value
          parent = value.isEmpty ? key : nil
        }
      }
    }
  }

  static func text(ofFile path: String) throws -> String {
    guard let bytes = FileManager.default.contents(atPath: path) else {
      throw CloudError(.credentials, "can't read \(path)", hint: "check that it exists, and its permissions")
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
