import ReeveCore
import ReeveModel
import ReeveTestSupport

extension Story where Subject == AgentCore {
  /// A welcomed agent whose drivers have all passed their checks.
  static func withDrivers(
    _ drivers: DriverSettings,
    images: [CachedImage] = [],
    running: [RecoveredAttempt] = []
  )
    -> AgentStory
  {
    var settings = AgentSettings.ofStories
    settings.drivers = drivers
    let core = AgentCore(
      name: "n-7",
      address: "n-7:1",
      incarnation: 1,
      total: .cores(8),
      running: running,
      images: images,
      settings: settings,
      at: .ms(0)
    )
    var story = AgentStory(core)
    story.at(0, .placed(7), .rackConnected(1), .rackWelcomed(1, 1))
    story.turn(.ms(0), drivers.names.map { .passed($0) })
    return story
  }

  mutating func launch(
    _ attempt: AttemptID,
    in container: ContainerSpec,
    job: JobID = "job",
    user: String = "ada",
    limit: TimeSpan? = nil,
    at time: Int64
  ) {
    var template = TaskTemplate(command: ["run"], resources: .cores(1))
    template.container = container
    template.timeLimit = limit
    let number = TemplateNumber(UInt32(truncatingIfNeeded: attempt.rawValue))
    let numbered = NumberedTemplate(number: number, job: job, user: user, template: template)
    at(time, .rackOrdered(1, .launch(.of([attempt], as: number, carrying: [numbered]))))
  }

  /// The calls to drivers in the last turn.
  var calls: [DriverEffect] {
    effects.compactMap {
      guard case .driver(let effect) = $0 else { return nil }
      if case .store = effect { return nil }
      return effect
    }
  }

  /// The table that the last turn has written. `nil`: none.
  var storedImages: [CachedImage]? {
    effects.compactMap { if case .driver(.store(let images)) = $0 { images } else { nil } }.last
  }

  /// The images of the attempts that the last turn has started.
  var spawnedImages: [ImageUse?] {
    effects.reduce(into: []) { found, effect in
      if case .spawn(let spawns) = effect { found += spawns.map(\.image) }
    }
  }
}

extension AgentEvent {
  static func passed(_ driver: String, _ output: String = "1.0") -> AgentEvent {
    .driver(.checked(driver, DriverAbilities(parsing: output)))
  }

  static func failed(_ driver: String) -> AgentEvent { .driver(.checked(driver, nil)) }

  static func fetched(_ key: ImageKey, _ output: String) -> AgentEvent {
    .driver(.fetched(key, FetchedImage(parsing: output)))
  }
}
