package serve

import (
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

var errFrom = errors.New("expected from to be the number of a run, from 0")

// functions are the functions for the templates.
var functions = template.FuncMap{
	"address": address, "fate": fateOf, "ms": ms, "bytes": size, "when": when, "took": took, "file": fileAddress,
	"count": count, "versions": versions, "episodes": reports.Episodes, "result": resultOf, "page": pageAddress, "phase": phase,
}

// badge is the word for a verdict, and the class that gives it its colour.
type badge struct {
	Class verdicts.Class
	Word  string
}

func badgeOf(v *verdicts.Verdict) badge {
	if reports.ResultOf(v.Answer(), v) == reports.Crashed {
		return badge{v.Class, "crashed"}
	}
	return badgeOfPath(&v.PathResult)
}

func badgeOfPath(v *verdicts.PathResult) badge { return badge{v.Class, reports.VerdictWord(v)} }

// finalBadge is badgeOf for a whole run, which includes what the system's own log shows.
func finalBadge(v *verdicts.Verdict) badge {
	j := reports.ByPromises("", v)
	if final := j.Final(); reports.ResultOf(final.Answer, v) != reports.Crashed {
		return badge{final.Class, j.ClassWord()}
	}
	return badgeOf(v)
}

// address returns the path of a run's page.
func address(id string) string {
	name, start, _ := strings.Cut(id, "/")
	return "/run/" + url.PathEscape(name) + "/" + url.PathEscape(start) + "/"
}

// fileAddress returns the path of a file of a run.
func fileAddress(id, name string) string {
	file := url.URL{Path: name}
	return address(id) + "files/" + file.EscapedPath()
}

func ms(x float64) string {
	if x == math.Trunc(x) || x >= 100 {
		return count(int(math.Round(x)))
	}
	return reports.Number(x)
}

// count formats a number with separated thousands.
func count(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "\u202f" + text[i:]
	}
	return text
}

func versions(n float64) string {
	if n == 1 {
		return "1 version"
	}
	return ms(n) + " versions"
}

func size(n int64) string {
	switch {
	case n < 1<<10:
		return fmt.Sprintf("%d B", n)
	case n < 1<<20:
		return fmt.Sprintf("%.1f KB", float64(n)/(1<<10))
	}
	return fmt.Sprintf("%.1f MB", float64(n)/(1<<20))
}

func when(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05")
}

func took(i runs.Info) string {
	if i.Ended.Before(i.Started) {
		return "" // not yet known, or never
	}
	d := i.Ended.Sub(i.Started)
	switch {
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	case d < 10*time.Second:
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// pathRow is a line of the table of read paths.
type pathRow struct {
	Name    string
	Promise verdicts.Level
	Fate    fate
	Badge   badge
	Stale   string
	P99     string
	Max     string
	Behind  string
}

func pathRows(x *run) []pathRow {
	return xslices.ConvertAll(x.paths(), func(p reports.PathVerdict) pathRow { return newPathRow(p.Name, p.Verdict) })
}

func newPathRow(name string, v *verdicts.PathResult) pathRow {
	r := pathRow{
		Name: cmp.Or(name, "all reads"), Promise: v.Promise, Fate: newFate(v.Promise != verdicts.None, v.Kept), Badge: badgeOfPath(v),
		Stale: fmt.Sprintf("%s / %s", count(v.StaleReads), count(v.Reads)),
	}
	if !v.Measured && v.StaleReads == 0 {
		r.Stale = "? / " + count(v.Reads)
	} else if !v.Measured {
		r.Stale = "≥ " + r.Stale
	}
	if v.StaleReads > 0 {
		r.P99, r.Max, r.Behind = ms(v.StalenessMS.P99), ms(v.StalenessMS.Max), ms(v.VersionsBehind.Max)
	}
	return r
}

type setting struct{ Name, Value string }

// settings lists everything that determined a run.
func settings(i *runs.Info) (out []setting) {
	add := func(name, value string) {
		if value != "" {
			out = append(out, setting{name, value})
		}
	}
	add("system", i.System)
	add("deployment", i.Deployment)
	add("seed", strconv.FormatInt(i.Seed, 10))
	add("model", i.Model)
	for _, k := range slices.Sorted(maps.Keys(i.Settings)) {
		add(k, i.Settings[k])
	}
	for _, k := range slices.Sorted(maps.Keys(i.Versions)) {
		add("version of "+k, i.Versions[k])
	}
	add("outcome", string(i.Outcome))
	add("error", i.Error)
	return out
}

// command returns the command line that created a run.
func command(i *runs.Info) string {
	if len(i.Command) == 0 {
		return ""
	}
	return strings.Join(append([]string{filepath.Base(i.Command[0])}, i.Command[1:]...), " ")
}
