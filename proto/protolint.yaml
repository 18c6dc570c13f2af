# The rules for proto/reeve/api. Scripts/check-api applies them.
lint:
  rules:
    all_default: true
    remove:
      # A new field gets the next free number, but belongs next to related fields.
      - FIELD_NUMBERS_ORDER_ASCENDING
      # Services and messages have the comments.
      - FILE_HAS_COMMENT
      # Some lists are named as in job files, such as `command`.
      - REPEATED_FIELD_NAMES_PLURALIZED
      # They reject `order_by`, which is the usual name.
      - FIELD_NAMES_EXCLUDE_PREPOSITIONS
      - MESSAGE_NAMES_EXCLUDE_PREPOSITIONS
      # It rejects an empty message on one line.
      - INDENT
  rules_option:
    max_line_length:
      max_chars: 120
