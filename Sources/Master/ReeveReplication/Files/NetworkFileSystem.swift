import Glibc

/// Detects file systems that several machines can see. The kernel's lock may work on one machine only there.
package enum NetworkFileSystem {
  /// The name of the network file system that contains a directory. `nil`: it is a local one.
  package static func name(of directory: String) -> String? {
    guard let path = realpath(directory, nil) else { return nil }
    defer { free(path) }
    guard let mounts = try? Descriptor(opening: "/proc/self/mountinfo", flags: O_RDONLY).read(4 << 20, at: 0)
    else { return nil }
    return name(of: String(cString: path), mounts: String(decoding: mounts, as: UTF8.self))
  }

  /// - Parameters:
  ///   - path: The path of a directory, without symbolic links.
  ///   - mounts: The content of `/proc/self/mountinfo`, such as `36 35 0:52 / /mnt rw - nfs4 host:/home rw`.
  /// - Returns: `nil` for a local file system.
  package static func name(of path: String, mounts: String) -> String? {
    var longest = 0
    var type = ""
    for line in mounts.split(separator: "\n") {
      let fields = line.split(separator: " ")
      guard fields.count > 4, let dash = fields.firstIndex(of: "-"), dash + 1 < fields.count else { continue }
      let point = unescaped(fields[4])
      // A later mount hides an earlier one.
      guard point == "/" || path == point || path.hasPrefix(point + "/"), point.utf8.count >= longest
      else { continue }
      longest = point.utf8.count
      type = String(fields[dash + 1])
    }
    if types.contains(type) { return type }
    guard type.hasPrefix("fuse.") else { return nil }
    // The file system is a program, such as `fuse.sshfs`.
    let program = type.dropFirst("fuse.".count).lowercased()
    return programs.contains { program.hasPrefix($0) } ? program : nil
  }

  /// Replaces escapes. The kernel writes a space as `\040`.
  private static func unescaped(_ field: Substring) -> String {
    var result: [UInt8] = []
    var unparsed = Array(field.utf8)[...]
    while let byte = unparsed.popFirst() {
      let digits = unparsed.prefix(3)
      if byte == UInt8(ascii: "\\"), digits.count == 3,
        let code = UInt8(String(decoding: digits, as: UTF8.self), radix: 8)
      {
        result.append(code)
        unparsed = unparsed.dropFirst(3)
      } else {
        result.append(byte)
      }
    }
    return String(decoding: result, as: UTF8.self)
  }

  private static let types: Set<String> = [
    "nfs", "nfs4", "cifs", "smb3", "smbfs", "lustre", "ceph", "gpfs", "beegfs", "fhgfs", "afs", "coda",
    "ocfs2",
    "gfs2", "panfs", "pvfs2", "orangefs", "cvfs", "wekafs",
  ]

  private static let programs = [
    "sshfs", "s3fs", "s3ql", "goofys", "mount-s3", "gcsfuse", "blobfuse", "rclone", "glusterfs", "ceph",
    "juicefs", "mfs", "moosefs", "lizardfs", "saunafs", "seaweedfs", "weed", "hdfs", "curlftpfs", "davfs",
    "smbnetfs", "cvmfs", "ossfs", "cosfs", "obsfs", "alluxio", "dfuse", "quobyte", "beegfs", "lustre",
  ]
}
