package html

import (
	"cmp"
	"html/template"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// pageView is the data for the template. Each table has its heads in the first row.
type pageView struct {
	Title, Subtitle string
	Class           string // of the verdict, for the colour
	reports.Opening
	// Color is the answer whose colour the label has.
	Color   verdicts.Answer
	Trouble string // the name of the trouble that was run
	// ProofText stands in for the story of a finding that has none. ProofID is the anomaly that proves the finding.
	ProofText, ProofID string
	Crashes            []verdicts.Crash
	Figures            []figure
	Metadata           reports.MetadataSection
	Warnings           []string

	// Outline has the few events of the incident.
	Outline      []outlineRow
	HasLogs      bool
	LogNote      string // what the page lacks of the servers' logs
	Faults       int
	Drawn, Total int
	Timed        bool
	IsElection   bool
	IsOfLocks    bool
	Pictureless  bool // if the history has no reads of single objects

	Anomalies []*anomaly
	Causes    [][]*anomaly // the same, grouped by kind and cause
	Kinds     []*anomaly   // the first of each kind, to which the page links
	Messages  *messagesView
	Numbers   numbersView

	Settings []setting
	Input    []string
	Replay   string

	Policy template.HTMLAttr
	Style  template.CSS
	Script template.JS
	Data   template.HTML
	Logs   template.HTML
}

type setting struct{ Name, Value string }

func newPage(in Input, line *checker.Timeline, limit int) (*pageView, error) {
	v := in.Verdict
	j := in.judged()
	c := newClock(checker.WithInferredTerms(in.History, in.Options))
	model, err := checker.ParseModel(v.Model)
	p := &pageView{
		Title: in.Name, Class: string(j.Final().Class), Opening: j.Opening(), Color: j.Final().Answer,
		Figures: drawFigures(in, line, c), Metadata: reports.Metadata(v), Warnings: slices.Concat(histories.Texts(j.WarningsAfterOpening()), histories.Texts(in.History.Notes)),
		Crashes: reports.Crashes(v), Faults: len(line.Faults), Timed: c.timed, IsElection: v.Election != nil,
		IsOfLocks:   v.Election != nil && v.Election.OfLocks,
		Pictureless: err != nil || model.Subject() != verdicts.OfObjects || v.Reads == 0 || v.Election != nil,
		Input:       v.Input, Replay: replay(in.Info),
	}
	slices.Sort(p.Warnings)
	p.Warnings = slices.Compact(p.Warnings)
	if v.Tested != nil && v.Tested.Trouble != nil {
		p.Trouble = v.Tested.Trouble.Name
	}
	if i := in.Info; i != nil {
		parts := slices.Compact([]string{in.Name, cmp.Or(i.System, in.Name), i.Deployment, i.Started.UTC().Format("2 January 2006, 15:04:05 UTC")})
		p.Subtitle = strings.Join(parts[1:], " · ")
	}
	p.settings(in)
	p.addAnomalies(newAnomalies(in, line, c))
	return p, p.addTimeline(in, newPicture(in, line, c, p.Anomalies, limit))
}

// FindingSentence returns the first line without its label.
func (p *pageView) FindingSentence() string { return strings.TrimPrefix(p.FirstLine(), p.Label+": ") }

// IncidentDiverges reports whether the incident comes before the differences in the metadata. Mere lag comes after them.
func (p *pageView) IncidentDiverges() bool { return p.Incident != nil && p.Incident.Diverges() }

// addAnomalies adds the proofs. If the finding has no story, the text of its proof takes the story's place.
func (p *pageView) addAnomalies(all []*anomaly) {
	p.Anomalies = all
	p.Causes = byCause(all)
	for _, a := range all {
		a.Pictured = !p.Pictureless
		if !slices.ContainsFunc(p.Kinds, func(b *anomaly) bool { return a.Kind == b.Kind }) {
			p.Kinds = append(p.Kinds, a)
		}
	}
	if p.Proof == nil {
		return
	}
	p.ProofID = all[0].ID
	// The picture of a dead end says more than that no order exists.
	if p.Incident == nil && (p.Proof.Kind != verdicts.KindNotLinearizable || p.Proof.DeadEnd == nil) {
		p.ProofText = all[0].Text + "."
	}
}

// addTimeline packs the operations and the servers' logs for the script.
func (p *pageView) addTimeline(in Input, picture *picture) error {
	data, err := picture.pack(p.Anomalies)
	if err != nil {
		return err
	}
	episodes := listedEpisodes(in)
	logs, note := newLogs(in, episodes, picture.timesOfInterest(p.Anomalies))
	outlines := [][]outlineRow{}
	for i, e := range episodes {
		outlines = append(outlines, picture.outlineEpisode(e, logs.Quotes[i]))
	}
	if len(outlines) > 0 {
		p.Outline = outlines[0]
	}
	p.Numbers = newNumbersView(in, picture)
	p.Messages = newMessagesView(p, picture)
	packed, err := new(columns).pack(map[string]any{"entries": logs.Entries, "leftOut": logs.LeftOut, "outlines": outlines})
	p.HasLogs = len(logs.Entries) > 0
	p.LogNote = note
	p.Drawn = len(picture.chosen)
	p.Total = len(in.History.Operations)
	// Base64 contains no markup, and the style and the scripts are this package's own.
	p.Data = template.HTML(data)
	p.Logs = template.HTML(packed)
	p.Style = pageStyle("")
	p.Script = template.JS(script)
	p.Policy = p.policy()
	return err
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
	// A run without faults says so, since the default for its place may be another.
	hasDefaultFault := i.Deployment != string(systems.Connected) && i.Deployment != string(systems.Simulator)
	if hasDefaultFault && i.Settings["faults"] == "none" && !slices.ContainsFunc(i.Command, choosesFaults) {
		words = append(words, "--faults", "none")
	}
	return strings.Join(words, " ")
}

// choosesFaults reports whether a word of a command is a flag that says which faults to inject.
func choosesFaults(word string) bool {
	flag, _, _ := strings.Cut(word, "=")
	return slices.Contains([]string{"--faults", "--schedule", "--trouble"}, flag)
}
