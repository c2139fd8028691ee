package html

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/internal/capital"
	"github.com/stalemate-io/stalemate/runs"
)

// pageView is the data for the template.
type pageView struct {
	Title, Subtitle string
	Class           string // of the verdict, for the colour
	Result          string // PASS, FAIL, CRASHED or UNDECIDED
	Sentence, More  string // the headline, and what explains it
	Outages         []outage
	LogNote         string // what the page lacks of the servers' logs
	Promise         string
	Advice          []string
	Episodes        []episode
	Leaders, Tested string
	FaultRows       [][]string // the heads first
	LeaderRows      [][]string // likewise
	NotRestarted    []checker.NotRestarted
	Confirmed       string
	PassesDivergent bool
	PromiseKept     string // holds, violated or undecided
	Log             string // what the system's own log adds
	Facts           []fact
	Paths           []pathRow
	Nodes           []nodeRow
	NodesOf         string
	Anomalies       []*anomaly
	Causes          [][]*anomaly // the same, grouped by kind and cause
	Kinds           []*anomaly   // the first of each kind, to which the page links
	Staleness       []pathPlots
	Plots           []*plot
	Convergence     []convergenceRow
	ConvergedPaths  []string
	Settings        []setting
	Warnings        []string
	Replay          string
	Faults          int
	Drawn, Total    int
	Timed           bool
	Pictureless     bool // if the history has no order per object

	Policy template.HTMLAttr
	Style  template.CSS
	Script template.JS
	Data   template.HTML
	Logs   template.HTML
}

type fact struct{ Number, Of string }

type pathRow struct {
	Name, Promise, Held, Verdict, Class, Stale, P50, P99, Max, Versions string
}

type nodeRow struct{ Name, Stale, P50, P99, Max, Versions string }

type convergenceRow struct {
	Fault string
	Cells []string
}

type setting struct{ Name, Value string }

func newPage(in Input, line *checker.Timeline, limit int) (*pageView, error) {
	v := in.Verdict
	c := newClock(in.History)
	model, _ := checker.ParseModel(v.Model)
	p := &pageView{
		Title: in.Name, Class: string(v.Decided().Verdict), Outages: newOutages(v),
		Anomalies: newAnomalies(in, line, c), Warnings: slices.Concat(v.Input, v.Warnings, in.History.Warnings),
		Advice: v.Advice, Faults: len(line.Faults), Timed: c.timed, Replay: replay(in.Info),
		Pictureless: model.Subject() != checker.OfObjects,
	}
	p.Episodes, p.Leaders, p.Confirmed, p.PassesDivergent = newEpisodes(v, c), reports.Leaders(v), reports.Confirmed(v), reports.PassesDivergent(v)
	if v.Tested != nil {
		p.Tested, p.FaultRows = reports.Tested(v.Tested), reports.FaultTable(v.Tested, maxListed).Rows()
		p.LeaderRows = reports.LeaderTable(v.Tested, maxListed).Rows()
		p.NotRestarted = v.Tested.NotRestarted
	}
	p.Causes = byCause(p.Anomalies)
	for _, a := range p.Anomalies {
		if !slices.ContainsFunc(p.Kinds, func(b *anomaly) bool { return a.Kind == b.Kind }) {
			p.Kinds = append(p.Kinds, a)
		}
	}
	for _, a := range p.Anomalies {
		a.Pictured = !p.Pictureless
	}
	slices.Sort(p.Warnings)
	p.Warnings = slices.Compact(p.Warnings)
	p.sentence(in)
	p.facts(v, line)
	p.tables(v)
	d := &plots{in, line, c}
	p.Staleness = d.staleness()
	for _, x := range []*plot{d.latency(), d.rate()} {
		if x != nil {
			p.Plots = append(p.Plots, x)
		}
	}
	p.settings(in)
	picture := newPicture(in, line, c, p.Anomalies, limit)
	data, err := picture.pack(p.Anomalies)
	if err != nil {
		return nil, err
	}
	logs, note := newLogs(in, listedEpisodes(v), picture.moments(p.Anomalies))
	packed, err := new(columns).pack(map[string]any{"entries": logs.Entries, "leftOut": logs.LeftOut, "quotes": logs.Quotes})
	if err != nil {
		return nil, err
	}
	p.LogNote = note
	p.Drawn, p.Total = len(picture.chosen), len(in.History.Operations)
	// Base64 contains no markup, and the style and the scripts are this package's own.
	p.Data, p.Style, p.Script = template.HTML(data), template.CSS(style), template.JS(script)
	p.Logs = template.HTML(packed)
	p.Policy = p.policy()
	return p, nil
}

