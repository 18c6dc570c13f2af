import ReeveModel

extension Reeve_V1_ImageUse {
  init(_ use: ImageUse) {
    self.init()
    (driver, digest) = (use.driver, use.digest)
  }
}

extension ImageUse {
  init(wire: Reeve_V1_ImageUse) { self.init(driver: wire.driver, digest: wire.digest) }
}
