// Package labcmd has the command lab, whose subcommands work with the two models of Kafka in package toys:
// scenario, guards, explore, replay, merge, node and store.
//
// [NewLab] returns the command. Its subcommands receive names, seeds and stored cases, and print what the
// simulator found.
package labcmd
