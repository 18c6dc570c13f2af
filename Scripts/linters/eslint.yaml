extends: eslint:recommended
parserOptions:
  ecmaVersion: 2022
  sourceType: module
env:
  browser: true
  es2020: true
rules:
  eqeqeq: [error, smart]
  no-var: error
  no-unused-vars: [error, { ignoreRestSiblings: true }]
  # The page parses the escape sequences of terminals.
  no-control-regex: "off"
  # Debian's ESLint takes all private methods of a class for the same one.
  no-dupe-class-members: "off"
  # Later versions of ESLint don't recommend this rule, because it reports correct code.
  require-atomic-updates: "off"
