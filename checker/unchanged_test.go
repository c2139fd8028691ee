package checker

import "testing"

// A store may skip an update that changes nothing, and answer with the version that it has.
func TestAnUpdateThatChangesNothingMayKeepItsVersion(t *testing.T) {
	const before = "write 1 version=3; write 2 version=4; "
	var cases []scriptCase
	for _, o := range []Options{
		{Model: CASRegister},
		{Model: CASRegister, Promise: OrderedLag},
		{Model: CASRegister, Promise: Sequential},
		{Model: VersionedRegister},
		{Model: VersionedRegister, Engine: EngineWindowed},
		{Model: VersionedRegister, Engine: EnginePorcupine},
	} {
		cases = append(cases, []scriptCase{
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
	checkScripts(t, cases)
}
