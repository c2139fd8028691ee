package serve

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// compareView is the data for the comparison of two runs.
type compareView struct {
	Title    string
	Sides    [2]*run
	Sentence string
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
	v.Sentence = v.sentence()
	v.Paths = pairUp(v.Sides, pathsByName)
	v.Kinds = pairUp(v.Sides, anomaliesByKind)
	all := pairUp(v.Sides, settingsByName)
	v.Differ = slices.DeleteFunc(all, func(p pair[string]) bool { return p.Side[0] == p.Side[1] })
	v.Alike = len(all) - len(v.Differ)
	return show(w, "compare.tmpl", v)
}

// rank orders the decided classes from best to worst.
var rank = map[verdicts.Class]int{verdicts.ClassLinearizable: 0, verdicts.ClassOrderedLag: 1, verdicts.ClassDivergent: 2}

// sentence returns what changed.
func (v *compareView) sentence() string {
	a, b := v.Sides[0].Verdict, v.Sides[1].Verdict
	if a == nil || b == nil {
		return "One of the runs was not checked yet."
	}
	left := resultOf(v.Sides[0].Info.System, a).Word
	right := resultOf(v.Sides[1].Info.System, b).Word
	switch {
	case a.Class == b.Class && fateOf(a) == fateOf(b) && left != right:
		return fmt.Sprintf("Both runs are judged %s, but the result is “%s” on the left and “%s” on the right.", reports.VerdictWord(&a.PathResult), left, right)
	case a.Class == b.Class && fateOf(a) == fateOf(b):
		return fmt.Sprintf("Both runs are judged %s, and in both %s.", reports.VerdictWord(&a.PathResult), fateOf(a).Clause())
	case a.Class == b.Class:
		return fmt.Sprintf("Both runs are judged %s; on the left %s, on the right %s.", reports.VerdictWord(&a.PathResult), fateOf(a).Clause(), fateOf(b).Clause())
	case a.Class == verdicts.ClassUndecided || b.Class == verdicts.ClassUndecided:
		return fmt.Sprintf("The left run is judged %s, the right run %s, so it is not known which is better.", reports.VerdictWord(&a.PathResult), reports.VerdictWord(&b.PathResult))
	case rank[b.Class] > rank[a.Class]:
		return fmt.Sprintf("The left run is judged %s, the right run %s, which is worse.", reports.VerdictWord(&a.PathResult), reports.VerdictWord(&b.PathResult))
	}
	return fmt.Sprintf("The left run is judged %s, the right run %s, which is better.", reports.VerdictWord(&a.PathResult), reports.VerdictWord(&b.PathResult))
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
	values := map[string]string{}
	for _, s := range settings(&x.Info) {
		values[s.Name] = s.Value
	}
	return values
}
