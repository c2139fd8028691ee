package reports

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// SARIF writes SARIF 2.1.0 (OASIS), which code scanning reads: each anomaly is a
// result at the line of the history with the last operation of its proof. What
// violates a request is an error, any other divergence a warning, the rest a note, what the policy
// allows is set aside with its reason, and what is undecided is an open result.
// version is stalemate's.
func SARIF(w io.Writer, all []Judged, version string) error {
	s := newSARIF(sarifRules(), version)
	for i := range all {
		s.add(&all[i])
	}
	return s.write(w)
}

func newSARIF(rules []sarifRule, version string) *sarifMaker {
	return &sarifMaker{run: sarifRun{
		Tool: sarifTool{sarifDriver{
			Name: "stalemate", Version: version, URI: projectURI, Rules: rules,
		}},
		Invocations: []sarifInvocation{{Successful: true}},
		Results:     []sarifResult{},
	}, seen: map[string]int{}}
}

func (s *sarifMaker) write(w io.Writer) error {
	text, err := json.MarshalIndent(sarifLog{
		Schema: "https://json.schemastore.org/sarif-2.1.0.json", Version: "2.1.0", Runs: []sarifRun{s.run},
	}, "", "  ")
	if err == nil {
		_, err = w.Write(append(inert.JSON(text), '\n'))
	}
	return err
}

const projectURI = "https://github.com/stalemate-io/stalemate"

// The rules that are not kinds of anomalies.
const (
	ruleRequest   = "broken-request"
	ruleUndecided = "undecided"
	ruleEpisode   = "episode"
	ruleMetadata  = "metadata"
)

// The objects of the format that we write (SARIF 2.1.0, section 3).
type (
	sarifLog struct {
		Schema  string     `json:"$schema"`
		Version string     `json:"version"`
		Runs    []sarifRun `json:"runs"`
	}
	sarifRun struct {
		Tool        sarifTool         `json:"tool"`
		Invocations []sarifInvocation `json:"invocations"`
		Results     []sarifResult     `json:"results"`
		// Suppressed results are not among the others, since GitHub would make alerts of them.
		Properties struct {
			Allowed      []sarifResult       `json:"allowed,omitempty"`
			Requirements []sarifRequirements `json:"requirements,omitempty"`
		} `json:"properties,omitzero"`
	}
	sarifRequirements struct {
		History string                 `json:"history"`
		All     []verdicts.Requirement `json:"all"`
	}
	sarifTool struct {
		Driver sarifDriver `json:"driver"`
	}
	sarifDriver struct {
		Name    string      `json:"name"`
		Version string      `json:"version,omitempty"`
		URI     string      `json:"informationUri"`
		Rules   []sarifRule `json:"rules"`
	}
	sarifRule struct {
		ID    string    `json:"id"`
		Short sarifText `json:"shortDescription"`
		Full  sarifText `json:"fullDescription"`
		Help  sarifText `json:"help"`
		URI   string    `json:"helpUri"`
	}
	sarifText struct {
		Text string `json:"text"`
	}
	sarifInvocation struct {
		Successful    bool                `json:"executionSuccessful"`
		Notifications []sarifNotification `json:"toolExecutionNotifications,omitempty"`
	}
	sarifNotification struct {
		Level   string    `json:"level"`
		Message sarifText `json:"message"`
	}
	sarifResult struct {
		Rule         string             `json:"ruleId"`
		RuleIndex    int                `json:"ruleIndex"`
		Kind         string             `json:"kind,omitempty"`
		Level        string             `json:"level"`
		Message      sarifText          `json:"message"`
		Locations    []sarifLocation    `json:"locations,omitempty"`
		Related      []sarifLocation    `json:"relatedLocations,omitempty"`
		Fingerprints map[string]string  `json:"partialFingerprints"`
		Suppressions []sarifSuppression `json:"suppressions,omitempty"`
	}
	sarifLocation struct {
		ID       int            `json:"id,omitempty"`
		Physical sarifPhysical  `json:"physicalLocation"`
		Logical  []sarifLogical `json:"logicalLocations,omitempty"`
		Message  *sarifText     `json:"message,omitempty"`
	}
	sarifPhysical struct {
		Artifact sarifArtifact `json:"artifactLocation"`
		Region   *sarifRegion  `json:"region,omitempty"`
	}
	sarifArtifact struct {
		URI string `json:"uri"`
	}
	sarifRegion struct {
		StartLine int `json:"startLine"`
	}
	sarifLogical struct {
		Name string `json:"fullyQualifiedName"`
		Kind string `json:"kind"`
	}
	sarifSuppression struct {
		Kind          string `json:"kind"`
		Justification string `json:"justification"`
	}
)

// newSARIFRule returns a rule with all the texts that GitHub requires. page is one of the docs.
func newSARIFRule(id, about, help, page string) sarifRule {
	return sarifRule{id, sarifText{about}, sarifText{about}, sarifText{help}, projectURI + "/blob/main/docs/" + page}
}

