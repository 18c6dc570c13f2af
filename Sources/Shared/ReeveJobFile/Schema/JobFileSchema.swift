import ReeveModel

/// Creates the JSON Schema (draft 2020-12) of job files, for editors and programs.
///
/// The schema is made of the reader's keys, and accepts every file that the reader accepts. `reeve submit
/// --dry-run` checks the remaining rules, for example that dependencies exist.
package func jobFileSchema() -> String {
  let schema: SchemaValue = [
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "Reeve job file",
    "description":
      "A job for `reeve submit -f FILE`: tasks with their commands, resources and dependencies.",
    "type": "object",
    "properties": .object(JobKey.allCases.map { ($0.rawValue, $0.schema) }),
    "required": ["tasks"],
    "additionalProperties": false,
    "anyOf": [commandsSchema, defaultImageSchema],
    "$defs": [
      "task": [
        "type": "object",
        "properties": .object(TaskKey.allCases.map { ($0.rawValue, $0.schema) }),
        "additionalProperties": false,
      ],
      "text": [
        "description": "Text. A number is used exactly as written.", "type": ["string", "number"],
      ],
      "texts": ["type": "array", "items": ["$ref": "#/$defs/text"]],
      "variables": ["type": "object", "additionalProperties": ["$ref": "#/$defs/text"]],
      "cores": .cores, "size": .size, "duration": .duration, "dependency": .dependency,
      "parameter": ["type": "string", "pattern": #"%\{params\.[A-Za-z0-9._-]+\}"#],
    ],
  ]
  return schema.allowingParameters().written() + "\n"
}

extension SchemaValue {
  /// Lets a text with a parameter stand for each property and list element, except those that hold tasks.
  fileprivate func allowingParameters(isValue: Bool = false, hasValues: Bool = false) -> SchemaValue {
    if case .list(let values) = self { return .list(values.map { $0.allowingParameters() }) }
    guard case .object(let members) = self else { return self }
    let changed = members.map { key, value -> (String, SchemaValue) in
      if ["tasks", "defaults", "params"].contains(key) { return (key, value) }
      let isValue = hasValues || key == "items" || key == "additionalProperties"
      return (key, value.allowingParameters(isValue: isValue, hasValues: key == "properties"))
    }
    guard isValue else { return .object(changed) }
    let choices: SchemaValue = [
      .object(changed.filter { $0.0 != "description" }), ["$ref": "#/$defs/parameter"],
    ]
    return .object(changed.filter { $0.0 == "description" } + [("anyOf", choices)])
  }
}

/// Each task has a command, or an image with a command of its own.
private var commandsSchema: SchemaValue {
  ["properties": ["tasks": ["items": ["anyOf": [["required": ["command"]], ["required": ["image"]]]]]]]
}

/// The defaults have an image, so that tasks need no command.
private var defaultImageSchema: SchemaValue {
  ["required": ["defaults"], "properties": ["defaults": ["required": ["image"]]]]
}

extension JobKey {
  fileprivate var schema: SchemaValue {
    switch self {
    case .id:
      [
        "description": """
        Job ID, which Reeve accepts only once. Use letters, \
        digits, '-', '_' and '.', but not only digits (default: the next number).
        """,
        "anyOf": [
          ["type": "string", "pattern": "^[A-Za-z0-9._-]{1,\(Limits.jobIDBytes)}$"], ["type": "number"],
        ],
      ]
    case .name: ["description": "Name of the job, shown in lists.", "$ref": "#/$defs/text"]
    case .labels:
      [
        "description": "Labels for finding the job, such as {team: imaging}.",
        "$ref": "#/$defs/variables",
      ]
    case .role:
      ["description": "Role whose share the job uses (default: your default role).", "$ref": "#/$defs/text"]
    case .maxFailures:
      [
        "description": "Cancel the tasks that haven't started when this many tasks have failed.",
        "type": "integer", "minimum": 1, "maximum": .number(Limits.tasks),
      ]
    case .hold:
      ["description": "Don't start tasks until `reeve release` (default: false).", "type": "boolean"]
    case .allowPending:
      [
        "description": "Queue the job even if no current node can run it.",
        "type": "boolean",
      ]
    case .open:
      ["description": "Allow adding tasks until `reeve close` (default: false).", "type": "boolean"]
    case .notify:
      [
        "description": "Send a message when the job has failed, ended or started.",
        "type": ["string", "array", "object"], "additionalProperties": false,
        "properties": [
          "events": ["type": ["string", "array"]], "channel": ["$ref": "#/$defs/text"],
          "recipients": ["type": ["string", "number", "array"]],
        ],
      ]
    case .params:
      [
        "description":
          "Parameters with their defaults. Use them as %{params.NAME}, and set them with --param.",
        "type": "object", "additionalProperties": ["type": ["string", "number", "boolean", "array", "null"]],
      ]
    case .defaults:
      [
        "description": "Default settings for all tasks. Variables in env are merged with those of a task.",
        "type": "object",
        "properties": .object(
          TaskKey.allCases.filter(\.hasDefault).map {
            ($0.rawValue, ["$ref": "#/$defs/task/properties/\($0.rawValue)"])
          }
        ),
        "additionalProperties": false,
      ]
    case .tasks:
      [
        "description": "The tasks, in any order.", "type": "array", "minItems": 1,
        "items": ["$ref": "#/$defs/task"],
      ]
    }
  }
}
