package forensics

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// maxLogTimeJitter is how far the times of a log may fall because threads race for the file.
const maxLogTimeJitter = time.Second

// assumedClockSkew is how far the clocks of nodes are assumed to differ when a cluster begins.
const assumedClockSkew = 10 * time.Second

// timeOf returns the time of a line of a log.
func timeOf(f *kafkalogs.Fact) (time.Time, bool) {
	t, err := time.Parse(time.DateTime, f.Time)
	return t, err == nil
}

// timeBetween returns the time from one line to another, by the clocks of the nodes that wrote them.
// The bool is false unless both lines have a time.
func timeBetween(first, last *kafkalogs.Fact) (time.Duration, bool) {
	from, timed := timeOf(first)
	to, timedToo := timeOf(last)
	return to.Sub(from), timed && timedToo
}

// isWithin reports whether a line comes less than some time after another. Lines without times do.
func isWithin(limit time.Duration, first, last *kafkalogs.Fact) bool {
	since, timed := timeBetween(first, last)
	return !timed || since < limit
}

// replica is a partition on one broker.
type replica struct {
	broker    int32
	partition string
}

// sortedFact is a fact, by its index, with the time by which it is sorted.
type sortedFact struct {
	fact int
	at   time.Time
}

// byClock puts the lines of each node in the order of its own clock. The facts of each file
// must be together. It also returns the files whose lines were not in that order.
func byClock(facts []kafkalogs.Fact) (sorted []kafkalogs.Fact, moved []string) {
	nodes := map[int32][]sortedFact{}
	for i := range facts {
		if t, ok := timeOf(&facts[i]); ok {
			nodes[facts[i].Node] = append(nodes[facts[i].Node], sortedFact{i, t})
		}
	}
	order := xslices.Indexes(len(facts))
	for _, lines := range nodes {
		places := slices.Clone(lines)
		for from, to := 0, 0; from < len(lines); from = to {
			file := facts[lines[from].fact].File
			for to < len(lines) && facts[lines[to].fact].File == file {
				to++
			}
			if evenOutTimes(lines[from:to]) {
				moved = append(moved, file)
			}
		}
		slices.SortStableFunc(lines, func(a, b sortedFact) int { return a.at.Compare(b.at) })
		for i, l := range lines {
			order[places[i].fact] = l.fact
		}
	}
	sorted = facts
	if len(moved) > 0 { // the caller then judges both orders
		sorted = slices.Clone(facts)
	}
	xslices.Permute(sorted, order)
	slices.Sort(moved)
	return sorted, slices.Compact(moved)
}

// evenOutTimes prepares one node's lines in one file for sorting: it reverses an export that
// has the newest line first, and evens out jitter. It reports whether their order changes.
func evenOutTimes(lines []sortedFact) (moved bool) {
	steps := map[int]int{}
	for i := 1; i < len(lines); i++ {
		steps[lines[i].at.Compare(lines[i-1].at)]++
	}
	if moved = steps[-1] > 10*steps[1]; moved {
		slices.Reverse(lines)
	}
	first := lines[0].at
	for i := 1; i < len(lines); i++ {
		switch fall := lines[i-1].at.Sub(lines[i].at); {
		case fall <= 0:
		case fall < maxLogTimeJitter && !lines[i].at.Before(first):
			lines[i].at = lines[i-1].at
		default:
			moved = true
			first = lines[i].at
		}
	}
	return moved
}