func sarifRules() []sarifRule {
	const page = "reference/verdict.md#anomalies"
	var out []sarifRule
	for _, kind := range verdicts.Kinds() {
		out = append(out, newSARIFRule(string(kind), kind.Text(),
			"The related locations are the operations that prove it. stalemate check --verbose explains them, and stalemate.yaml can allow known anomalies.", page))
	}
	return append(out,
		newSARIFRule(ruleRequest, "A requirement was not met.", "The message names the requirement, where it is set, and what was found instead.", page),
		newSARIFRule(ruleUndecided, "The history does not show whether a requirement was met.", "The message says what is missing. This is no pass.", page),
		newSARIFRule(ruleEpisode, "A node served stale or contradictory reads for some time.", "The message says which node and when. The run's report.html draws it.", page))
}

type sarifMaker struct {
	run  sarifRun
	seen map[string]int // fingerprints
}

func (s *sarifMaker) add(j *Judged) {
	if j.Err != nil {
		s.run.Invocations[0].Successful = false
		s.notify("error", j.Name+": "+j.Err.Error())
		return
	}
	v := j.Verdict
	o := j.Opening()
	s.notify("note", joinSentences(o.FirstLine(), o.NextStep, o.Advice, "Checked "+j.nameWithTrouble()+".", o.Scope))
	for _, other := range o.OtherFindings {
		s.notify("note", j.Name+": also, "+sentenceEnd(other))
	}
	s.incident(j)
	s.addMetadataComparison(j)
	if text := crashText(v); text != "" {
		s.notify("error", Crashed+": "+j.Name+": "+text)
	}
	if v.Unfinished != nil {
		s.notify("warning", j.Name+": "+asSentence(v.Unfinished.String()))
	}
	s.notifyAbout(j, "warning", j.conditionText())
	s.notifyAbout(j, "warning", asSentence(outageClause(v)))
	s.notifyAbout(j, "note", Untested(v))
	s.run.Properties.Requirements = append(s.run.Properties.Requirements, sarifRequirements{j.Name, j.Ruling.Requirements()})
	added := map[string]bool{} // by path and proof
	for _, f := range j.Ruling.Findings {
		if f.Level == "" && !f.About.IsStaleness() {
			continue
		}
		for i := range f.Reads.Anomalies {
			a := &f.Reads.Anomalies[i]
			if id := f.Path + " " + finding.ProofID(a); !added[id] {
				added[id] = true
				s.anomaly(j, f.Path, a)
			}
		}
	}
	if w := j.Verdict.WithLog; w != nil {
		for i := range w.Anomalies {
			s.anomaly(j, "", &w.Anomalies[i])
		}
	}
	for _, n := range v.Notes {
		if IsInOpening(n) {
			s.notify("warning", j.Name+": "+asSentence(n.Text))
		}
	}
	s.notifyAbout(j, "warning", assumedText(j.Final()))
	for i := range j.Ruling.Findings {
		s.finding(j, &j.Ruling.Findings[i])
	}
}

// incident adds the incident as a note: the anomalies decide what is an error.
func (s *sarifMaker) incident(j *Judged) {
	incident := j.Incident()
	if incident == nil {
		return
	}
	text := incident.Text
	if confirmed := Confirmed(j.Verdict); confirmed != "" {
		text += " Linearizability: " + confirmed + "."
	}
	r := sarifResult{Level: "note", Message: sarifText{inert.SARIF(text)}}
	if at := j.location(incident.FirstEvent); at != nil {
		r.Locations = []sarifLocation{*at}
		r.Related = j.witnessLocations(incident.Proof)
	}
	s.result(ruleEpisode, r, j.System, incident.Path, ruleEpisode)
}

// witnessLocations returns where the operations of a proof are. The proof may be nil.
func (j *Judged) witnessLocations(proof *verdicts.Anomaly) (all []sarifLocation) {
	if proof == nil {
		return nil
	}
	proof = naming.Anomaly(j.Verdict, proof)
	for i, w := range proof.Witness {
		op := j.location(w.Index)
		op.ID = i + 1
		op.Message = &sarifText{inert.SARIF(w.Text)}
		all = append(all, *op)
	}
	return all
}

// notify adds a notification about the judging itself.
func (s *sarifMaker) notify(level, text string) {
	i := &s.run.Invocations[0]
	i.Notifications = append(i.Notifications, sarifNotification{level, sarifText{inert.SARIF(text)}})
}

