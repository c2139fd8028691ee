package local

// TellsDiallers reports whether this operating system tells which process has dialled a connection.
const TellsDiallers = true
