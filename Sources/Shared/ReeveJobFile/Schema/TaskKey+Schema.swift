import ReeveModel

/// Schemas of keys with several forms.
extension TaskKey {
  static let idSchema: SchemaValue = [
    "description":
      "Task ID for \"after\" and JOB/TASK (default: its position in the list).",
    "anyOf": [
      ["type": "string", "minLength": 1, "maxLength": .number(Limits.nameBytes), "pattern": "^[^\\s/]+$"],
      ["type": "number"],
    ],
  ]

  static let commandSchema: SchemaValue = [
    "description": """
    Program and arguments as a list, such as [echo, hello], or a shell command, such as \"sort in \
    | uniq > out\".
    """,
    "anyOf": [
      ["type": "string", "minLength": 1],
      ["type": "array", "minItems": 1, "items": ["$ref": "#/$defs/text"]],
    ],
  ]

  static let prioritySchema: SchemaValue = [
    "description": "Priority. Higher is more urgent (default: 0).", "type": "integer",
    "minimum": .number(Int(Limits.priority.lowerBound)), "maximum": .number(Int(Limits.priority.upperBound)),
  ]

  static let memorySchema: SchemaValue = [
    "description": "Memory, such as 512MiB, or 0 to request none (default: 64MiB).",
    "anyOf": [
      ["$ref": "#/$defs/size"],
      [
        "type": "object",
        "properties": [
          "request": ["description": "Memory that the task starts with.", "$ref": "#/$defs/size"],
          "max": ["description": "Limit up to which the task's memory can grow.", "$ref": "#/$defs/size"],
        ],
        "required": ["request"], "additionalProperties": false,
      ],
    ],
  ]

  static let checkpointSchema: SchemaValue = [
    "description": """
    Directory in the sandbox that is saved while the task runs, and restored for its next \
    attempt. Its path is in REEVE_CHECKPOINT.
    """,
    "anyOf": [
      ["type": "string", "minLength": 1],
      [
        "type": "object",
        "properties": [
          "directory": ["type": "string", "minLength": 1],
          "every": [
            "description": "Time between checkpoints (default: 10m).", "$ref": "#/$defs/duration",
          ],
          "warning": [
            "description": "Signal to send before each checkpoint, and how long before, such as USR1@10s.",
            "type": "string", "pattern": "^[A-Za-z0-9]+@.+$",
          ],
        ],
        "required": ["directory"], "additionalProperties": false,
      ],
    ],
  ]

  static let retriesSchema: SchemaValue = [
    "description": "Number of automatic retries after a failure (default: 0).",
    "anyOf": [
      ["type": "integer", "minimum": 0, "maximum": .number(Int(Limits.retries))],
      [
        "type": "object",
        "properties": [
          "limit": ["type": "integer", "minimum": 0, "maximum": .number(Int(Limits.retries))],
          "delay": [
            "description": "Delay before the first retry. It doubles with each retry, up to 5m.",
            "$ref": "#/$defs/duration",
          ],
          "exitCodes": [
            "description": "Retry only after these exit codes.", "type": "array",
            "items": ["type": "integer", "minimum": 0, "maximum": 255],
          ],
          "reasons": [
            "description": "Retry only for these reasons.", "type": "array",
            "items": ["enum": .list(FailureReason.allCases.filter(\.mayBeRetried).map { .text($0.code) })],
          ],
        ],
        "required": ["limit"],
        "additionalProperties": false,
      ],
    ],
  ]

  static let afterSchema: SchemaValue = [
    "description": "Dependencies: the tasks or jobs that must end before this task starts.", "type": "array",
    "items": ["anyOf": [["$ref": "#/$defs/text"], ["$ref": "#/$defs/dependency"]]],
  ]

  static let nodeLossSchema: SchemaValue = [
    "description": """
    Action if the task's node is lost: requeue runs the task elsewhere, wait waits for the node \
    so that attempts never overlap, and fail fails the task (default: requeue).
    """,
    "enum": .list(NodeLossChoice.allCases.map { .text($0.word) }),
  ]
}

/// Definitions that several keys share.
extension SchemaValue {
  /// The pattern for numbers in quotes. Like all patterns here, it accepts more than the reader.
  private static let number = "[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?"

  static let cores: SchemaValue = [
    "anyOf": [
      ["type": "number", "exclusiveMinimum": 0, "maximum": .number(Int(Limits.cpuMillis / 1_000))],
      ["type": "string", "pattern": "^\(number) *m?$"],
    ]
  ]

  static let size: SchemaValue = [
    "description":
      """
    Size with a unit, such as 512MiB or 1.5G (powers of 1024) or 100MB (powers of 1000). A number \
    without a unit means bytes.
    """,
    "anyOf": [
      ["type": "number", "minimum": 0],
      ["type": "string", "pattern": "^\(number) *([kKmMgGtTpPeE]([iI]?[bB]|[iI])?|[bB])$"],
    ],
  ]

  static let duration: SchemaValue = [
    "description":
      "Duration, such as 90s, 10m, 1h30m or 1:30:00. A number without a unit means seconds.",
    "anyOf": [
      ["type": "number", "minimum": 0],
      ["type": "string", "pattern": "^(\(number) *[a-zA-Z]+ *)+$"],
      ["type": "string", "pattern": "^([0-9]+-)?[0-9]+:[0-9]+:[0-9]+\\.?[0-9]*$"],
    ],
  ]

  static let dependency: SchemaValue = [
    "type": "object",
    "properties": [
      "task": [
        "description": "ID of a task or array in this job, or in the job that \"job\" names.",
        "$ref": "#/$defs/text",
      ],
      "job": ["description": "ID of an earlier job.", "$ref": "#/$defs/text"],
      "when": [
        "description": "Required result of the dependency (default: succeeded).",
        "enum": .list(DependencyKind.Condition.withinJob.map { .text($0.word) }),
      ],
      "each": [
        "description": "Between two arrays: each task waits only for the task at the same position.",
        "type": "boolean",
      ],
    ],
    "anyOf": [["required": ["task"]], ["required": ["job"]]],
    "additionalProperties": false,
  ]
}