// policy returns the page's Content-Security-Policy: nothing from other places, and
// only the page's own scripts and those of porcupine's drawings, which are shown in a
// frame that inherits it.
func (p *pageView) policy() template.HTMLAttr {
	hashes := []string{scriptHash([]byte(script))}
	for _, a := range p.Anomalies {
		hashes = append(hashes, scriptHashes(a.page)...)
	}
	slices.Sort(hashes)
	return template.HTMLAttr(`content="default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src ` + strings.Join(slices.Compact(hashes), " ") + `"`)
}

func verdictWord(v *checker.Verdict) string {
	return capital.Always(reports.VerdictWord(v))
}

// sentence sets the headline, and whether the promises were kept.
func (p *pageView) sentence(in Input) {
	v := in.Verdict
	p.Sentence, p.More = reports.Headline(v)
	p.PromiseKept, p.Result = string(v.Answer()), reports.ResultOf(v.Answer(), v)
	worst := pathsOf(v)[0]
	var broken, open []string
	for _, x := range pathsOf(v) {
		name := reports.Promised(x)
		switch x.Verdict.Kept {
		case checker.Violated:
			broken = append(broken, name)
		case checker.Undecided:
			open = append(open, name)
		}
	}
	switch {
	case len(broken) == 1 && worst.Name != "": // the sentence says so
	case len(broken) > 0:
		p.Promise = "Promise broken: " + strings.Join(broken, ", ") + "."
	case v.PromiseAnswer() == checker.Violated:
		p.Promise = "The system's own log shows a broken promise; see below."
	case v.PromiseAnswer() == checker.Undecided:
		p.Promise = "Not decided: " + strings.Join(open, ", ") + "."
	case len(open) > 0:
		p.Promise = "Every promise was kept, as the system's own log shows; see below."
	case reports.Excused(v):
		p.Promise = "Every promise was kept, apart from what the policy allows."
	case reports.NothingPromised(v):
		p.Promise = "Nothing was promised, so nothing was broken."
	default:
		p.Promise = "Every promise was kept."
	}
	if v.WithLog != nil {
		p.Log = logText(v.WithLog)
	}
	if i := in.Info; i != nil {
		p.Subtitle = cmp.Or(i.System, in.Name) + " · " + i.Deployment + " · " + i.Started.UTC().Format("2 January 2006, 15:04:05 UTC")
	}
}

// logText returns what the system's own log adds to what the clients saw.
func logText(w *checker.WithLog) string {
	text := fmt.Sprintf("The log contains %d %s. ", w.Writes, plural(w.Writes, "write"))
	if w.Happened+w.Never+w.Open > 0 {
		text += capital.Always(reports.Settled(w)) + ". "
	}
	if !w.Complete {
		text += "It ends before the history does. "
	}
	if n := len(w.AnomalyCounts); n > 0 {
		text += "It contradicts the clients. "
	}
	text += "According to the log, the history is " + reports.ClassWord(w.Verdict)
	if w.Reason != "" {
		text += ": " + w.Reason
	}
	return text + "."
}

func (p *pageView) facts(v *checker.Verdict, line *checker.Timeline) {
	paths := pathsOf(v)
	if all := v.Paths[checker.Together]; all != nil {
		paths = []reports.PathVerdict{{Verdict: all}} // all has the same values as the others
	}
	worst, behind, contradictions, lost := 0.0, 0.0, 0, 0
	for _, x := range paths {
		worst, behind = max(worst, x.Verdict.StalenessMS.Max), max(behind, x.Verdict.VersionsBehind.Max)
		for kind, n := range x.Verdict.AnomalyCounts {
			if kind.Divergent() {
				contradictions += n
			} else if kind == checker.KindLost {
				lost += n
			}
		}
	}
	p.Facts = append(p.Facts, fact{strconv.Itoa(v.Operations), "operations"}, fact{strconv.Itoa(v.Reads), "reads"}, fact{strconv.Itoa(v.StaleReads), "stale reads"})
	if v.Lost != nil {
		p.Facts = append(p.Facts, fact{strconv.Itoa(v.Lost.Writes), plural(v.Lost.Writes, "lost write")})
	}
	if v.StaleReads > 0 {
		atLeast := ""
		if v.LowerBounds {
			atLeast = "≥ "
		}
		p.Facts = append(p.Facts, fact{atLeast + reports.Lag(v, worst) + " ms", "worst lag"}, fact{atLeast + reports.Number(behind), plural(int(behind), "version") + " behind"})
	}
	if contradictions > 0 {
		p.Facts = append(p.Facts, fact{strconv.Itoa(contradictions), plural(contradictions, "contradiction")})
	}
	if lost > 0 {
		p.Facts = append(p.Facts, fact{strconv.Itoa(lost), plural(lost, "lost element")})
	}
	if n := len(line.Faults); n > 0 {
		p.Facts = append(p.Facts, fact{strconv.Itoa(n), plural(n, "fault")})
	}
}

func plural(n int, word string) string {
	if n == 1 {
		return word
	}
	return word + "s"
}