// epochRestarts returns the facts that show a cluster whose epochs started over: a node is elected
// in an older epoch than it was before, or becomes the first controller after it knew another.
// A deposed controller does neither.
//
// Without the controllers' logs there is a weaker sign: since it last obeyed a newer controller,
// a broker has obeyed one of epoch 1 and has got another topic id for a partition.
func epochRestarts(facts []kafkalogs.Fact) (found []*kafkalogs.Fact) {
	type past struct {
		knew, led, elected int32
		since              time.Time
		// obeyed is the newest controller epoch. fell and renamed are the halves of the weaker sign.
		obeyed        int32
		fell, renamed *kafkalogs.Fact
	}
	topics := map[replica]string{}
	nodes := map[int32]past{}
	for i := range facts {
		f := &facts[i]
		at, ok := timeOf(f)
		if !ok || f.Node == kafkalogs.Unknown || !evidence(*f) || f.Kind == kafkalogs.Replayed {
			continue
		}
		p := nodes[f.Node]
		epoch := f.ControllerEpoch
		elected := f.Kind == kafkalogs.Elected
		if p.since.IsZero() {
			p.since = at
		}
		leads := elected || f.Kind == kafkalogs.Decided || f.Kind == kafkalogs.SentRole || f.Kind == kafkalogs.SentCache
		if (elected && (epoch < p.elected || (epoch == 1 && (p.knew > 1 || at.Sub(p.since) > assumedClockSkew)))) || (leads && epoch == 1 && p.led > 1) {
			found = append(found, f)
			p = past{since: at}
		}
		switch k := (replica{f.Node, f.Partition}); {
		case obeysController(f) && epoch >= p.obeyed:
			p.obeyed = epoch
			p.fell = nil
			p.renamed = nil
		case obeysController(f) && epoch == 1:
			p.fell = cmp.Or(p.fell, f)
		case f.Kind == kafkalogs.Role && f.TopicID != "":
			if was := topics[k]; was != "" && was != f.TopicID {
				p.renamed = cmp.Or(p.renamed, f)
			}
			topics[k] = f.TopicID
		}
		if p.fell != nil && p.renamed != nil {
			found = append(found, p.fell, p.renamed)
			p = past{since: at}
		}
		p.knew = max(p.knew, epoch)
		if leads {
			p.led = max(p.led, epoch)
		}
		if elected {
			p.elected = epoch
		}
		nodes[f.Node] = p
	}
	return found
}

// splitByCluster splits the facts where a cluster was created again. Facts without times, such as
// dumps, belong to the last cluster.
func (a *analysis) splitByCluster(facts []kafkalogs.Fact) (parts [][]kafkalogs.Fact) {
	for {
		ofOneNode := epochRestarts(facts)
		found := slices.Concat(ofOneNode, lateFirstElections(facts))
		if len(found) == 0 {
			return append(parts, facts)
		}
		first := slices.MinFunc(found, func(a, b *kafkalogs.Fact) int { return cmp.Compare(a.Time, b.Time) })
		from := clusterStart(facts, first)
		var old, rest []kafkalogs.Fact
		for _, f := range facts {
			if t, ok := timeOf(&f); ok && t.Before(from) {
				old = append(old, f)
			} else {
				rest = append(rest, f)
			}
		}
		if len(old) == 0 {
			return append(parts, facts)
		}
		a.note("controller epochs start over at %s:%d, so the lines before and after %s are judged as two clusters; if nobody created the cluster again, it lost its metadata",
			first.File, first.Line, from.Format(time.DateTime))
		if !slices.ContainsFunc(found, func(f *kafkalogs.Fact) bool { return !obeysController(f) && f.Kind != kafkalogs.Role }) {
			a.doubt("%s went back to controller epoch 1 and got another topic id (%s:%d); that is no zombie if the cluster was created again, which its server.log shows",
				nodeName(first.Node), first.File, first.Line)
		}
		if !slices.Contains(ofOneNode, first) {
			a.doubtIfOldClusterWentOn(facts, first)
		}
		parts = append(parts, old)
		facts = rest
	}
}

