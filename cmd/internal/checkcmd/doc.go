// Package checkcmd has the commands about what was recorded earlier: check, report, diff, logs, serve, convert
// and policy.
//
// Each New function returns a cobra command. The commands receive files and the folders of runs, and have package
// judge decide. They print the result, and return an error with its exit code.
package checkcmd
