package main

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var releaseToRecord = flag.String("record-release", "", "write the commands and flags to testdata/commands, under this name")

// TestRecordCommands lists the commands and flags for a new release. Without -record-release, it only checks that
// removedFrom understands the list.
func TestRecordCommands(t *testing.T) {
	t.Parallel()
	root := rootWithFileCommands(t)
	lines := listCommands(root)
	slices.Sort(lines)
	for _, line := range lines {
		if removed := removedFrom(root, line); removed != nil {
			t.Errorf("the list has %q, which the program seems to lack", removed)
		}
	}
	if *releaseToRecord == "" {
		return
	}
	name := filepath.Join("testdata/commands", *releaseToRecord+".txt")
	if err := os.WriteFile(name, []byte(strings.Join(lines, "\n")+"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
}

// listCommands returns a line of testdata/commands for a command and for each command below it. Hidden commands and
// flags are included, since scripts for earlier releases use them.
func listCommands(c *cobra.Command) []string {
	flags := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
	flags.AddFlagSet(c.LocalFlags())
	flags.AddFlagSet(c.InheritedFlags())
	words := []string{c.CommandPath()}
	flags.VisitAll(func(f *pflag.Flag) {
		word := "--" + f.Name
		if f.Shorthand != "" {
			word = "-" + f.Shorthand + "," + word
		}
		if f.NoOptDefVal == "" {
			word += "="
		}
		words = append(words, word)
	})
	lines := []string{strings.Join(words, " ")}
	for _, sub := range c.Commands() {
		lines = append(lines, listCommands(sub)...)
	}
	return lines
}
