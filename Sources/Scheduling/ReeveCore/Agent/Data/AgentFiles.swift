import OrderedCollections
import ReeveModel

/// The files and images of a node, and the launches that wait for them.
struct AgentFiles: Sendable {
  var cache: DataCache
  var staging = InputStaging()
  var pacer = InputPacer()
  /// Launches that wait for the answer of S3 or the master about their inputs.
  var searchingSpawns: [AttemptID: AgentEffect.Spawn] = [:]
  var shares = DataSetReports()
  var images: ImageCache
  var imageStaging = ImageStaging()
  var inputWaits = SlowWaits()
  var cleanUps = SlowWaits()
  var disk = DiskTracker()
  /// `nil`: the node has no files to lose.
  var writes: WriteTracker?
  /// The figures last reported to the rack scheduler, and when.
  private var reportedFigures = DataFigures()
  private var figuresReportedAt = Instant(microseconds: 0)

  init(_ cache: DataCache, _ images: ImageCache) {
    self.cache = cache
    self.images = images
  }

  private var figures: DataFigures {
    var figures = cache.figures
    for index in shares.indexes.values {
      figures.files = figures.files + index.files
      figures.bytes = figures.bytes.saturatingAdd(index.bytes)
    }
    return figures
  }

  /// Marks all files as unreported, because a new session begins.
  mutating func beginSession() {
    cache.beginSession()
    shares.beginSession()
    images.beginSession()
    imageStaging.beginSession()
    inputWaits.beginSession()
    cleanUps.beginSession()
    reportedFigures = DataFigures()
  }

  /// The time at which the next report is due. Changed figures alone wait for `figuresInterval`.
  func reportDue(figuresInterval: TimeSpan) -> Instant? {
    if cache.hasChanges || shares.hasChanges || staging.hasQuestions || images.isUnreported
      || imageStaging.isUnreported
    {
      return Instant(microseconds: .min)
    }
    let figures = self.figures == reportedFigures ? nil : figuresReportedAt + figuresInterval
    return [figures, inputWaits.reportDue, cleanUps.reportDue].compactMap(\.self).min()
  }

  mutating func takeReport(at now: Instant) -> NodeData {
    var data = NodeData()
    cache.takeChanges(into: &data)
    data.images = images.takeReport()
    data.missingInputs = staging.takeQuestions()
    data.dataSetPages = shares.takePages()
    if figures != reportedFigures {
      reportedFigures = figures
      figuresReportedAt = now
      data.figures = figures
    }
    return data
  }
}
