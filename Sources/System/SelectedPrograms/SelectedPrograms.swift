// This empty target depends on the programs that a script needs. One call of `swift build` then links all of them.
