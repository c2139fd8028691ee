package forensics

import (
	"cmp"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// lineAuthors records which nodes are named as the author of a line, in each scope.
type lineAuthors struct {
	nodes map[logScope][]int32
	// sources counts, for each file, the sources whose lines name their speaker.
	sources map[string]int
}

// lastLines returns a fact for the last line of each writer. It says only who wrote it, and when.
func lastLines(files []kafkalogs.Reading) (all []kafkalogs.Fact) {
	for _, file := range files {
		if file.LastTimes == nil {
			file.LastTimes = map[kafkalogs.Writer]string{{Node: kafkalogs.Unknown}: file.LastTime}
		}
		for w, last := range file.LastTimes {
			all = append(all, kafkalogs.Fact{File: file.File, Source: w.Source, Node: w.Node, Time: last})
		}
	}
	return all
}

func writersOf(lists ...[]kafkalogs.Fact) lineAuthors {
	w := lineAuthors{map[logScope][]int32{}, map[string]int{}}
	for _, facts := range lists {
		for i := range facts {
			w.add(&facts[i])
		}
	}
	return w
}

func (w lineAuthors) add(f *kafkalogs.Fact) {
	if f.Node == kafkalogs.Unknown || slices.Contains(w.nodes[nearestScope(f)], f.Node) {
		return
	}
	w.sources[f.File]++
	for _, s := range append(scopesOf(f), rotationOf(f), folderOf(f)) {
		if !slices.Contains(w.nodes[s], f.Node) {
			w.nodes[s] = append(w.nodes[s], f.Node)
		}
	}
}

func nearestScope(f *kafkalogs.Fact) logScope { return logScope{file: f.File, source: f.Source} }

// originOf returns the file in which Kafka wrote a line, or whatever else its source names.
func originOf(f *kafkalogs.Fact) string { return cmp.Or(f.Source, f.File) }

// rotationOf returns a scope that is the same for the lines of server.log and server.log.2026-02-03-09,
// and for all lines of one container.
func rotationOf(f *kafkalogs.Fact) logScope {
	folder, name := filepath.Split(originOf(f))
	name, _, _ = strings.Cut(name, ".log")
	return logScope{folder: folder, source: name}
}

func folderOf(f *kafkalogs.Fact) logScope { return logScope{folder: filepath.Dir(originOf(f))} }

// possibleAuthors returns the brokers that may have written a line. If the line names no broker, it returns the
// authors of the nearest lines that name one. A folder may have a file for each broker, so it counts
// only for server.log, and for starts and stops.
//
// If brokers share a file without prefixes, there are several authors. A loss may then be reported without its
// broker, and a restart of any broker may hide a deposed leader.
func (w lineAuthors) possibleAuthors(f *kafkalogs.Fact) []int32 {
	if f.Node != kafkalogs.Unknown {
		return []int32{f.Node}
	}
	if brokers := w.nodes[nearestScope(f)]; brokers != nil {
		return brokers
	}
	if brokers := w.nodes[rotationOf(f)]; brokers != nil {
		return brokers
	}
	if brokers := w.nodes[folderOf(f)]; len(brokers) == 1 && (ofLife(f.Kind) || rotationOf(f).source == "server") {
		return brokers
	}
	if brokers := w.nodes[logScope{file: f.File}]; w.sources[f.File] > len(brokers) { // its prefixes do not stand for brokers
		return brokers
	}
	return nil
}

// claimTruncations adds the truncations that name no broker, if this one must have made them: it had just become a
// follower, and its log reached past the offset at which a leader had begun meanwhile. The lines of each
// place are in the order of their times.
func (t *brokerTimeline) claimTruncations(unnamed map[recordPlace][]*kafkalogs.Fact, all leaderLines) {
	if len(unnamed) == 0 {
		return
	}
	type epochs struct{ before, now int32 }
	roles := map[string]epochs{}
	for _, f := range t.facts {
		if !namesRole(f) || f.State.LeaderEpoch < 0 {
			continue
		}
		e, known := roles[f.Partition]
		if !known {
			e = epochs{f.State.LeaderEpoch, f.State.LeaderEpoch}
		} else if f.State.LeaderEpoch != e.now {
			e = epochs{e.now, f.State.LeaderEpoch}
		}
		roles[f.Partition] = e
		for _, began := range all.inEpochsUpTo(e.before, f) {
			place := recordPlace{f.Partition, began.LogOffset}
			if began.Node != began.State.Leader || began.LogOffset >= max(f.LogOffset, f.HighWatermark) {
				continue
			}
			lines := unnamed[place]
			i := sort.Search(len(lines), func(i int) bool { return lines[i].Time >= f.Time })
			if i < len(lines) && isWithin(maxOrdinaryRefusal, f, lines[i]) {
				t.facts = append(t.facts, lines[i])
			}
		}
	}
	t.sortByClock()
}
