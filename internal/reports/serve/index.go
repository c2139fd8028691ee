package serve

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// runsOnPage is the maximum number of runs on a page of the list.
const runsOnPage = 100

// indexView is the data for the list.
type indexView struct {
	Title    string
	Store    string
	Pages    []string // see savedPages
	Runs     []*entry
	DemoPage string
	DemoRuns int  // runs for which the list has one entry, the demo's page
	OnlyDemo bool // set if the list has only those runs
	Total    int  // that match the filter
	Stored   int  // all runs
	Systems  []string
	Verdicts []string
	System   string
	Verdict  string
	Newer    string // the previous page, if there is one
	Older    string
	From, To int
}

// notJudged is the filter's name for runs that have no verdict.
const notJudged = "not checked"

func (s *Server) index(w http.ResponseWriter, r *http.Request) error {
	all, err := s.store.list()
	if err != nil {
		return err
	}
	q := r.URL.Query()
	v := indexView{
		Title: "Runs", DemoPage: runfolder.DemoPage, Store: s.o.Store, Stored: len(all), System: q.Get("system"), Verdict: q.Get("verdict"), OnlyDemo: q.Has("demo"),
		Verdicts: []string{string(verdicts.ClassDivergent), string(verdicts.ClassOrderedLag), string(verdicts.ClassLinearizable), string(verdicts.ClassUndecided), notJudged},
	}
	v.Pages = s.store.savedPages()
	groupsDemo := !v.OnlyDemo && v.System == "" && v.Verdict == "" && slices.Contains(v.Pages, runfolder.DemoPage)
	var chosen []*entry
	for _, e := range all {
		if e.Info.System != "" && !slices.Contains(v.Systems, e.Info.System) {
			v.Systems = append(v.Systems, e.Info.System)
		}
		if groupsDemo && e.isOfDemo {
			v.DemoRuns++
		} else if v.matches(e) {
			chosen = append(chosen, e)
		}
	}
	if v.DemoRuns > 0 {
		v.Pages = slices.DeleteFunc(v.Pages, func(name string) bool { return name == runfolder.DemoPage })
	}
	if v.OnlyDemo {
		slices.Reverse(chosen) // the order in which the demo tells them
	}
	slices.Sort(v.Systems)
	v.Total = len(chosen)
	from := 0
	if text := q.Get("from"); text != "" {
		if from, err = strconv.Atoi(text); err != nil || from < 0 {
			return usageError{errFrom}
		}
	}
	from = min(from, len(chosen))
	to := min(from+runsOnPage, len(chosen))
	v.Runs, v.From, v.To = chosen[from:to], from+1, to
	if from > 0 {
		v.Newer = listFrom(q, max(from-runsOnPage, 0))
	}
	if to < len(chosen) {
		v.Older = listFrom(q, to)
	}
	return show(w, "index.tmpl", v)
}

func (v *indexView) matches(e *entry) bool {
	return (v.System == "" || e.Info.System == v.System) && (v.Verdict == "" || e.class() == v.Verdict) && (!v.OnlyDemo || e.isOfDemo)
}

// class returns the value that the filter compares.
func (e *entry) class() string {
	if e.Verdict == nil {
		return notJudged
	}
	return string(e.Verdict.Badge.Class)
}

// listFrom returns the address of the list starting at a run, with the filter of a query.
func listFrom(q url.Values, from int) string {
	q.Set("from", strconv.Itoa(from))
	return "/?" + q.Encode()
}

// latest redirects to the newest run.
func (s *Server) latest(w http.ResponseWriter, r *http.Request) error {
	all, err := s.store.list()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return errNotHere
	}
	http.Redirect(w, r, address(all[0].ID), http.StatusSeeOther)
	return nil
}
