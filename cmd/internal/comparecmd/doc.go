// Package comparecmd has the commands that put several runs side by side: compare and demo.
//
// Each New function returns a cobra command. The commands receive the names of systems and troubles, plan one
// experiment for each combination, and run them as package runcmd does. They print one table, and return an error
// with the exit code of the worst result.
package comparecmd
