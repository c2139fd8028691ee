package serve

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/reports"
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
	Results  []string
	Verdicts []string
	System   string
	Result   string
	Verdict  string
	Newer    string // the previous page, if there is one
	Older    string
	From, To int
}

// notJudged is the filter's name for runs that have no verdict.
const notJudged = "not checked"

// results are the choices of the filter for the result.
var results = []string{reports.Result(verdicts.Violated), reports.Result(verdicts.Undecided), reports.Result(verdicts.Holds), notJudged}

func (s *Server) index(w http.ResponseWriter, r *http.Request) error {
	all, err := s.store.list()
	if err != nil {
		return err
	}
	q := r.URL.Query()
	v := indexView{
		Title: "Runs", DemoPage: runfolder.DemoPage, Store: s.o.Store, Stored: len(all), Pages: s.store.savedPages(),
		System: q.Get("system"), Result: q.Get("result"), Verdict: q.Get("verdict"), OnlyDemo: q.Has("demo"),
		Systems: choices(all, (*entry).system), Results: results, Verdicts: choices(all, (*entry).verdictWord),
	}
	groupsDemo := !v.OnlyDemo && !v.IsFiltered() && slices.Contains(v.Pages, runfolder.DemoPage)
	var chosen []*entry
	for _, e := range all {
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

// IsFiltered reports whether the user has chosen a value in any filter.
func (v *indexView) IsFiltered() bool { return v.System != "" || v.Result != "" || v.Verdict != "" }

func (v *indexView) matches(e *entry) bool {
	if v.OnlyDemo && !e.isOfDemo {
		return false
	}
	fits := func(chosen, value string) bool { return chosen == "" || chosen == value }
	return fits(v.System, e.system()) && fits(v.Result, e.resultWord()) && fits(v.Verdict, e.verdictWord())
}

// choices returns the values of a column that some run has, sorted.
func choices(all []*entry, column func(*entry) string) []string {
	values := slices.DeleteFunc(xslices.ConvertAll(all, column), func(value string) bool { return value == "" })
	slices.Sort(values)
	return slices.Compact(values)
}

func (e *entry) system() string { return e.Info.System }

// resultWord returns the first word of the run's headline, such as "FAIL".
func (e *entry) resultWord() string {
	if e.Verdict == nil {
		return notJudged
	}
	return e.Verdict.Result.Word
}

// verdictWord returns the verdict as the list shows it, such as "two leaders", or "" if there is none.
func (e *entry) verdictWord() string {
	if e.Verdict == nil {
		return ""
	}
	return e.Verdict.Badge.Word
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
