// Package watchcmd has the command watch, which observes a live cluster until it is stopped.
//
// [NewWatch] receives the systems, and returns the command with a subcommand for each. This package has the flags,
// the loop of rounds, the screen and the reports. What is wrong is decided in internal/systems/kafka/watch,
// internal/metadata/kafkameta and workloads/canary.
//
// A watch of Kafka makes a verdict after each round (watch_verdict.go). Each cause of that verdict gets one alarm
// (watch_alarms.go), and so does a verdict that stays undecided (watch_unknown.go). watch_status.go puts these together.
package watchcmd
