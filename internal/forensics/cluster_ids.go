package forensics

import (
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// clusterIDLines are the lines in which brokers name their cluster, in the order of their times. Each is
// listed for its source, for its file, for its folder, and for all files.
type clusterIDLines map[logScope][]*kafkalogs.Fact

type logScope struct{ file, source, folder string }

// scopesOf returns where to look for the cluster of a line, the nearest first. The id is logged
// in server.log, and a broker's other logs are usually beside it.
func scopesOf(f *kafkalogs.Fact) []logScope {
	return slices.Compact([]logScope{nearestScope(f), {file: f.File}, {folder: filepath.Dir(f.File)}, {}})
}

// lineFor returns the line that names the cluster of a fact: the last one before it, or else the
// first one after it. Without times only the lines of one file have an order, so a dump belongs
// to the last cluster.
func (j clusterIDLines) lineFor(f *kafkalogs.Fact) *kafkalogs.Fact {
	_, timed := timeOf(f)
	if own := j[logScope{file: f.File}]; !timed && own != nil {
		return own[max(sort.Search(len(own), func(i int) bool { return own[i].Line > f.Line })-1, 0)]
	}
	var later *kafkalogs.Fact
	for _, s := range scopesOf(f) {
		list := j[s]
		if n := sort.Search(len(list), func(i int) bool { return timed && list[i].Time > f.Time }); n > 0 {
			return list[n-1]
		}
		if later == nil && len(list) > 0 {
			later = list[0]
		}
	}
	return later
}

// linesNamingCluster returns the lines that name a cluster. A KRaft node may be elected before it names its
// cluster, so the line with which it starts counts too.
func linesNamingCluster(facts []kafkalogs.Fact) (lines []*kafkalogs.Fact) {
	started := map[int32]*kafkalogs.Fact{}
	for i := range facts {
		switch f := &facts[i]; {
		case f.Kind != kafkalogs.Joined:
		case f.Cluster == "":
			started[f.Node] = f
		default:
			if start := started[f.Node]; start != nil {
				early := *start
				early.Cluster = f.Cluster
				lines = append(lines, &early)
			}
			delete(started, f.Node)
			lines = append(lines, f)
		}
	}
	return lines
}

// byClusterID splits the facts by the id of their cluster, since each cluster has its own
// epochs. A broker that restarts with the same id stays in its cluster.
func (a *analysis) byClusterID(facts []kafkalogs.Fact) [][]kafkalogs.Fact {
	lines := linesNamingCluster(facts)
	if !slices.ContainsFunc(lines, func(f *kafkalogs.Fact) bool { return f.Cluster != lines[0].Cluster }) {
		return [][]kafkalogs.Fact{facts}
	}
	slices.SortStableFunc(lines, func(a, b *kafkalogs.Fact) int { return strings.Compare(a.Time, b.Time) })
	j := clusterIDLines{}
	for _, f := range lines {
		for _, s := range scopesOf(f) {
			j[s] = append(j[s], f)
		}
	}
	var ids []string
	var parts [][]kafkalogs.Fact
	type command struct {
		cluster string
		epoch   int32
	}
	obeyed := map[int32]command{}
	for _, f := range facts {
		if f.Kind == kafkalogs.Joined {
			continue
		}
		start := j.lineFor(&f)
		if !slices.Contains(ids, start.Cluster) {
			ids = append(ids, start.Cluster)
			parts = append(parts, nil)
		}
		i := slices.Index(ids, start.Cluster)
		parts[i] = append(parts[i], f)
		if !obeysController(&f) {
			continue
		}
		// Another file may be another broker's, and then says little about this one.
		if was := obeyed[f.Node]; was.cluster != start.Cluster && start.File != f.File && f.ControllerEpoch < was.epoch && f.ControllerEpoch > 1 {
			a.doubt("%s obeyed a controller of epoch %d after one of epoch %d (%s:%d), which is a zombie unless the broker had joined cluster %s (%s:%d); if it had, judge the lines of each cluster alone",
				nodeName(f.Node), f.ControllerEpoch, was.epoch, f.File, f.Line, start.Cluster, start.File, start.Line)
		}
		obeyed[f.Node] = command{start.Cluster, f.ControllerEpoch}
	}
	if len(ids) > 1 {
		a.note("the cluster id changes, so each cluster is judged alone: %s; if nobody created the cluster again, it lost its metadata", some(ids))
	}
	a.doubtOverlappingClusters(ids, parts)
	return parts
}

// doubtOverlappingClusters doubts the verdict if a cluster went on after another one began. Its brokers may have
// split, and the epochs of two clusters cannot be compared.
func (a *analysis) doubtOverlappingClusters(ids []string, parts [][]kafkalogs.Fact) {
	first, last := make([]time.Time, len(parts)), make([]time.Time, len(parts))
	for i, part := range parts {
		var times []time.Time
		for k := range part {
			if t, timed := timeOf(&part[k]); timed {
				times = append(times, t)
			}
		}
		if times == nil {
			continue
		}
		first[i], last[i] = slices.MinFunc(times, time.Time.Compare), slices.MaxFunc(times, time.Time.Compare)
		for k := range i {
			if last[i].After(first[k].Add(assumedClockSkew)) && last[k].After(first[i].Add(assumedClockSkew)) {
				a.doubt("clusters %s and %s ran at the same time, and their epochs cannot be compared; if they are meant to be two, judge each alone", ids[k], ids[i])
			}
		}
	}
}

// obeysController reports whether a fact shows a broker that acts on a request of a known controller epoch.
func obeysController(f *kafkalogs.Fact) bool {
	return f.Kind == kafkalogs.Cached || f.Kind == kafkalogs.Dropped || f.Kind == kafkalogs.Commanded
}