// clusterStart returns when the cluster of a fact began: after the longest silence in the seconds
// before it, since other nodes' clocks may be behind.
func clusterStart(facts []kafkalogs.Fact, first *kafkalogs.Fact) time.Time {
	from, _ := timeOf(first)
	times := []time.Time{from}
	earliest := from.Add(-assumedClockSkew)
	for i := range facts {
		if t, ok := timeOf(&facts[i]); ok && t.Before(from) {
			times = append(times, t)
			if facts[i].ControllerEpoch > max(first.ControllerEpoch, 1) && t.After(earliest) {
				earliest = t // still the old cluster
			}
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	var longest time.Duration
	for i := len(times) - 1; i > 0 && times[i].After(earliest); i-- {
		if gap := times[i].Sub(times[i-1]); gap > longest {
			longest = gap
			from = times[i]
		}
	}
	return from
}

// byTopicID gives each life of a partition its own name, if it had several topic ids. A
// follower's line names no id, so it has the one with which its broker opened the partition.
// Other lines without an id cannot be assigned to a life.
func (a *analysis) byTopicID(facts []kafkalogs.Fact) {
	first := map[string]string{}
	several := map[string]bool{}
	opened := map[replica]string{}
	served := map[replica]bool{}
	var names []string
	for i := range facts {
		f := &facts[i]
		switch k := (replica{f.Node, f.Partition}); f.Kind {
		case kafkalogs.Shown:
			continue
		case kafkalogs.Opened:
			opened[k] = f.TopicID
			served[k] = false
		case kafkalogs.Role:
			if f.New && served[k] {
				delete(opened, k) // the line that opened it again is missing
			}
			f.TopicID = cmp.Or(f.TopicID, opened[k])
			served[k] = true
		}
		if first[f.Partition] = cmp.Or(first[f.Partition], f.TopicID); f.TopicID != "" && f.TopicID != first[f.Partition] && !several[f.Partition] {
			several[f.Partition] = true
			names = append(names, f.Partition)
		}
	}
	for i := range facts {
		switch f := &facts[i]; {
		case !several[f.Partition], f.Kind == kafkalogs.Shown, f.Kind == kafkalogs.Stale, f.Kind == logfact.UncleanElection, !evidence(*f):
		case f.TopicID == "":
			a.anew[f.Partition] = true
		default:
			name := f.Partition + " (topic id " + f.TopicID + ")"
			a.plainNames[name] = f.Partition
			f.Partition = name
		}
	}
	if len(names) > 0 {
		a.note("created again, and judged for each topic id: %s", some(names))
	}
}

// firstLives judges the partitions that were deleted or created anew, up to the first sign of that.
// Only clocks show which lines these are, so a divergence among them leaves the verdict undecided.
func (a *analysis) firstLives(facts []kafkalogs.Fact) {
	if len(a.ends) == 0 {
		return
	}
	for partition, ends := range a.ends { // only the first of each node matters
		slices.SortStableFunc(ends, func(x, y *kafkalogs.Fact) int {
			return cmp.Or(cmp.Compare(x.Node, y.Node), cmp.Compare(x.Time, y.Time))
		})
		a.ends[partition] = slices.CompactFunc(ends, func(x, y *kafkalogs.Fact) bool { return x.Node == y.Node })
	}
	early := slices.DeleteFunc(slices.Clone(facts), func(f kafkalogs.Fact) bool {
		ends := a.ends[f.Partition]
		if len(ends) == 0 || f.Kind == kafkalogs.Replayed {
			return true
		}
		at, timed := timeOf(&f)
		return !timed || slices.ContainsFunc(ends, func(end *kafkalogs.Fact) bool {
			from, _ := timeOf(end)
			if end.Node != f.Node || f.Node == kafkalogs.Unknown {
				from = from.Add(-assumedClockSkew)
			}
			return !at.Before(from)
		})
	})
	if len(early) == 0 {
		return
	}
	first := newAnalysis(nil)
	first.timelines = a.timelines
	first.cluster(early)
	if r := first.finish(); r.Verdict == Divergent {
		a.doubt("%s, unless the partition had been created anew by then; if it had not, judge the lines before its deletion alone", r.Findings[0].Text)
	}
}
