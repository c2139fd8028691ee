package checker

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/histories"
)

// minFailedReadsOfBrokenPath separates two reasons why no read on a path succeeded. With at least
// this many failed reads, we take the path to be broken. With fewer, the path was hardly tried: in
// a very short run, all its reads may have been sent during one leader election.
const minFailedReadsOfBrokenPath = 10

// decideSilentPaths reports the silent read paths, on which clients sent reads but none succeeded.
// The checks see only successful reads, so such a path has no verdict, and the other paths must not
// pass on its behalf:
//
//	write 1         ok
//	read on get     ok, 1
//	read on quorum  fail
//
// A silent path gets a warning. If it is broken, and the options require a level or a limit on
// staleness of it, the promise is undecided. silentReads is the result of readsOfSilentPaths.
func (v *Verdict) decideSilentPaths(h *histories.History, silentReads []int, o *Options) {
	for path, failed := range silentReads {
		name := h.Paths[path]
		if failed == 0 || !o.selects(name) {
			continue
		}
		text := fmt.Sprintf("path %s was not tested, since no read on it succeeded (%d tried)", name, failed)
		broken := failed >= minFailedReadsOfBrokenPath
		if broken {
			v.SilentPaths = append(v.SilentPaths, name)
		} else {
			v.HardlyTriedPaths = append(v.HardlyTriedPaths, name)
		}
		hasRequirement := cmp.Or(o.Promises[name], o.Promise, None) != None || o.MaxStaleness > 0
		if broken && hasRequirement {
			v.Facts.UntestedPromises = append(v.Facts.UntestedPromises, name)
			v.Warn(CodePromiseUntested, text)
			v.withholdPromise(Note{Code: CodePromiseUntested, Text: text})
		} else {
			v.Warn(CodePathUntested, text)
		}
	}
}

// readsOfSilentPaths returns the number of attempted reads for each silent path, and 0 for every
// other path. It is indexed like History.Paths.
func readsOfSilentPaths(h *histories.History, m Model) []int {
	roles := m.rolesIn(h)
	failed := make([]int, len(h.Paths))
	answered := make([]bool, len(h.Paths))
	// History.Paths always begins with the unnamed path.
	silent := len(h.Paths) - 1
	for i := 0; i < len(h.Operations) && silent > 0; i++ {
		switch op := &h.Operations[i]; {
		case op.Path == 0 || answered[op.Path]:
		case op.Outcome == histories.Happened && (roles.Reads(op) || op.F.HasSteps()): // a read or a transaction
			answered[op.Path] = true
			failed[op.Path] = 0
			silent--
		case roles.Reads(op):
			failed[op.Path]++
		}
	}
	return failed
}
