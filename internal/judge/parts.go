package judge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/formats"
)

// Files that are checked one by one may be the parts of one history. Alone, a client's file has
// reads of values that nobody wrote, and hides reads that are stale:
//
//	alice.csv   put 1                  get 1    linearizable
//	bob.csv            put 2   get 2            linearizable
//	merged      put 1  put 2   get 2   get 1    the last read is stale

// Clients is the set of the clients in a file, by name or by number.
type Clients map[string]bool

// ClientsOf returns the clients of a file. A history has only numbers, which begin at 0 in every
// file whose clients have names or are not given. So the names count instead, and a single client
// without any is known by its file.
func ClientsOf(file string, read formats.Result) Clients {
	clients := Clients{}
	for _, name := range read.ClientNames {
		clients[name] = true
	}
	if len(clients) > 0 {
		return clients
	}
	if read.Anonymous && isSequential(read.History) {
		return Clients{file: true}
	}
	return numberedClients(read.History)
}

// isSequential reports whether one client can have made all calls: each follows the return of the
// one before, unless that never returned.
func isSequential(h *histories.History) bool {
	for i := 1; i < len(h.Operations); i++ {
		before := &h.Operations[i-1]
		if before.Return != histories.OpenTime && h.Operations[i].Call < before.Return {
			return false
		}
	}
	return true
}

func numberedClients(h *histories.History) Clients {
	clients := Clients{}
	numbers := map[int32]bool{}
	for i := range h.Operations {
		numbers[h.Operations[i].Process] = true
	}
	for number := range numbers {
		clients[strconv.Itoa(int(number))] = true
	}
	return clients
}

func (c Clients) overlap(other Clients) bool {
	for client := range other {
		if c[client] {
			return true
		}
	}
	return false
}

// Group is some files that may be one history.
type Group struct {
	// Files are indexes into the argument of Groups.
	Files []int
	// Distinct is set if no two of the files have a client in common.
	Distinct bool
}

// Groups divides files into those that may be one history. Files that have a client in common are
// from different tests, so a file joins the first group that has none of its clients. If each file
// has the same single client, that may be only what every program calls itself, and all are one
// group that is not distinct. Files without clients are in no group.
func Groups(files []Clients) (groups []Group) {
	var members []int
	for i, clients := range files {
		if len(clients) > 0 {
			members = append(members, i)
		}
	}
	differs := func(i int) bool { return len(files[i]) > 1 || !maps.Equal(files[i], files[members[0]]) }
	if len(members) > 0 && !slices.ContainsFunc(members, differs) {
		return []Group{{Files: members}}
	}
	var taken []Clients // by group
	for _, i := range members {
		group := slices.IndexFunc(taken, func(c Clients) bool { return !c.overlap(files[i]) })
		if group < 0 {
			group = len(groups)
			groups = append(groups, Group{Distinct: true})
			taken = append(taken, Clients{})
		}
		groups[group].Files = append(groups[group].Files, i)
		maps.Copy(taken[group], files[i])
	}
	return groups
}

// MayBePart reports whether merging with other files could change a result enough to be worth
// reading them again. found is set if the file was found in a folder, and not named.
func (r *Result) MayBePart(found bool) bool {
	switch {
	case errors.Is(r.Err, checker.ErrNothingChecked):
		return true
	case r.Err != nil, r.Subject.Run != nil:
		return false
	case found, r.hasPhantom():
		return true
	}
	return len(numberedClients(r.Subject.History)) == 1
}

func (r *Result) hasPhantom() bool {
	return r.Err == nil && r.Verdict.AnomalyCounts[checker.KindPhantom] > 0
}

// AsPartOf returns the result for a file, given the result for its whole group. It suggests --merge
// if that changes the answer. If binding is set, the file does not pass unless its group does.
func (r Result) AsPartOf(ctx context.Context, whole Result, binding bool) Result {
	class := checker.ClassUndecided
	if whole.Err == nil {
		class = whole.Verdict.Verdict
	} else if !errors.Is(whole.Err, ErrInterrupted) && !formats.IsDoubtful(whole.Err) { // the files do not fit together
		return r
	}
	hint := fmt.Sprintf("each file was checked alone; if they are the clients of one test, the verdict is %s; try --merge", class)
	if r.Err != nil {
		r.Err = fmt.Errorf("%w\n%s", r.Err, hint)
		return r
	}
	v := r.Verdict
	passes := r.Answer() == checker.Holds
	wholePasses := whole.Answer() == checker.Holds
	switch {
	case passes && !wholePasses && binding:
		r.Remark(hint)
		doubt := checker.Note{Code: checker.CodeTryMerge, Text: hint + ", or name the files if they are unrelated"}
		r.Subject.AddDoubt(doubt)
		r.Subject.doubt(v)
	case passes && whole.Answer() == checker.Violated:
		r.Remark(hint) // a list shows no warnings for what passes
		v.Warn(checker.CodeTryMerge, hint)
	case !passes && (wholePasses || (r.hasPhantom() && whole.Err == nil && !whole.hasPhantom())):
		v.Unwarn(checker.CodeTryInitial)
		v.Warn(checker.CodeTryMerge, hint)
	default:
		return r
	}
	r.rule(ctx)
	return r
}
