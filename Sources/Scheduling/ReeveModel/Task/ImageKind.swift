/// Where an image comes from. A node announces each kind that its drivers take as a value of `images`.
package enum ImageKind: String, Sendable, CaseIterable {
  /// A name such as `python:3.13`.
  case registry
  /// The absolute path of an unpacked root file system.
  case directory
  /// The absolute path of a file in Apptainer's format.
  case sif

  package init(of image: String) {
    self = !image.hasPrefix("/") ? .registry : image.hasSuffix(".sif") ? .sif : .directory
  }

  /// The kind as part of a sentence.
  package var words: String {
    switch self {
    case .registry: "images from a registry"
    case .directory: "directories as images"
    case .sif: "SIF images"
    }
  }

  /// Whether an image is a path, but not an absolute one.
  static func isRelative(_ image: String) -> Bool {
    guard !image.hasPrefix("/") else { return false }
    return image.hasPrefix(".") || image.hasPrefix("~")
      || image.hasSuffix(".sif") && !image.utf8.contains(0x3a)
  }
}
