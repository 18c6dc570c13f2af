package import ReeveModel

/// Numbers of shapes, as racks know them. The numbers of removed shapes are reused.
package struct ShapeTable: Sendable {
  private var numbers: [Shape: ShapeNumber] = [:]
  private var shapes: [Shape] = []
  /// Resources of each shape, kept apart because whole shapes are slow to copy.
  private var needs: [TaskNeeds] = []
  private var amounts: [ResourceSet] = []
  /// Numbers of the different lists of constraints, and the list of each shape.
  private var constraintListNumbers: [[AttributeConstraint]: Int] = [:]
  private var constraintListByShape: [Int?] = []
  /// The size of each shape in bytes. 0: the number is vacant.
  private var sizes: [Int] = []
  /// The lowest comes last, so that the end of the table becomes vacant.
  private var vacantNumbers: [ShapeNumber] = []
  private(set) var bytes = 0
  /// The size from which a search for unused shapes pays off.
  var sweepBytes = 0

  package init() {}

  package mutating func number(of shape: Shape) -> ShapeNumber {
    if let existingNumber = numbers[shape] { return existingNumber }
    let number = vacantNumbers.popLast() ?? ShapeNumber(UInt32(shapes.count))
    store(shape, as: number)
    return number
  }

  private mutating func store(_ shape: Shape, as number: ShapeNumber) {
    let i = number.index
    while shapes.count <= i {
      shapes.append(Shape(.zero))
      needs.append(TaskNeeds(.zero))
      amounts.append(.zero)
      constraintListByShape.append(nil)
      sizes.append(0)
    }
    let list =
      shape.constraints.isEmpty
      ? nil : constraintListNumbers[shape.constraints] ?? constraintListNumbers.count
    constraintListNumbers[shape.constraints] = list
    numbers[shape] = number
    shapes[i] = shape
    needs[i] = TaskNeeds(shape.resources, shape.placement)
    amounts[i] = shape.amounts
    constraintListByShape[i] = list
    sizes[i] = shape.storedBytes
    bytes += sizes[i]
  }

  /// Removes all other shapes, unless these are too small a part. The lists of constraints get new numbers.
  /// - Returns: whether the table has changed.
  mutating func keep(only used: Set<ShapeNumber>) -> Bool {
    defer { sweepBytes = 2 * bytes }
    let kept = used.filter(has)
    guard 4 * kept.reduce(0, { $0 + sizes[$1.index] }) < 3 * bytes else { return false }
    var table = ShapeTable()
    for number in kept.sorted() { table.store(self[number], as: number) }
    table.vacantNumbers = table.sizes.indices.reversed().map { ShapeNumber(UInt32($0)) }.filter {
      !kept.contains($0)
    }
    self = table
    return true
  }

  /// Number of a shape. `nil`: no task needs it.
  func existingNumber(_ shape: Shape) -> ShapeNumber? { numbers[shape] }

  subscript(number: ShapeNumber) -> Shape { _read { yield shapes[number.index] } }

  func resources(of number: ShapeNumber) -> Resources { needs[number.index].resources }

  func needs(of number: ShapeNumber) -> TaskNeeds { needs[number.index] }

  /// A number that all shapes with the same constraints share. `nil`: the shape has none.
  func constraintList(of number: ShapeNumber) -> Int? { constraintListByShape[number.index] }

  func isGang(_ number: ShapeNumber) -> Bool { shapes[number.index].nodes > 1 }

  func has(_ number: ShapeNumber) -> Bool { number.index < sizes.count && sizes[number.index] > 0 }

  /// The resources of a shape that count towards shares.
  func amounts(of number: ShapeNumber) -> ResourceSet { amounts[number.index] }
}
