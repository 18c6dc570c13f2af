import ArgumentParser
import CGlibc
import Glibc
import Logging
import ReeveRuntime
import ReeveModel
import ReeveOutput

/// Options of all roles.
struct RoleOptions: ParsableArguments {
  static let defaultAddress = Address(host: "127.0.0.1", port: 0)

  @OptionGroup var log: LogOption
  @OptionGroup var parentDeathPipe: ParentDeathPipeOption

  func begin() {
    // Limits the number of heaps. Otherwise each thread gets one, and a third of all memory is freed but
    // can't be reused by other threads.
    mallopt(M_ARENA_MAX, 2)
    log.begin()
    parentDeathPipe.follow()
  }
}
