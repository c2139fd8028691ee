// Package watchcmd has the command watch, which observes a live cluster until it is stopped.
//
// [NewWatch] receives the systems, and returns the command with a subcommand for each. This package has the flags,
// the loop of rounds, the screen and the reports. What counts as an alarm is decided in internal/systems/kafka/watch,
// internal/metadata/kafkameta and workloads/canary.
package watchcmd
