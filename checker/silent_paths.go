package checker

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// decideSilentPaths reports the silent read paths, on which clients sent reads but none succeeded.
// The checks see only successful reads, so such a path has no verdict, and the other paths must not
// pass on its behalf:
//
//	write 1         ok
//	read on get     ok, 1
//	read on quorum  fail
//
// A silent path gets a warning. The history does not pass, unless the options require
// the level None of it and set no limit on staleness. silentReads is the result of ReadsOfSilentPaths.
func (v *draft) decideSilentPaths(h *histories.History, silentReads []int, o *Options) {
	for path, failed := range silentReads {
		name := h.Paths[path]
		if failed == 0 || !o.Selects(name) {
			continue
		}
		text := fmt.Sprintf("path %s was not tested, since no read on it succeeded (%d tried)", name, failed)
		v.SilentPaths = append(v.SilentPaths, name)
		hasRequirement := cmp.Or(o.Promises[name], o.Promise, Linearizable) != None || o.MaxStaleness > 0
		if hasRequirement {
			v.Facts.UntestedPromises = append(v.Facts.UntestedPromises, name)
			v.Warn(verdicts.CodePromiseUntested, text)
		} else {
			v.Warn(verdicts.CodePathUntested, text)
		}
	}
}
