#if RUNS_TESTS_SERIALLY
  import Glibc

  /// Lets `swift test` run one test at a time, unless the user has set another width.
  ///
  /// Otherwise all tests start at once. Those that compute occupy all threads, and the timeouts of the others expire.
  /// A package has no setting for this, so the loader calls this function before Swift Testing reads the variable.
  @section(".init_array") @used private let setDefaultWidth: @convention(c) () -> Void = {
    setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "1", 0)
  }
#endif
