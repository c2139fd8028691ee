// Package runcmd has the commands that test a system: run and hunt. It also has those that prepare for such a test
// and clean up after it: init, doctor and clean.
//
// Each New function returns a cobra command, most of them with a subcommand for each system that they receive. The
// flags of a run come from the settings of experiment.Experiment, and package experiment also has the rules about
// them. This package asks for confirmation, shows progress, prints the result, and suggests what to run next.
package runcmd
