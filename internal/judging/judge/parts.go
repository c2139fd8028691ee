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
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// When the user checks several files, each is checked alone. But they may be parts of one history,
// such as one file for each client. Checked alone, a part can have reads of values that nobody
// seems to have written, and can hide stale reads:
//
//	alice.csv   put 1                  get 1    linearizable
//	bob.csv            put 2   get 2            linearizable
//	merged      put 1  put 2   get 2   get 1    the last read is stale
//
// This file guesses which files belong together. The caller then checks each group as one merged
// history, and AsPartOf adjusts the results of the single files.

// Clients is the set of the clients in a file, by name or by number.
type Clients map[string]bool

// A Part has the properties of a file that show whether it belongs with other files.
type Part struct {
	Clients Clients
	// firstTime and lastTime bound the file's events, in Unix time. Both are 0 if the file's times
	// do not count from 1970, and so cannot be compared with other files.
	firstTime, lastTime int64
}

// PartOf returns the Part for a file that has been read. A file without times cannot be merged, so
// it gets the zero Part, which joins no group.
func PartOf(file string, read formats.Result) Part {
	if !slices.ContainsFunc(read.History.Operations, func(op histories.Operation) bool { return op.Call != histories.UnknownTime }) {
		return Part{}
	}
	p := Part{Clients: clientsOf(file, read)}
	if first, last, ok := read.UnixTimes(); ok {
		p.firstTime = first
		p.lastTime = last
	}
	return p
}

// clientsOf returns the clients in a file. It prefers their original names, because the reader
// numbers named clients from 0 in every file. If the file does not identify clients and one client
// could have made all calls, the file's name stands for that client.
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

// isSequential reports whether a single client could have made all calls: each begins after the
// previous one has returned, unless that one never returned.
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

// Group is a set of files that may be one history.
type Group struct {
	// Files are indexes into the argument of Groups.
	Files []int
	// Distinct is set if no two of the files have a client in common.
	Distinct bool
	// Simultaneous is set if the files were recorded at the same time.
	Simultaneous bool
}

// Groups returns the sets of files that may be one history. There are two kinds, and a file may be
// in one group of each:
//
//   - Files that were recorded at the same time. Their clients do not matter, since each machine
//     may number its clients from 0.
//   - Files that have different clients.
func Groups(parts []Part) (groups []Group) {
	groups = groupsByTime(parts)
	var withClients []int
	for i, p := range parts {
		if len(p.Clients) > 0 {
			withClients = append(withClients, i)
		}
	}
	byFirstFile := map[int][]int{}
	for _, g := range groups {
		byFirstFile[g.Files[0]] = g.Files
	}
	for _, g := range groupsByClients(parts, withClients) {
		if !slices.Equal(byFirstFile[g.Files[0]], g.Files) {
			groups = append(groups, g)
		}
	}
	return groups
}

// groupsByTime returns the groups of two or more files whose time ranges overlap, directly or
// through other files. For example, files from 0 to 5 s, 4 to 9 s and 8 to 12 s form one group.
func groupsByTime(parts []Part) (groups []Group) {
	var dated []int // the files with Unix times that are not grouped yet
	for i, p := range parts {
		if p.firstTime != 0 {
			dated = append(dated, i)
		}
	}
	slices.SortStableFunc(dated, func(a, b int) int { return cmp.Compare(parts[a].firstTime, parts[b].firstTime) })
	for len(dated) > 0 {
		size := 1
		groupEnd := parts[dated[0]].lastTime
		for size < len(dated) && parts[dated[size]].firstTime <= groupEnd {
			groupEnd = max(groupEnd, parts[dated[size]].lastTime)
			size++
		}
		if size > 1 {
			groups = append(groups, Group{Files: slices.Sorted(slices.Values(dated[:size])), Simultaneous: true})
		}
		dated = dated[size:]
	}
	return groups
}

