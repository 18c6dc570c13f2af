import ReeveJobFile
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("YAML errors") struct YAMLRefusalTests {
  private func refusal(_ bytes: [UInt8]) throws -> Refusal {
    try #require(throws: Refusal.self) { try YAMLParser.parse(bytes) }
  }

  @Test(
    arguments: [
      ("", "line 1, column 1: the file is empty; write a job such as {tasks: [{command: [echo, hello]}]}"),
      (
        "# only this\n",
        "line 1, column 1: the file is empty; write a job such as {tasks: [{command: [echo, hello]}]}"
      ),
      ("a: 1\n\tb: 2\n", "line 2, column 1: tabs can't indent YAML; use spaces"),
      ("a: @b\n", "line 1, column 4: a value can't start with '@'; put the value in quotes"),
      ("a: `b`\n", "line 1, column 4: a value can't start with '`'; put the value in quotes"),
      (
        "a: *.png\n",
        "line 1, column 5: '*' has a special meaning at the start of a value; put the value in quotes"
      ),
      (
        "a: &&\n",
        "line 1, column 5: '&' has a special meaning at the start of a value; put the value in quotes"
      ),
      (
        "a: b: c\n",
        "line 1, column 5: unexpected ':'; put the value in quotes if it contains the ':', or check the indentation"
      ),
      (
        "a: 1\n  b: 2\n",
        "line 2, column 4: unexpected ':'; put the value in quotes if it contains the ':', or check the indentation"
      ),
      (
        "  a: 1\n b: 2\n",
        "line 2, column 2: unexpected text; check the indentation; if a value contains quotes, put the whole value in quotes"
      ),
      ("%TAG ! tag:x:\n---\na: !b c\n", "line 1, column 1: unsupported directive %TAG; remove the directive"),
      (
        "a: \"b\n",
        "line 2, column 1: unterminated string; add the closing quote"
      ),
      (
        "a: [b\nc: d",
        "line 2, column 2: did not find expected ',' or ']' (while parsing a flow sequence that starts at line 1, column 4)"
      ),
      (
        "a: 1\n---\nb: 2\n",
        "line 2, column 1: the file has a second YAML document; put all tasks into one document, or use one file for each job"
      ),
      (
        "a: 1\n<<: {b: 2}\n",
        #"line 2, column 1: merge keys ("<<") aren't supported; put shared settings under "defaults""#
      ),
      (
        "? [a]\n: b\n", "line 1, column 3: a key must be a string, not a list or an object"
      ),
      ("a: !mine b\n", #"line 1, column 4: unsupported tag "!mine"; remove the tag"#),
      (
        "a: !!binary aGk=\n", #"line 1, column 4: unsupported tag "tag:yaml.org,2002:binary"; remove the tag"#
      ),
      ("a: !!set {b}\n", #"line 1, column 4: unsupported tag "tag:yaml.org,2002:set"; remove the tag"#),
      (
        "a: !!int x\n",
        #"line 1, column 4: "x" doesn't match its tag "tag:yaml.org,2002:int"; remove the tag"#
      ),
    ] as [(String, String)]
  )
  func `an error names its position and a correction`(text: String, message: String) throws {
    let refusal = try refusal(Array(text.utf8))
    #expect(refusal.code == .syntax && refusal.description == message)
  }

  @Test(.slow) func `a repeated key is refused at its second occurrence`() throws {
    let twice = Refusal(.duplicate, "line 3, column 1: duplicate key \"a\"", hint: "remove one of them")
    #expect(try refusal(Array("a: 1\nb: 2\n'a': 3\n".utf8)) == twice)
    let many = (0..<100_000).map { "key\($0): 1\n" }.joined() + "key7: 2\n"
    let late = Refusal(
      .duplicate,
      "line 100001, column 1: duplicate key \"key7\"",
      hint: "remove one of them"
    )
    #expect(try refusal(Array(many.utf8)) == late)
  }

  @Test func `invalid UTF-8 and control characters are refused at their position`() throws {
    #expect(
      try refusal(Array("é: 1\nb: ".utf8) + [0xff])
        == Refusal(.syntax, "line 2, column 4: invalid UTF-8 byte 0xff", hint: "save the file as UTF-8")
    )
    #expect(
      try refusal(Array("é: caf".utf8) + [0xe9] + Array(".txt".utf8))
        == Refusal(.syntax, "line 1, column 7: invalid UTF-8 byte 0xe9", hint: "save the file as UTF-8")
    )
    #expect(
      try refusal([0xff, 0xfe, 0x61, 0]).text.hasPrefix(
        "line 1, column 1: invalid UTF-8 byte 0xff;"
      )
    )
    #expect(try refusal([0x61, 0x3a, 0x20, 0xed, 0xa0, 0x80]).text.contains("UTF-8"))
    for control: UInt8 in [0, 7, 0x1b, 0x7f] {
      let message = try refusal(Array("a: b".utf8) + [control]).text
      #expect(
        message.hasPrefix("line 1, column 5: control character 0x\(String(control, radix: 16)) isn't allowed")
      )
    }
  }

  @Test(arguments: [
    "a: &a [x, x, x, x, x, x, x, x, x]\nb: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a]\nc: [*b, *b, *b, *b, *b]\n",
    "a: &a {b: *a}\n", "a: &a x\n*a : y\n", "defaults: &d {cpus: 1}\nb: {<<: *d}\n", "? &a [x]\n: [*a]\n",
    "*a",
  ])
  func `aliases are refused, so they can't expand to a huge document`(text: String) throws {
    #expect(try refusal(Array(text.utf8)).code == .syntax)
  }

  @Test func `the refusal of an alias suggests an alternative`() throws {
    #expect(
      try refusal(Array("a: &a b\nc: *a\n".utf8)).text
        == #"line 2, column 4: unsupported alias "*a"; write the value out, or put shared settings under "defaults"; if it is text, put it in quotes"#
    )
  }

  @Test(.slow, arguments: [("[", "]"), ("{a: ", "}"), ("- ", ""), ("? ", "")])
  func `more than 100 levels of nesting are refused`(open: String, close: String) throws {
    func text(_ levels: Int) -> [UInt8] {
      Array((String(repeating: open, count: levels) + "x" + String(repeating: close, count: levels)).utf8)
    }
    if open != "? " { _ = try YAMLParser.parse(text(100)) }
    for levels in [101, 5_000, 200_000] {
      #expect(
        try refusal(text(levels)).text.hasSuffix(open == "? " ? "object" : "nested more than 100 levels deep")
      )
    }
  }

  @Test func `a file that is too large for YAML is refused with the advice to use JSON`() throws {
    let refusal = try refusal([UInt8](repeating: 0x20, count: YAMLParser.largestFile + 1))
    #expect(refusal.code == .tooLarge && refusal.text.contains("use JSON"))
  }
}
