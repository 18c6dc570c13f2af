import Foundation
import ReeveModel
import ReeveOutput

/// Formats a message for mail or chat. Names and output come from users, so they must stay plain text.
struct MessageText {
  private let message: OutboundMessage
  private let body: String
  private let link: String

  /// A line of mail has at most 998 bytes.
  private static let lineScalarsMax = 240
  /// Chats split longer texts, which would end the block of code.
  private static let chatScalarsMax = 3_000

  init(_ message: OutboundMessage, failures: String, page: String) {
    self.message = message
    let text = message.text + (failures.isEmpty ? "" : "\n\nFailures:\n\(failures)")
    body = text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
      let scalars = line.unicodeScalars.filter { $0.isPrintable || $0 == " " }
      return Self.prefix(Self.lineScalarsMax, of: String(scalars))
    }.joined(separator: "\n")
    let path = message.job > 0 ? "jobs/\(message.job)" : message.event == .failed ? "schedules" : "cluster"
    link = page + (page.hasSuffix("/") ? "" : "/") + path
  }

  func mail(from sender: String) -> String {
    """
    From: Reeve <\(sender)>
    To: \(message.recipients.joined(separator: ",\n "))
    Subject: \(encodedSubject)
    Date: \(date)
    Message-ID: <\(message.id).\(sender)>
    Auto-Submitted: auto-generated
    MIME-Version: 1.0
    Content-Type: text/plain; charset=utf-8
    Content-Transfer-Encoding: 8bit

    \(body)

    \(link)

    """
  }

  /// Slack and Mattermost show `text`, and ignore the other fields.
  var json: String {
    // A block of code disables Markdown. The replacements keep text from ending it, and disable mentions and links.
    let replacements: [Unicode.Scalar: String] = ["`": "'", "<": "‹", ">": "›", "@": "@\u{200b}"]
    let scalars = Self.prefix(Self.chatScalarsMax, of: "\(message.subject)\n\(body)").unicodeScalars
    let text = scalars.map { replacements[$0] ?? String($0) }.joined().replacing(":/", with: ":\u{200b}/")
    let fields = [
      Field("text", .text("```\n\(text)\n```\n\(link)")), Field("id", .text("\(message.id)")),
      Field("event", .text(message.event.rawValue)), Field("link", .text(link)),
      Field("jobNumber", message.job > 0 ? .integer(Int64(clamping: message.job)) : .null),
    ]
    return JSON.line(.object(fields))
  }

  private var date: String {
    var time = time_t(message.id / 1_000_000)
    var parts = tm()
    var text = [CChar](repeating: 0, count: 64)
    gmtime_r(&time, &parts)
    let count = strftime(&text, 64, "%a, %d %b %Y %T +0000", &parts)
    return String(decoding: text.prefix(count).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }

  /// Uses the encoded words of RFC 2047, unless the subject is plain ASCII.
  private var encodedSubject: String {
    let scalars = Array(message.subject.unicodeScalars)
    if scalars.allSatisfy({ (0x20..<0x7f).contains($0.value) }), !message.subject.contains("=?") {
      return message.subject
    }
    return stride(from: 0, to: scalars.count, by: 9).map { start -> String in
      let word = String(String.UnicodeScalarView(scalars[start...].prefix(9)))
      return "=?utf-8?B?\(Data(word.utf8).base64EncodedString())?="
    }.joined(separator: "\n ")
  }

  private static func prefix(_ count: Int, of text: String) -> String {
    text.unicodeScalars.count > count ? String(text.unicodeScalars.prefix(count)) + "…" : text
  }
}
