import ReeveModel

extension RandomValues {
  mutating func dataName() -> DataName {
    let path = name().filter { $0 != "." } + "x"
    return (try? DataName(set: "set-\(bits(8))", path: "\(path)/y"))?.bound(to: attempt()) ?? dataName()
  }

  mutating func dataItem() -> DataItem {
    let checksum = DataChecksum(bytes: (0..<32).map { _ in UInt8(bits(8)) })
    guard let checksum else { fatalError("32 bytes are a checksum") }
    return DataItem(name: dataName(), size: amount(), checksum: checksum)
  }

  mutating func lineage() -> Lineage {
    var lineage = Lineage()
    lineage.identity = TaskNumber(UInt64(count(1...99)))
    lineage.since = attempt()
    lineage.resumedDigest = bits(64)
    lineage.sources = list {
      let tasks = TaskNumber(UInt64($0.count(1...9)))..<TaskNumber(UInt64($0.count(10...99)))
      return Lineage.Source(tasks: tasks, since: $0.attempt(), until: $0.attempt())
    }
    return lineage
  }

  mutating func writtenFile() -> WrittenFile {
    var file = WrittenFile(dataItem(), isDeclared: bool())
    file.distantReaders = list { $0.task() }
    file.isOutdated = bool()
    return file
  }

  mutating func repeatRecord() -> RepeatRecord {
    var record = RepeatRecord()
    record.lostPath = word()
    record.losses = UInt8(bits(8))
    record.changes = UInt8(bits(8))
    record.outdatedTasks = bits(30)
    record.lastChange = attempt()
    record.firstValidCheckpoint = attempt()
    record.earlierRuns = u32()
    return record
  }

  mutating func location() -> DataLocation {
    DataLocation(dataItem(), at: list { $0.word() }, isRemote: bool())
  }

  mutating func locality() -> LocalityCounts {
    LocalityCounts(nodeLocal: amount(), rackLocal: amount(), remote: amount(), remoteBytes: amount())
  }

  mutating func upload() -> UploadedArchive {
    UploadedArchive(checksum: dataItem().checksum, size: Int64(bits(20)))
  }

  mutating func taskFile() -> TaskFile {
    TaskFile(
      path: word(),
      kind: one(of: TaskFile.Kind.allCases),
      size: amount(),
      modified: wall(),
      isExecutable: isFull || bool(),
      target: word(),
      problem: word()
    )
  }

  mutating func nodeUse() -> NodeUse {
    NodeUse(
      cpuMillis: amount(),
      memory: amount(),
      diskFree: amount(),
      load: amount(),
      pressure: .init(cpu: amount(), memory: amount(), io: amount()),
      received: amount(),
      sent: amount()
    )
  }

  mutating func dataFigures() -> DataFigures {
    var figures = DataFigures()
    figures.files = amount()
    figures.bytes = amount()
    figures.cachedBytes = amount()
    figures.localBytes = amount()
    figures.fetchedBytes = amount()
    figures.servedBytes = amount()
    return figures
  }

  mutating func nodeData() -> NodeData {
    var data = NodeData()
    data.stored = list { $0.dataItem() }
    data.dropped = list { $0.dataName() }
    data.missingInputs = list { $0.dataName() }
    data.dataSetPages = list { random in
      let entries = random.list {
        DataSetPage.Entry(
          key: $0.bits(64),
          bytes: Int64($0.u32()),
          content: $0.u32(),
          kind: $0.one(of: [.file, .link, .directory])
        )
      }
      return DataSetPage(set: random.name(), number: UInt8(random.bits(8)), entries: entries)
    }
    data.figures = some { $0.dataFigures() }
    data.images = some { $0.list { $0.nodeImage() } }
    return data
  }

  mutating func dataSetPins() -> DataSetPins {
    var pins = DataSetPins(job: JobNumber(u32()))
    pins.keys = list { $0.bits(64) }
    pins.versions = pins.keys.map { _ in bits(64) }
    pins.warnings = list { $0.name() }
    return pins
  }

  mutating func dataSetRecord() -> DataSetRecord {
    let entries = list { random in
      var entry = DataSetInventory.Entry(
        path: random.name(),
        kind: random.one(of: [.file, .directory, .summary])
      )
      entry.size = random.amount()
      entry.digest = random.bits(64)
      entry.identity = random.bits(64)
      entry.isMountPoint = random.bool()
      entry.isLost = random.bool()
      return entry
    }
    return DataSetRecord(DataSetInventory(entries), of: word(), on: node())
  }

  mutating func nodeImage() -> NodeImage {
    NodeImage(
      name: word(),
      driver: word(),
      digest: word(),
      bytes: Int64(bits(40)),
      lastUsed: WallTime(microseconds: amount())
    )
  }

  mutating func container() -> ContainerSpec {
    ContainerSpec(
      image: word(),
      driver: some { $0.name() },
      mounts: list { ContainerMount(source: $0.word(), target: $0.word(), isReadOnly: $0.bool()) },
      network: one(of: ContainerNetwork.allCases),
      pull: one(of: PullPolicy.allCases)
    )
  }

  mutating func nodeDataOrders() -> NodeDataCommands {
    var orders = NodeDataCommands()
    orders.located = list { $0.location() }
    orders.bound = list { $0.dataItem().name }
    orders.superseded = list { $0.dataName() }
    return orders
  }

  mutating func dataExchange() -> DataExchange {
    var exchange = DataExchange()
    exchange.soughtNames = list { $0.dataName() }
    exchange.located = list { $0.location() }
    exchange.queries = list { random in
      let image = DataName(image: "registry:5000/" + random.name(), driver: random.name())
      return InputQuery(
        id: random.bits(62),
        names: random.bool() ? random.list(1...4) { $0.dataName() } : [image]
      )
    }
    exchange.holders = list { InputHolder(query: $0.bits(62), node: $0.node(), bytes: $0.amount()) }
    exchange.bound = list { $0.dataItem().name }
    exchange.withdrawn = exchange.soughtNames.reversed()
    exchange.lastAnswered = bits(62)
    return exchange
  }
}
