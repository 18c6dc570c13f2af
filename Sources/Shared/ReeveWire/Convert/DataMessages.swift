import ReeveModel

extension Reeve_V1_NodeData {
  init(_ data: NodeData) {
    self.init()
    if !data.stored.isEmpty { stored = Reeve_V1_DataColumns(data.stored) }
    if !data.dropped.isEmpty { dropped = Reeve_V1_PackedStrings(data.dropped) }
    if !data.missingInputs.isEmpty { wanted = Reeve_V1_PackedStrings(data.missingInputs) }
    dataSetPages = data.dataSetPages.map { Reeve_V1_DataSetPage($0) }
    if let newFigures = data.figures { figures = Reeve_V1_DataFigures(newFigures) }
    if let newImages = data.images { images = Reeve_V1_NodeImages(newImages) }
  }
}

extension NodeData {
  init(_ field: String, wire: Reeve_V1_NodeData) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      var data = NodeData()
      data.stored = try [DataItem]("stored", wire: wire.stored)
      data.dropped = try [DataName]("dropped", wire: wire.dropped)
      data.missingInputs = try [DataName]("wanted", wire: wire.wanted)
      if wire.hasFigures { data.figures = try DataFigures("figures", wire: wire.figures) }
      if wire.hasImages { data.images = try [NodeImage]("images", wire: wire.images) }
      data.dataSetPages = try parts("data_set_pages", wire.dataSetPages, DataSetPage.init(wire:))
      return data
    }
  }
}

extension Reeve_V1_NodeDataOrders {
  init(_ commands: NodeDataCommands) {
    self.init()
    if !commands.located.isEmpty { located = Reeve_V1_LocationColumns(commands.located) }
    if !commands.bound.isEmpty { bound = Reeve_V1_PackedStrings(commands.bound) }
    if !commands.superseded.isEmpty { superseded = Reeve_V1_PackedStrings(commands.superseded) }
  }
}

extension NodeDataCommands {
  init(_ field: String, wire: Reeve_V1_NodeDataOrders) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      var commands = NodeDataCommands()
      commands.located = try [DataLocation]("located", wire: wire.located)
      commands.superseded = try [DataName]("superseded", wire: wire.superseded)
      commands.bound = try [DataName]("bound", wire: wire.bound)
      return commands
    }
  }
}

extension Reeve_V1_DataExchange {
  init(_ exchange: DataExchange) {
    self.init()
    if !exchange.soughtNames.isEmpty { sought = Reeve_V1_PackedStrings(exchange.soughtNames) }
    if !exchange.located.isEmpty { located = Reeve_V1_LocationColumns(exchange.located) }
    if !exchange.queries.isEmpty { queries = Reeve_V1_InputQueryColumns(exchange.queries) }
    if !exchange.holders.isEmpty { holders = Reeve_V1_InputHolderColumns(exchange.holders) }
    lastAnswered = exchange.lastAnswered
    if !exchange.bound.isEmpty { bound = Reeve_V1_PackedStrings(exchange.bound) }
    if !exchange.withdrawn.isEmpty { withdrawn = Reeve_V1_PackedStrings(exchange.withdrawn) }
  }
}

extension DataExchange {
  init(_ field: String, wire: Reeve_V1_DataExchange) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      var exchange = DataExchange()
      exchange.soughtNames = try [DataName]("sought", wire: wire.sought)
      exchange.located = try [DataLocation]("located", wire: wire.located)
      exchange.queries = try [InputQuery]("queries", wire: wire.queries)
      exchange.holders = try [InputHolder]("holders", wire: wire.holders)
      exchange.lastAnswered = wire.lastAnswered
      exchange.withdrawn = try [DataName]("withdrawn", wire: wire.withdrawn)
      exchange.bound = try [DataName]("bound", wire: wire.bound)
      return exchange
    }
  }
}

extension Reeve_V1_DataFigures {
  init(_ figures: DataFigures) {
    self.init()
    files = figures.files
    bytes = figures.bytes
    cachedBytes = figures.cachedBytes
    localBytes = figures.localBytes
    fetchedBytes = figures.fetchedBytes
    servedBytes = figures.servedBytes
  }
}

extension DataFigures {
  init(_ field: String, wire: Reeve_V1_DataFigures) throws(WireError) {
    self.init()
    files = wire.files
    bytes = wire.bytes
    cachedBytes = wire.cachedBytes
    localBytes = wire.localBytes
    fetchedBytes = wire.fetchedBytes
    servedBytes = wire.servedBytes
    let amounts = [files, bytes, cachedBytes, localBytes, fetchedBytes, servedBytes]
    guard amounts.allSatisfy({ $0 >= 0 }) else { throw WireError(field, "negative count in \(amounts)") }
  }
}