func (p *pageView) tables(v *checker.Verdict) {
	paths := pathsOf(v)
	for _, x := range paths {
		r := pathRow{
			Name: reports.PathName(x, "all reads"), Promise: string(x.Verdict.Promise), Held: held(x.Verdict),
			Verdict: verdictWord(x.Verdict), Class: string(x.Verdict.Verdict), Stale: fmt.Sprintf("%d/%d", x.Verdict.StaleReads, x.Verdict.Reads),
		}
		if x.Verdict.StaleReads > 0 {
			s := x.Verdict.StalenessMS
			r.P50, r.P99, r.Max, r.Versions = reports.Lag(x.Verdict, s.P50), reports.Lag(x.Verdict, s.P99), reports.Lag(x.Verdict, s.Max), reports.Number(x.Verdict.VersionsBehind.Max)
		}
		if !x.Verdict.Measured && x.Verdict.StaleReads == 0 {
			r.Stale = fmt.Sprintf("?/%d", x.Verdict.Reads)
		} else if !x.Verdict.Measured {
			r.Stale = "≥ " + r.Stale
		}
		p.Paths = append(p.Paths, r)
	}
	for _, n := range paths[0].Verdict.Nodes {
		r := nodeRow{Name: cmp.Or(n.Name, "unknown"), Stale: fmt.Sprintf("%d/%d", n.StaleReads, n.Reads)}
		if n.StaleReads > 0 {
			s := n.StalenessMS
			r.P50, r.P99, r.Max, r.Versions = reports.Lag(v, s.P50), reports.Lag(v, s.P99), reports.Lag(v, s.Max), reports.Number(n.VersionsBehind.Max)
		}
		p.Nodes = append(p.Nodes, r)
	}
	p.NodesOf = paths[0].Name
	for _, x := range paths {
		p.ConvergedPaths = append(p.ConvergedPaths, cmp.Or(x.Name, "last stale read, ms"))
	}
	for n, f := range paths[0].Verdict.Convergence {
		r := convergenceRow{Fault: f.Fault}
		for _, x := range paths {
			cell := "?"
			if n < len(x.Verdict.Convergence) {
				if cell = "–"; x.Verdict.Convergence[n].ConvergedMS > 0 {
					cell = reports.Number(x.Verdict.Convergence[n].ConvergedMS)
				}
			}
			r.Cells = append(r.Cells, cell)
		}
		p.Convergence = append(p.Convergence, r)
	}
}

func held(v *checker.Verdict) string {
	if v.Promise == checker.None {
		return "–"
	}
	switch v.Kept {
	case checker.Holds:
		if v.Levels[v.Promise] == checker.Violated {
			return "allowed"
		}
		return "kept"
	case checker.Violated:
		return "broken"
	}
	return "undecided"
}

// settings lists everything that determined the run and the verdict.
func (p *pageView) settings(in Input) {
	addTo := func(name, value string) {
		if value != "" {
			p.Settings = append(p.Settings, setting{name, value})
		}
	}
	v := in.Verdict
	if i := in.Info; i != nil {
		addTo("run", i.Name)
		addTo("system", i.System)
		addTo("deployment", i.Deployment)
		addTo("seed", strconv.FormatInt(i.Seed, 10))
		for _, k := range slices.Sorted(maps.Keys(i.Settings)) {
			addTo(k, i.Settings[k])
		}
		for _, k := range slices.Sorted(maps.Keys(i.Versions)) {
			addTo("version of "+k, i.Versions[k])
		}
		addTo("started", i.Started.UTC().Format("2006-01-02 15:04:05.000 UTC"))
		if !i.HistoryBegan.IsZero() {
			addTo("history began", i.HistoryBegan.UTC().Format("2006-01-02 15:04:05.000 UTC"))
		}
		if !i.Ended.IsZero() {
			addTo("ended", i.Ended.UTC().Format("2006-01-02 15:04:05.000 UTC"))
		}
		addTo("outcome", string(i.Outcome))
		addTo("error", i.Error)
	}
	addTo("model", v.Model)
	addTo("engine", string(v.Engine))
	addTo("confirmed by", string(v.ConfirmedBy))
	addTo("report by stalemate", in.Version)
}

// replay returns the command that repeats the run: the original one, with the seed
// that it drew.
func replay(i *runs.Info) string {
	if i == nil || len(i.Command) == 0 {
		return ""
	}
	words := []string{filepath.Base(i.Command[0])}
	seeded := false
	for _, w := range i.Command[1:] {
		seeded = seeded || w == "--seed" || strings.HasPrefix(w, "--seed=")
		words = append(words, reports.ShellWord(w))
	}
	if !seeded {
		words = append(words, "--seed", strconv.FormatInt(i.Seed, 10))
	}
	return strings.Join(words, " ")
}