func (s *sarifMaker) anomaly(j *Judged, path string, a *verdicts.Anomaly) {
	shown := naming.Anomaly(j.Verdict, a)
	text := shown.Text + "."
	if path != "" {
		text = path + ": " + text
	}
	if a.Cause != "" {
		text += " Cause: " + shown.Cause + "."
	}
	r := sarifResult{Level: "note", Message: sarifText{inert.SARIF(text)}}
	if j.Ruling.Breaks(path, a.Kind) {
		r.Level = "error"
	} else if excuse := j.Ruling.Excuses(path, a.Kind); excuse != "" {
		r.Suppressions = []sarifSuppression{{"external", inert.SARIF(excuse)}}
	} else if a.Kind.Divergent() {
		r.Level = "warning"
	}
	var logical []sarifLogical
	for _, l := range []sarifLogical{{path, "read path"}, {a.Key, "key"}, {a.Node, "node"}} {
		if l.Name != "" {
			logical = append(logical, sarifLogical{clean(l.Name), l.Kind})
		}
	}
	last := -1
	if n := len(a.Witness); n > 0 {
		last = a.Witness[n-1].Index
	}
	if at := j.location(last); at != nil {
		at.Logical = logical
		r.Locations = []sarifLocation{*at}
		r.Related = j.witnessLocations(a)
	}
	s.result(string(a.Kind), r, j.System, path, string(a.Kind), a.Key, a.Node)
}

// finding adds what no anomaly shows: that a request is undecided, or violated with
// only numbers to prove it.
func (s *sarifMaker) finding(j *Judged, f *policy.Finding) {
	r := sarifResult{Message: sarifText{inert.SARIF(fmt.Sprintf("%s, required by %s, is %s: %s.", f.Name(), from(f.From), answerWord(f.Answer), f.Why))}}
	if at := j.location(-1); at != nil {
		r.Locations = []sarifLocation{*at}
	}
	switch {
	case f.Counts() == verdicts.Undecided:
		r.Kind, r.Level = "open", "none"
		s.result(ruleUndecided, r, j.System, f.Path, f.Asked)
	case f.Answer == verdicts.Violated && !hasAnomalyOfItsKinds(f) && !f.IsBrokenByMetadata():
		r.Level = "error"
		if f.Excused != "" {
			r.Level, r.Suppressions = "note", []sarifSuppression{{"external", inert.SARIF(f.Excused)}}
		}
		s.result(ruleRequest, r, j.System, f.Path, f.Asked)
	}
}

func hasAnomalyOfItsKinds(f *policy.Finding) bool {
	all := f.Reads.Anomalies
	if f.Verdict != nil && f.Verdict.WithLog != nil && f.Level == "" {
		all = slices.Concat(f.Verdict.WithLog.Anomalies, all)
	}
	return slices.ContainsFunc(all, func(a verdicts.Anomaly) bool { return slices.Contains(f.Kinds, a.Kind) })
}

// result adds a result for a rule. Its fingerprint consists of what stays the same
// when the same fault is found in another run.
func (s *sarifMaker) result(rule string, r sarifResult, identity ...string) {
	r.Rule = rule
	r.RuleIndex = slices.IndexFunc(s.run.Tool.Driver.Rules, func(x sarifRule) bool { return x.ID == rule })
	r.Fingerprints = map[string]string{"stalemate/v1": s.fingerprint(identity...)}
	if len(r.Locations) > 0 {
		// GitHub knows an alert by its rule, its file and this hash. Which key and node show a fault
		// differs from run to run, so the hash has only the system and the path.
		at := &r.Locations[0].Physical.Artifact
		at.URI = runFolder.ReplaceAllString(at.URI, "${1}latest/")
		r.Fingerprints["primaryLocationLineHash"] = s.fingerprint(append([]string{at.URI, rule}, identity[:min(2, len(identity))]...)...)[:16] + ":1"
	}
	if r.Suppressions != nil {
		s.run.Properties.Allowed = append(s.run.Properties.Allowed, r)
		return
	}
	s.run.Results = append(s.run.Results, r)
}

// runFolder matches the folder of a run in a URI, ours or Jepsen's. It is named after a time.
var runFolder = regexp.MustCompile(`(^|/)\d{8}T\d{6}\.\d{3}[^/]*/`)

// fingerprint returns a hash of an identity and of how often it has occurred.
func (s *sarifMaker) fingerprint(identity ...string) string {
	id := strings.Join(identity, "\x00")
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%d", id, s.seen[id]))
	s.seen[id]++
	return hex.EncodeToString(sum[:])
}

// location returns the location of an event in a history, or of the whole history if
// event is negative.
func (j *Judged) location(event int) *sarifLocation {
	if j.Source == "" {
		return nil
	}
	at := &sarifLocation{Physical: sarifPhysical{Artifact: sarifArtifact{fileURI(j.Source)}}}
	if j.Lines && event >= 0 {
		at.Physical.Region = &sarifRegion{event + 1}
	}
	return at
}

// fileURI converts a path to a URI. A relative path stays relative, since pipelines
// resolve it from the root of the project; an absolute one gets its scheme.
func fileURI(path string) string {
	path = filepath.ToSlash(filepath.Clean(path))
	u := url.URL{Path: path}
	if strings.HasPrefix(path, "/") {
		u.Scheme = "file"
	}
	return u.String()
}

// notifyAbout adds a notification that begins with the name of a history, unless the text is empty.
func (s *sarifMaker) notifyAbout(j *Judged, level, text string) {
	if text != "" {
		s.notify(level, j.Name+": "+text)
	}
}
