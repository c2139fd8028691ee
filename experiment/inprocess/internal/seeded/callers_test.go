package seeded

import (
	"path"
	"reflect"
	"testing"
)

// A call by our own code costs a node no time. If a package is moved out of ourFolders, stored seeds give other runs.
func TestOurOwnCodeIsNotTakenForTheProgram(t *testing.T) {
	own := reflect.TypeFor[Process]().PkgPath()
	for pkg, want := range map[string]callerKind{
		own:                                 machineCaller,
		path.Join(own, "../virtual/memnet"): machineCaller,
		path.Join(own, "../../../../internal/experiment/load"): machineCaller,
		path.Join(own, "../..") + "_test":                      programCaller,
	} {
		if got := kindOfFunction(pkg + ".F"); got != want {
			t.Errorf("%s: got the kind %v, want %v", pkg, got, want)
		}
	}
}
