package serve

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
)

// compareView is the data for the comparison of two runs.
type compareView struct {
	Title    string
	Sides    [2]*run
	Sentence string
	Paths    []pathPair
	Kinds    []kindPair
	Differ   []settingPair
	Alike    int // settings that are the same
}

// pathPair is one read path of both runs; nil if a run does not have it.
type pathPair struct {
	Name string
	Side [2]*pathRow
}

type kindPair struct {
	Kind string
	Side [2]string
}

type settingPair struct {
	Name string
	Side [2]string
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
	v.pairPaths()
	v.pairKinds()
	v.pairSettings()
	return show(w, "compare.tmpl", v)
}

// rank orders the decided classes from best to worst.
var rank = map[checker.Class]int{checker.ClassLinearizable: 0, checker.ClassOrderedLag: 1, checker.ClassDivergent: 2}

// sentence returns what changed.
func (v *compareView) sentence() string {
	a, b := v.Sides[0].Verdict, v.Sides[1].Verdict
	if a == nil || b == nil {
		return "One of the runs was not checked yet."
	}
	left := resultOf(v.Sides[0].Info.System, a).Word
	right := resultOf(v.Sides[1].Info.System, b).Word
	switch {
	case a.Verdict == b.Verdict && fateOf(a) == fateOf(b) && left != right:
		return fmt.Sprintf("Both runs are judged %s, but the result is “%s” on the left and “%s” on the right.", reports.VerdictWord(a), left, right)
	case a.Verdict == b.Verdict && fateOf(a) == fateOf(b):
		return fmt.Sprintf("Both runs are judged %s, and in both %s.", reports.VerdictWord(a), fateOf(a).Clause())
	case a.Verdict == b.Verdict:
		return fmt.Sprintf("Both runs are judged %s; on the left %s, on the right %s.", reports.VerdictWord(a), fateOf(a).Clause(), fateOf(b).Clause())
	case a.Verdict == checker.ClassUndecided || b.Verdict == checker.ClassUndecided:
		return fmt.Sprintf("The left run is judged %s, the right run %s, so it is not known which is better.", reports.VerdictWord(a), reports.VerdictWord(b))
	case rank[b.Verdict] > rank[a.Verdict]:
		return fmt.Sprintf("The left run is judged %s, the right run %s, which is worse.", reports.VerdictWord(a), reports.VerdictWord(b))
	}
	return fmt.Sprintf("The left run is judged %s, the right run %s, which is better.", reports.VerdictWord(a), reports.VerdictWord(b))
}

func (v *compareView) pairPaths() {
	at := map[string]int{}
	for side, x := range v.Sides {
		if x.Verdict == nil {
			continue
		}
		for _, row := range pathRows(x.Verdict) {
			i, there := at[row.Name]
			if !there {
				i = len(v.Paths)
				at[row.Name] = i
				v.Paths = append(v.Paths, pathPair{Name: row.Name})
			}
			v.Paths[i].Side[side] = &row
		}
	}
	slices.SortFunc(v.Paths, func(a, b pathPair) int { return strings.Compare(a.Name, b.Name) })
}

func (v *compareView) pairKinds() {
	var counts [2]map[string]int
	kinds := map[string]bool{}
	for side, x := range v.Sides {
		counts[side] = map[string]int{}
		if x.Verdict == nil {
			continue
		}
		for _, p := range reports.Paths(x.Verdict) {
			for kind, n := range p.Verdict.AnomalyCounts {
				counts[side][string(kind)] += n
				kinds[string(kind)] = true
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		v.Kinds = append(v.Kinds, kindPair{kind, [2]string{strconv.Itoa(counts[0][kind]), strconv.Itoa(counts[1][kind])}})
	}
}

func (v *compareView) pairSettings() {
	both := map[string]*[2]string{}
	for side, x := range v.Sides {
		for _, set := range settings(&x.Info) {
			if both[set.Name] == nil {
				both[set.Name] = &[2]string{}
			}
			both[set.Name][side] = set.Value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if pair := *both[name]; pair[0] == pair[1] {
			v.Alike++
		} else {
			v.Differ = append(v.Differ, settingPair{name, pair})
		}
	}
}
