package objects_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A store may skip an update that changes nothing, and answer with the version that it has.
func TestAnUpdateThatChangesNothingMayKeepItsVersion(t *testing.T) {
	const before = "write 1 version=3; write 2 version=4; "
	var cases []checktest.Case
	for _, o := range []checker.Options{
		{Model: checker.CASRegister},
		{Model: checker.CASRegister, Promise: checker.OrderedLag},
		{Model: checker.CASRegister, Promise: checker.Sequential},
		{Model: checker.VersionedRegister},
		{Model: checker.VersionedRegister, Engine: verdicts.EngineWindowed},
		{Model: checker.VersionedRegister, Engine: verdicts.EnginePorcupine},
	} {
		cases = append(cases, []checktest.Case{
			{before + "cas [2 2] version=4; read 2 version=4", o, "holds"},
			{before + "cas [2 2] version=5; read 2 version=5", o, "holds"},
			{before + "cas [2 2] version=4; cas [2 2] version=4; cas [2 3] version=5", o, "holds"},
			{before + "cas [2 3] version=5; cas [3 3] version=5", o, "holds"},
			{before + "write 3 info; cas [3 3] version=5; read 3 version=5", o, "holds"},
			{"read nil version=0; cas [nil nil] version=0; write 1 version=1", o, "holds"},

			{before + "cas [2 3] version=4", o, "no pass"},                      // it changed the value
			{before + "cas [1 1] version=4", o, "no pass"},                      // the version has another value
			{before + "cas [3 3] version=5", o, "no pass"},                      // nobody wrote what it expected
			{before + "cas [2 3] version=5; cas [2 3] version=5", o, "no pass"}, // only one can have succeeded
			{"0: write 1 version=3; 0: write 2 version=4; 0: cas [1 1] version=3", o, "no pass"},
			{"0: write 1 version=3; 0: cas [2 2] version=4; 0: write 2 version=4", o, "no pass"},
		}...)
	}
	checktest.CheckScripts(t, cases)
}
