package serve

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/stalemate-io/stalemate/internal/judging/diff"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// compareView is the data for the comparison of two runs.
type compareView struct {
	Title    string
	Sides    [2]*run
	Sentence string
	Changes  []diff.Change // the reasons for the sentence
	Paths    []pair[*pathRow]
	Kinds    []pair[int]
	Differ   []pair[string]
	Alike    int // settings that are the same
}

// pair is one read path, kind of anomaly or setting of both runs. A run that lacks it has the zero value.
type pair[T comparable] struct {
	Name string
	Side [2]T
}

var errTwo = errors.New("expected two runs to compare: select two in the list")

func (s *Server) compare(w http.ResponseWriter, r *http.Request) error {
	ids := r.URL.Query()["run"]
	if len(ids) != 2 {
		return usageError{errTwo}
	}
	slices.Sort(ids)
	v := compareView{Title: "Two runs"}
	for i, id := range ids {
		x, err := s.found(id)
		if err != nil {
			return err
		}
		v.Sides[i] = x
	}
	// The older run is on the left.
	if v.Sides[1].Info.Started.Before(v.Sides[0].Info.Started) {
		v.Sides[0], v.Sides[1] = v.Sides[1], v.Sides[0]
	}
	v.Sentence, v.Changes = rankRuns(v.Sides[0], v.Sides[1])
	v.Paths = pairUp(v.Sides, pathsByName)
	v.Kinds = pairUp(v.Sides, anomaliesByKind)
	all := pairUp(v.Sides, settingsByName)
	v.Differ = slices.DeleteFunc(all, func(p pair[string]) bool { return p.Side[0] == p.Side[1] })
	v.Alike = len(all) - len(v.Differ)
	return show(w, "compare.tmpl", v)
}

// trendClauses say how the newer run compares with the older one.
var trendClauses = map[diff.Trend]string{
	diff.Worse:  "The newer run is worse",
	diff.Better: "The newer run is better",
	diff.Same:   "Neither run is better",
	diff.Open:   "It is not known which run is better",
}

// rankRuns compares two runs as "stalemate diff OLDER NEWER" does. It returns the result as a sentence, and the changes
// that count.
func rankRuns(older, newer *run) (string, []diff.Change) {
	if older.Verdict == nil || newer.Verdict == nil {
		return "One of the runs was not checked yet.", nil
	}
	d := diff.Against([]*verdicts.Verdict{older.Verdict}, newer.Verdict, diff.Options{LevelsOnly: true})
	changes := slices.DeleteFunc(d.Changes, func(c diff.Change) bool { return c.Trend == diff.Same || c.Trend == diff.Unpromised })
	left := describeResult(older)
	right := describeResult(newer)
	if left == right {
		return fmt.Sprintf("%s. Both have the result %s.", trendClauses[d.Trend], left), changes
	}
	return fmt.Sprintf("%s. The result went from %s to %s.", trendClauses[d.Trend], left, right), changes
}

// describeResult returns the result and the verdict of a checked run, such as "FAIL (two leaders)".
func describeResult(x *run) string {
	return fmt.Sprintf("%s (%s)", resultOf(x.Info.System, x.Verdict).Word, finalBadge(x.Verdict).Word)
}

// pairUp returns what either run has, in the order of the names.
func pairUp[T comparable](sides [2]*run, byName func(*run) map[string]T) (pairs []pair[T]) {
	left := byName(sides[0])
	right := byName(sides[1])
	both := maps.Clone(left)
	maps.Copy(both, right)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		pairs = append(pairs, pair[T]{name, [2]T{left[name], right[name]}})
	}
	return pairs
}

func pathsByName(x *run) map[string]*pathRow {
	rows := map[string]*pathRow{}
	for _, row := range pathRows(x) {
		rows[row.Name] = &row
	}
	return rows
}

func anomaliesByKind(x *run) map[string]int {
	counts := map[string]int{}
	for _, p := range x.paths() {
		for kind, n := range p.Verdict.AnomalyCounts {
			counts[string(kind)] += n
		}
	}
	return counts
}

func settingsByName(x *run) map[string]string {
	values := map[string]string{"command": command(&x.Info)} // which has the flags that say what is required
	for _, s := range settings(&x.Info) {
		values[s.Name] = s.Value
	}
	return values
}
