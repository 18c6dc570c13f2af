import Foundation
import Testing

/// Checks what the built programs need. Packages must also run on older distributions than the build.
@Suite("Linking") struct LinkingTests {
  private static let glibc: Set = [
    "libc.so.6", "libm.so.6", "libdl.so.2", "libpthread.so.0", "ld-linux-x86-64.so.2",
    "ld-linux-aarch64.so.1",
  ]
  /// The minor version of glibc 2 in RHEL 9. Debian 12 and Ubuntu 22.04 have newer ones.
  private static let newestVersion = 34

  private func readelf(_ option: String, _ program: String) throws -> String {
    let file = try Program.directory.appending(path: program).path
    let run = try Program.run(URL(filePath: "/usr/bin/readelf"), ["--wide", option, file])
    #expect(run.status == 0 && run.errors.isEmpty, "\(run)")
    return run.output
  }

  @Test(arguments: ["reeve", "reeve-lab"])
  func `a program needs no library but glibc, and no version after 2.34`(program: String) throws {
    let needed = try readelf("--dynamic", program).matches(of: /Shared library: \[(.+?)\]/).map {
      String($0.output.1)
    }
    #expect(needed.contains("libc.so.6"))
    #expect(Set(needed).subtracting(Self.glibc).isEmpty, "\(needed)")

    let symbols = try readelf("--dyn-syms", program).matches(of: /(\w+)@+GLIBC_2\.(\d+)/).map {
      (name: $0.output.1, version: Int($0.output.2) ?? .max)
    }
    #expect(symbols.count > 100)
    let newer = symbols.filter { $0.version > Self.newestVersion }
    #expect(newer.isEmpty, "bind these to an older version in CStartup, or build on Debian 12: \(newer)")
  }

  @Test(arguments: ["reeve-spawn", "reeve-driver", "reeve-step", "reeve-relay"])
  func `a program in C needs no library at all`(program: String) throws {
    let headers = try readelf("--program-headers", program)
    #expect(headers.contains("LOAD") && !headers.contains("INTERP"), "\(headers)")
    #expect(try !readelf("--dynamic", program).contains("Shared library"))
  }
}
