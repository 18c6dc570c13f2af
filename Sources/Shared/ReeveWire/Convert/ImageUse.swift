import ReeveModel

extension Reeve_V1_ImageUse {
  init(_ imageUse: ImageUse) {
    self.init()
    driver = imageUse.driver
    digest = imageUse.digest
  }
}

extension ImageUse {
  init(wire: Reeve_V1_ImageUse) { self.init(driver: wire.driver, digest: wire.digest) }
}
