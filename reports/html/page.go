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
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/stored/former"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/reports/internal/capital"
	"github.com/stalemate-io/stalemate/runs"
)

// pageView is the data for the template.
type pageView struct {
	Title, Subtitle string
	Class           string // of the verdict, for the colour
	reports.Opening
	// Figures are the pictures of the opening, and Outline the few events of the incident. Porcupine is the ID of the
	// anomaly whose drawing opens from the first picture.
	Figures         []figure
	Porcupine       string
	Outline         []outlineRow
	Messages        *messagesView
	Outages         []outage
	LogNote         string // what the page lacks of the servers' logs
	Promise         string
	Advice          []string
	Episodes        []episode
	Leaders, Tested string
	FaultRows       [][]string // the heads first
	FailoverRows    [][]string // likewise
	FailoverNotes   []string
	RequirementRows [][]string
	RulingNotes     []string
	NotRestarted    []checker.NotRestarted
	Confirmed       string
	RecordsBehind   string
	Metadata        reports.MetadataSection
	PassesBut       string // what a pass has found
	Trouble         string // the name of the trouble that was run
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
	IsElection      bool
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
	c := newClock(checker.WithInferredTerms(in.History, in.Options))
	model, _ := checker.ParseModel(v.Model)
	p := &pageView{
		Title: in.Name, Class: string(in.judged().Final().Class), Outages: newOutages(v),
		Anomalies: newAnomalies(in, line, c), Warnings: slices.Concat(v.Input, warningsBesidesOpening(v), in.History.Warnings),
		Advice: v.Advice, Faults: len(line.Faults), Timed: c.timed, Replay: replay(in.Info),
		Pictureless: model.Subject() != checker.OfObjects,
	}
	p.Episodes = newEpisodes(in)
	p.Leaders = reports.Leaders(v)
	p.Confirmed = reports.Confirmed(v)
	p.RecordsBehind = reports.RecordsBehind(v)
	p.Metadata = reports.Metadata(v)
	p.PassesBut = in.judged().PassesBut()
	p.FailoverRows = reports.FailoverTable(v, maxListed).Rows()
	p.FailoverNotes = reports.FailoverNotes(v)
	if v.Tested != nil {
		p.Tested, p.FaultRows = reports.Tested(v.Tested), reports.FaultTable(v.Tested, maxListed).Rows()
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
	p.facts(in, line)
	p.tables(in)
	d := &plots{in, line, c}
	p.Staleness = d.staleness()
	for _, x := range []*plot{d.latency(), d.rate()} {
		if x != nil {
			p.Plots = append(p.Plots, x)
		}
	}
	p.settings(in)
	if v.Election != nil {
		p.forElection(v)
	}
	picture := newPicture(in, line, c, p.Anomalies, limit)
	data, err := picture.pack(p.Anomalies)
	if err != nil {
		return nil, err
	}
	episodes := listedEpisodes(in)
	logs, note := newLogs(in, episodes, picture.timesOfInterest(p.Anomalies))
	outlines := [][]outlineRow{}
	for i, e := range episodes {
		outlines = append(outlines, picture.outlineEpisode(e, logs.Quotes[i]))
	}
	p.Figures = drawFigures(in, line, c)
	if n := slices.IndexFunc(p.Anomalies, func(a *anomaly) bool { return a.HasDrawing }); n >= 0 {
		p.Porcupine = p.Anomalies[n].ID
	}
	if p.Incident != nil {
		p.Outline = outlines[0]
	}
	p.Messages = newMessagesView(p, picture)
	packed, err := new(columns).pack(map[string]any{"entries": logs.Entries, "leftOut": logs.LeftOut, "outlines": outlines})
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

// warningsBesidesOpening returns the warnings of a verdict that the opening does not have.
func warningsBesidesOpening(v *checker.Verdict) []string {
	notes := slices.Clone(former.Notes(v.Warnings, v.Notes))
	return histories.Texts(slices.DeleteFunc(notes, reports.IsInOpening))
}

// sentence sets the headline, and whether the promises were kept.
func (p *pageView) sentence(in Input) {
	v := in.Verdict
	j := in.judged()
	p.Opening = j.Opening()
	if v.Tested != nil && v.Tested.Trouble != nil {
		p.Trouble = v.Tested.Trouble.Name
	}
	p.PromiseKept = string(j.Final().Answer)
	if reports.ListsRequirements(j.Ruling) {
		p.RequirementRows = reports.RequirementTable(j.Ruling).Rows()
		p.RulingNotes = reports.RulingNotes(j.Ruling)
	}
	var broken, open []string
	for _, x := range pathsOf(in) {
		switch x.Answer {
		case checker.Violated:
			broken = append(broken, x.Promised())
		case checker.Undecided:
			open = append(open, x.Promised())
		}
	}
	switch answer := j.Ruling.WithoutAdded().Answer; {
	case p.Allowed != "", answer != j.Ruling.Answer, len(broken) == 1 && pathsOf(in)[0].Name != "": // the opening says so
	case len(broken) > 0:
		p.Promise = "Promise broken: " + strings.Join(broken, ", ") + "."
	case answer == checker.Violated:
		p.Promise = "The system's own log shows a broken promise; see below."
	case answer == checker.Undecided && len(open) > 0:
		p.Promise = "Not decided: " + strings.Join(open, ", ") + "."
	case answer == checker.Undecided:
	case len(open) > 0 || j.Ruling.Basis(v) != v:
		p.Promise = "Every promise was kept, as the system's own log shows; see below."
	case j.Excused():
		p.Promise = "Every promise was kept, apart from what the policy allows."
	case j.NothingPromised():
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

func (p *pageView) facts(in Input, line *checker.Timeline) {
	v := in.Verdict
	paths := reports.Paths(v)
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
		count := strconv.Itoa(v.Lost.Writes)
		if v.LostAtLeast {
			count = "≥ " + count
		}
		p.Facts = append(p.Facts, fact{count, plural(v.Lost.Writes, "lost write")})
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

func (p *pageView) tables(in Input) {
	v := in.Verdict
	paths := pathsOf(in)
	for _, x := range paths {
		r := pathRow{
			Name: reports.PathName(x.PathVerdict, "all reads"), Promise: string(x.Required), Held: held(x),
			Verdict: capital.Always(x.ClassWord()), Class: string(x.Verdict.Verdict), Stale: fmt.Sprintf("%d/%d", x.Verdict.StaleReads, x.Verdict.Reads),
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

func held(p reports.PathAnswer) string {
	if p.Required == checker.None && p.Answer == checker.Holds {
		return "–"
	}
	switch p.Answer {
	case checker.Holds:
		if p.Verdict.Levels[p.Required] == checker.Violated {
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
