// Package recorded reads from a history what both the checks and their descriptions need: its faults,
// where the final reads begin, and which operations read or write.
package recorded
