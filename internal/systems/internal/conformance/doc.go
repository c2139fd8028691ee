// Package conformance has the tests that every built-in system must pass. They import all systems. Among the
// tests of package systems, they would make the go command compile each system a second time.
package conformance
