package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
)

// Files that are checked one by one may be the parts of one history. Alone, a client's file has
// reads of values that nobody wrote, and hides reads that are stale:
//
//	alice.csv   put 1                  get 1    linearizable
//	bob.csv            put 2   get 2            linearizable
//	merged      put 1  put 2   get 2   get 1    the last read is stale

// Clients is the set of the clients in a file, by name or by number.
type Clients map[string]bool

// A Part is what tells whether a file belongs with others.
type Part struct {
	Clients Clients
	// firstTime and last limit its times since 1970. Both are 0 if its clock has another origin.
	firstTime, lastTime int64
}

// PartOf describes a file.
func PartOf(file string, read formats.Result) Part {
	p := Part{Clients: clientsOf(file, read)}
	if first, last, ok := read.UnixTimes(); ok {
		p.firstTime = first
		p.lastTime = last
	}
	return p
}

// clientsOf returns the clients of a file. A history has only numbers, which begin at 0 in every
// file whose clients have names or are not given. So the names count instead, and a single client
// without any is known by its file.
func clientsOf(file string, read formats.Result) Clients {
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

func (c Clients) overlaps(other Clients) bool {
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
	// Simultaneous is set if the files were recorded at the same time.
	Simultaneous bool
}

// Groups returns the sets of files that may be one history. Files that were recorded at the same time are
// a group, since each machine may number its clients from 0. So are files of different clients. A file
// may be in one group of each kind.
func Groups(parts []Part) (groups []Group) {
	var dated, all []int
	for i, p := range parts {
		if p.firstTime != 0 {
			dated = append(dated, i)
		}
		if len(p.Clients) > 0 {
			all = append(all, i)
		}
	}
	slices.SortStableFunc(dated, func(a, b int) int { return cmp.Compare(parts[a].firstTime, parts[b].firstTime) })
	for len(dated) > 0 {
		n := 1
		for last := parts[dated[0]].lastTime; n < len(dated) && parts[dated[n]].firstTime <= last; n++ {
			last = max(last, parts[dated[n]].lastTime)
		}
		if n > 1 {
			groups = append(groups, Group{Files: slices.Sorted(slices.Values(dated[:n])), Simultaneous: true})
		}
		dated = dated[n:]
	}
	for _, g := range groupsByClients(parts, all) {
		if !slices.ContainsFunc(groups, func(known Group) bool { return slices.Equal(known.Files, g.Files) }) {
			groups = append(groups, g)
		}
	}
	return groups
}

// groupsByClients divides some files. Those that have a client in common are from different tests, so a
// file joins the first group that has none of its clients. If each file has the same single client, that
// may be only what every program calls itself, and all are one group that is not distinct.
func groupsByClients(parts []Part, members []int) (groups []Group) {
	differs := func(i int) bool {
		return len(parts[i].Clients) > 1 || !maps.Equal(parts[i].Clients, parts[members[0]].Clients)
	}
	if len(members) > 0 && !slices.ContainsFunc(members, differs) {
		return []Group{{Files: members}}
	}
	var groupClients []Clients // by group
	for _, i := range members {
		group := slices.IndexFunc(groupClients, func(c Clients) bool { return !c.overlaps(parts[i].Clients) })
		if group < 0 {
			group = len(groups)
			groups = append(groups, Group{Distinct: true})
			groupClients = append(groupClients, Clients{})
		}
		groups[group].Files = append(groups[group].Files, i)
		maps.Copy(groupClients[group], parts[i].Clients)
	}
	return groups
}

// MayBePart reports whether merging with other files could change a result enough to be worth
// reading them again. found is set if the file was found in a folder, and not named.
func (r *Result) MayBePart(foundInFolder bool) bool {
	switch {
	case errors.Is(r.Err, checker.ErrNothingChecked):
		return true
	case r.Err != nil, r.Subject.Run != nil:
		return false
	case foundInFolder, r.hasPhantom(), r.Subject.isDated:
		return true
	}
	return len(numberedClients(r.Subject.History)) == 1
}

func (r *Result) hasPhantom() bool {
	return r.Err == nil && r.Verdict.AnomalyCounts[checker.KindPhantom] > 0
}

// AsPartOf returns the result for a file, given the result for its whole group. It suggests --merge
// if that changes the answer. The file does not pass unless its group does, if all were recorded at the
// same time, or if it was found in a folder beside those of other clients.
func (r Result) AsPartOf(ctx context.Context, whole Result, group Group, foundInFolder bool) Result {
	likelyOneTest := group.Simultaneous || (foundInFolder && group.Distinct)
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
	case passes && !wholePasses && likelyOneTest:
		r.Remark(hint)
		doubt := checker.Note{Code: checker.CodeTryMerge, Text: hint + ", or --unrelated if they are not"}
		r.Subject.AddDoubt(doubt)
		r.Subject.addDoubtsTo(v)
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
