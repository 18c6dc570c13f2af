package import ReeveModel

/// Numbers of shapes, as racks know them. Shapes are never removed within a term.
package struct ShapeTable: Sendable {
  private var numbers: [Shape: ShapeNumber] = [:]
  private var shapes: [Shape] = []
  /// Resources of each shape, kept apart because whole shapes are slow to copy.
  private var needs: [TaskNeeds] = []
  private var amounts: [ResourceSet] = []
  /// Numbers of the different lists of constraints, and the list of each shape.
  private var constraintListNumbers: [[AttributeConstraint]: Int] = [:]
  private var constraintListByShape: [Int?] = []

  package init() {}

  package mutating func number(of shape: Shape) -> ShapeNumber {
    if let existingNumber = numbers[shape] { return existingNumber }
    let number = ShapeNumber(UInt32(shapes.count))
    numbers[shape] = number
    shapes.append(shape)
    needs.append(TaskNeeds(shape.resources, shape.placement))
    let list =
      shape.constraints.isEmpty
      ? nil : constraintListNumbers[shape.constraints] ?? constraintListNumbers.count
    constraintListNumbers[shape.constraints] = list
    constraintListByShape.append(list)
    amounts.append(shape.amounts)
    return number
  }

  /// Number of a shape. `nil`: no task has had this shape in this term.
  func existingNumber(_ shape: Shape) -> ShapeNumber? { numbers[shape] }

  subscript(number: ShapeNumber) -> Shape { _read { yield shapes[number.index] } }

  func resources(of number: ShapeNumber) -> Resources { needs[number.index].resources }

  func needs(of number: ShapeNumber) -> TaskNeeds { needs[number.index] }

  /// A number that all shapes with the same constraints share. `nil`: the shape has none.
  func constraintList(of number: ShapeNumber) -> Int? { constraintListByShape[number.index] }

  func isGang(_ number: ShapeNumber) -> Bool { shapes[number.index].nodes > 1 }

  func has(_ number: ShapeNumber) -> Bool { number.index < shapes.count }

  /// The resources of a shape that count towards shares.
  func amounts(of number: ShapeNumber) -> ResourceSet { amounts[number.index] }
}
