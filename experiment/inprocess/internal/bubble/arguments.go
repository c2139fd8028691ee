package bubble

import (
	"flag"
	"io"
	"os"
	"slices"
	"strings"
)

// passedOn are the flags of package testing that a worker gets too.
var passedOn = []string{"test.short", "test.gocoverdir"}

// workerArguments returns the arguments that a test passes on to its workers. It parses them again, since a
// flag's String need not return what was given. For flag.Func it always returns "".
func workerArguments(known *flag.FlagSet, given []string) (passed []string) {
	again := flag.NewFlagSet("", flag.ContinueOnError)
	again.SetOutput(io.Discard)
	known.VisitAll(func(f *flag.Flag) {
		pass := func(value string) error {
			if !strings.HasPrefix(f.Name, "test.") || slices.Contains(passedOn, f.Name) {
				passed = append(passed, "-"+f.Name+"="+value)
			}
			return nil
		}
		if b, ok := f.Value.(interface{ IsBoolFlag() bool }); ok && b.IsBoolFlag() {
			again.BoolFunc(f.Name, "", pass)
		} else {
			again.Func(f.Name, "", pass)
		}
	})
	_ = again.Parse(given) // the test has parsed them
	return slices.Concat(passed, []string{"--"}, again.Args())
}

// testArguments are the program's arguments, before any test has replaced them.
var testArguments = slices.Clone(os.Args[1:])

// preventCaching keeps go test from reusing a pass. Each hunt has a new seed, and go test cannot see which
// files the workers read. It caches a result only together with the test's log of such files, so this removes
// that log. Windows does not allow it.
func preventCaching() {
	if f := flag.Lookup("test.testlogfile"); f != nil && f.Value.String() != "" {
		_ = os.Remove(f.Value.String()) // an earlier call may have done it
	}
}
