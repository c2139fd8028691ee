package main

import (
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/formats"
	"github.com/stalemate-io/stalemate/policy"
)

var errMergedRun = errors.New("--merge applies to histories in files, not to a run")

// merged returns all files of some subjects as one history.
func merged(all []subject) subject {
	if len(all) == 1 {
		return all[0]
	}
	var one subject
	for _, s := range all {
		if s.err == nil && len(s.Files) == 0 {
			s.err = errMergedRun
		}
		if s.err != nil {
			return s
		}
		one.Files, one.accounts, one.doubts = append(one.Files, s.Files...), append(one.accounts, s.accounts...), append(one.doubts, s.doubts...)
	}
	one.Name = fmt.Sprintf("%s with %d more", one.Files[0], len(one.Files)-1)
	return one
}

// mergeHint finds out whether files that are checked one by one are the parts of one history.
// Alone, a client's file has reads of values that nobody wrote, and hides reads that are stale.
type mergeHint struct {
	// whole returns the result for the merged files, which has no verdict if they do not fit
	// together. distinct is set if no two files have a client with the same number.
	whole func() (r checked, distinct bool)
	// brokenTogether reports whether the files seem to be one history that breaks the policy.
	brokenTogether func() bool
}

func (f *checkFlags) mergeHint(in *inputs, all []subject, o checker.Options, read formats.Options) mergeHint {
	whole := sync.OnceValues(func() (checked, bool) {
		if len(all) < 2 || read.Order == formats.ByFile {
			return checked{}, false
		}
		again := &inputs{c: in.c}
		known, distinct, sequential := map[int32]bool{}, true, true
		for _, s := range all {
			if info, err := os.Stat(s.Name); err != nil || !info.Mode().IsRegular() || s.Test.Promises() { // a pipe cannot be read again
				return checked{}, false
			}
			got, err := again.history(s.Files, read)
			if err != nil {
				return checked{}, false
			}
			clients := clientsOf(got.History)
			for client := range clients {
				distinct, known[client] = distinct && !known[client], true
			}
			if sequential = sequential && len(clients) == 1; !distinct && !sequential {
				return checked{}, false
			}
		}
		byTime := read
		byTime.Order = formats.ByTime
		return f.one(again, merged(all), o, byTime), distinct
	})
	broken := sync.OnceValue(func() bool {
		r, distinct := whole()
		if r.verdict == nil || !distinct {
			return false
		}
		ruling, err := rule(in.c, &r)
		return err == nil && ruling.Answer == checker.Violated
	})
	return mergeHint{whole: whole, brokenTogether: broken}
}

func clientsOf(h *histories.History) map[int32]bool {
	clients := map[int32]bool{}
	for i := range h.Operations {
		clients[h.Operations[i].Process] = true
	}
	return clients
}

// add suggests --merge if that changes the result for one of the files. Files from a folder do
// not pass if they seem to be one history that fails.
func (m mergeHint) add(r *checked, searched bool) {
	v := r.verdict
	nothing := errors.Is(r.err, checker.ErrNothingChecked)
	if !nothing && (r.err != nil || r.run != nil) {
		return
	}
	if !nothing && !searched && v.AnomalyCounts[checker.KindPhantom] == 0 {
		if h, err := r.history(); err != nil || len(clientsOf(h)) > 1 { // not worth reading all files again
			return
		}
	}
	together, distinct := m.whole()
	whole := together.verdict
	if whole == nil || whole.AnomalyCounts[checker.KindPhantom] > 0 && !nothing && v.AnomalyCounts[checker.KindPhantom] > 0 {
		return
	}
	hint := tryMerge(whole)
	switch {
	case nothing:
		r.err = fmt.Errorf("%w\n%s", r.err, hint)
	case v.Answer() == checker.Holds && whole.Answer() == checker.Violated:
		v.Input = append(v.Input, hint) // a list shows no warnings for what passes
		if searched && distinct {
			r.doubt(checker.CodeTryMerge, hint+orNameFiles)
		} else {
			v.Warn(checker.CodeTryMerge, hint)
		}
	case v.Answer() != checker.Holds && (whole.Answer() == checker.Holds || v.AnomalyCounts[checker.KindPhantom] > 0):
		v.Unwarn(checker.CodeTryInitial)
		v.Warn(checker.CodeTryMerge, hint)
	}
}

// rule returns the ruling on one of the files. A file from a folder does not pass a policy that
// the files break as one history, even if the policy asks for something else than the promise.
func (m mergeHint) rule(c *cobra.Command, r *checked, searched bool) (*policy.Ruling, error) {
	ruling, err := rule(c, r)
	if err != nil {
		return nil, err
	}
	passesPolicy := ruling.Policy != "" && ruling.Answer == checker.Holds
	if !passesPolicy || !searched || !m.brokenTogether() {
		return ruling, nil
	}
	whole, _ := m.whole()
	r.doubt(checker.CodeTryMerge, tryMerge(whole.verdict)+orNameFiles)
	return rule(c, r)
}

const orNameFiles = ", or name the files if they are unrelated"

func tryMerge(whole *checker.Verdict) string {
	return fmt.Sprintf("each file was checked alone; if they are the clients of one test, the verdict is %s; try --merge", whole.Verdict)
}