// groupsByClients groups the files with the indexes in members. Files that share a client are taken
// to be from different tests, so each file joins the first group that has none of its clients.
//
// There is one exception. If all files have the same single client, that may just be a default name
// that every program uses. They then form one group, which is not Distinct.
func groupsByClients(parts []Part, members []int) (groups []Group) {
	differs := func(i int) bool {
		return len(parts[i].Clients) > 1 || !maps.Equal(parts[i].Clients, parts[members[0]].Clients)
	}
	if len(members) > 0 && !slices.ContainsFunc(members, differs) {
		return []Group{{Files: members}}
	}
	var groupClients []Clients       // the clients of each group so far
	firstWithout := map[string]int{} // the first group that lacks each client
	for _, i := range members {
		group := 0
		for client := range parts[i].Clients {
			for firstWithout[client] < len(groups) && groupClients[firstWithout[client]][client] {
				firstWithout[client]++
			}
			group = max(group, firstWithout[client])
		}
		for group < len(groups) && groupClients[group].overlaps(parts[i].Clients) {
			group++
		}
		if group == len(groups) {
			groups = append(groups, Group{Distinct: true})
			groupClients = append(groupClients, Clients{})
		}
		groups[group].Files = append(groups[group].Files, i)
		maps.Copy(groupClients[group], parts[i].Clients)
	}
	return groups
}

// MayBePart reports whether merging the file with others might change the result, so that it is
// worth looking for its groups. foundInFolder is set if the user named a folder, and not this file.
func (r *Result) MayBePart(foundInFolder bool) bool {
	switch {
	case errors.Is(r.Err, checker.ErrNothingChecked): // for example, the file of a client that only writes
		return true
	case r.Err != nil, r.Subject.Run != nil: // an invalid file or a run cannot be merged
		return false
	case foundInFolder: // the folder may hold one test
		return true
	case r.hasPhantom(): // the missing write may be in another file
		return true
	case r.Subject.hasUnixTimes: // other files may have been recorded at the same time
		return true
	}
	// Otherwise only a file with a single client looks like a part.
	return len(numberedClients(r.Subject.History)) == 1
}

// hasPhantom reports whether some read returned a value that nobody wrote.
func (r *Result) hasPhantom() bool {
	return r.Err == nil && r.Verdict.AnomalyCounts[verdicts.KindPhantom] > 0
}

// AsPartOf adjusts the result for one file, given the result whole for its merged group. If merging
// changes the answer, it suggests --merge.
//
// If the files very likely are one test, the file also cannot pass unless the group does. That is
// the case if they were recorded at the same time, or if they were found in a folder and have
// different clients.
func (r Result) AsPartOf(ctx context.Context, whole Result, group Group, foundInFolder bool) Result {
	likelyOneTest := group.Simultaneous || (foundInFolder && group.Distinct)
	class := verdicts.ClassUndecided
	switch {
	case whole.Err == nil:
		class = whole.Verdict.Class
	case errors.Is(whole.Err, ErrInterrupted), formats.IsDoubtful(whole.Err):
		// The merged history was not read in time, or is ambiguous. It may still be one test.
	default: // the files do not fit together
		return r
	}
	hint := fmt.Sprintf("each file was checked alone; if they are the clients of one test, the verdict is %s; try --merge", class)
	if r.Err != nil {
		r.Err = fmt.Errorf("%w\n%s", r.Err, hint)
		return r
	}
	v := r.Verdict
	passes := r.Answer() == verdicts.Holds
	wholePasses := whole.Answer() == verdicts.Holds
	mergeExplainsPhantoms := r.hasPhantom() && whole.Err == nil && !whole.hasPhantom()
	switch {
	case passes && !wholePasses && likelyOneTest:
		r.Remark(hint)
		doubt := verdicts.Note{Code: verdicts.CodeTryMerge, Text: hint + ", or --unrelated if they are not"}
		r.Subject.AddDoubt(doubt)
		r.Subject.addDoubtsTo(v)
	case passes && whole.Answer() == verdicts.Violated:
		r.Remark(hint) // the summary of several files omits the warnings of a file that passes
		v.Warn(verdicts.CodeTryMerge, hint)
	case !passes && (wholePasses || mergeExplainsPhantoms):
		// The other files are a better explanation than a wrong initial value, so replace that hint.
		v.Unwarn(verdicts.CodeTryInitial)
		v.Warn(verdicts.CodeTryMerge, hint)
	default:
		return r
	}
	r.applyRequirements(ctx)
	return r
}
