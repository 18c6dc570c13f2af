package import ReeveModel

/// Numbers of shapes, as racks know them. Shapes are never removed within a term.
package struct ShapeTable: Sendable {
  private var numbers: [Shape: ShapeNumber] = [:]
  private var shapes: [Shape] = []
  /// Resources of each shape, kept apart because whole shapes are slow to copy.
  private var resources: [Resources] = []
  private var amounts: [ResourceSet] = []

  package init() {}

  package mutating func number(of shape: Shape) -> ShapeNumber {
    if let known = numbers[shape] { return known }
    let number = ShapeNumber(UInt32(shapes.count))
    numbers[shape] = number
    shapes.append(shape)
    resources.append(shape.resources)
    amounts.append(shape.amounts)
    return number
  }

  /// Number of a shape. `nil`: no task has had this shape in this term.
  func known(_ shape: Shape) -> ShapeNumber? { numbers[shape] }

  subscript(number: ShapeNumber) -> Shape { _read { yield shapes[number.index] } }

  func resources(of number: ShapeNumber) -> Resources { resources[number.index] }

  /// The resources of a shape that count towards shares.
  func amounts(of number: ShapeNumber) -> ResourceSet { amounts[number.index] }
}
