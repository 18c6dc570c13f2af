import ReeveJobFile
import ReeveModel
import Testing

@Suite("Begin times") struct BeginTimeTests {
  /// 2026-12-22 12:00:00 UTC.
  private let now = WallTime(microseconds: 1_797_940_800_000_000)

  /// The time from now until the task may start, in seconds.
  private func delay(_ text: String) throws -> Int64 {
    let begin = try BeginTime.parse(text, field: "", now: now)
    return (begin.microseconds - now.microseconds) / 1_000_000
  }

  @Test func `a past time is an age, a date or a time of today`() throws {
    func age(_ text: String) throws -> Int64 {
      (now.microseconds - (try PastTime.parse(text, field: "", now: now).microseconds)) / 1_000_000
    }
    #expect(try ["2d", "1h30m", "2026-12-22T11:00Z"].map(age) == [172_800, 5_400, 3_600])
    #expect(try age("today") - age("00:30") == 1_800)
    for text in ["", "30", "-1d", "2026-02-30"] { #expect(throws: Refusal.self) { try age(text) } }
  }

  @Test(
    arguments: [
      ("now", 0), ("now+60", 60), ("now+1hour", 3_600), ("now+3days", 259_200), ("now+2weeks", 1_209_600),
      ("now+1h30m", 5_400), ("NOW+90s", 90),
      ("2026-12-22T12:30Z", 1_800), ("2026-12-22T12:30:15z", 1_815), ("2026-12-22 12:30 Z", 1_800),
      ("2026-12-22T14:00+01:00", 3_600), ("2026-12-22T08:00-0500", 3_600), ("2026-12-21T12:00Z", -86_400),
    ] as [(String, Int64)]
  )
  func `a time with a zone or a delay doesn't depend on where it is read`(text: String, seconds: Int64) throws
  {
    #expect(try delay(text) == seconds)
  }

  @Test(arguments: ["00:00", "6:30", "18:30:15", "6:30pm", "12:00 AM", "midnight", "noon", "teatime"])
  func `a time of day is the next one`(text: String) throws {
    // Some days have 25 hours.
    #expect((1...90_000).contains(try delay(text)))
  }

  @Test func `days begin at midnight, unless there is a time`() throws {
    let midnight = try delay("tomorrow")
    #expect(try delay("tomorrow 10:00") == midnight + 36_000)
    #expect(try delay("today") == midnight - 86_400)
    #expect(try delay("2027-01-10T4:00pm") == delay("2027-01-10") + 57_600)
  }

  @Test(arguments: [
    "", "x", "25:00", "10:60", "10", "now-1h", "now+", "now+x", "13:00pm", "2026-02-30", "2026-13-01",
    "2026-1-1",
    "10:00Z", "2026-12-24T+01:00", "tomorrow tomorrow", "12/24/26",
  ])
  func `another text is refused with examples`(text: String) throws {
    let refusal = try #require(throws: Refusal.self) { try delay(text) }
    #expect(refusal.text.hasPrefix("invalid begin time \(text.quoted); use a time such as 18:30, "))
  }

  @Test(arguments: ["now+999999999weeks", "2099-01-01"])
  func `a time in the far future is refused`(text: String) throws {
    let refusal = try #require(throws: Refusal.self) { try delay(text) }
    #expect(refusal.text == "begin time \(text.quoted) is more than ten years away; use an earlier time")
  }
}
