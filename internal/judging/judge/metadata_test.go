package judge

import (
	"io"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/html"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// These are parts of the field "metadata" in run.json.
const (
	twoCopies  = `"copies": [{"name": "ZooKeeper", "kind": "zookeeper"}, {"name": "b3", "kind": "broker"}], "fields": ["topic"], "partitions": 6`
	ghostTopic = `, "differences": [{"field": "topic", "topic": "x", "class": "divergent", "reason": "it lasted", "seconds": 35, "reference": "ZooKeeper",
		"differing": ["b3"], "values": [{"copy": "ZooKeeper", "value": "missing"}, {"copy": "b3", "value": "exists"}]}]`
	silentBroker = `, "gaps": ["b2 did not answer"]`
)

// runWithMetadata returns a run whose history is linearizable.
func runWithMetadata(metadata string) fstest.MapFS {
	files := runFiles(`{"time":1,"process":0,"type":"invoke","f":"write","value":1}
{"time":2,"process":0,"type":"ok","f":"write","value":1}
{"time":3,"process":0,"type":"invoke","f":"read"}
{"time":4,"process":0,"type":"ok","f":"read","value":1}
{"end":true,"events":4}
`, runs.Finished)
	info := files[runs.InfoFile]
	info.Data = []byte(`{"metadata": {` + twoCopies + metadata + `}, ` + string(info.Data[1:]))
	return files
}

func TestTheMetadataCountsUnlessADivergenceIsAllowed(t *testing.T) {
	allow, _ := AddAllowances(nil, "divergence")
	for _, test := range []struct {
		name, metadata string
		want           verdicts.Answer
	}{
		{"agreement", "", verdicts.Holds},
		{"a difference", ghostTopic, verdicts.Violated},
		{"a gap", silentBroker, verdicts.Undecided},
		{"a difference beside a gap", ghostTopic + silentBroker, verdicts.Violated},
	} {
		files := runWithMetadata(test.metadata)
		got := []verdicts.Answer{
			new(Judge(t.Context(), readRun(t, files), Options{})).Answer(),
			new(Stored(t.Context(), readRun(t, storeVerdict(t, files)), Options{})).Answer(),
			new(Stored(t.Context(), readRun(t, files), Options{FailOn: []verdicts.About{verdicts.AboutDivergence}})).Answer(),
		}
		if slices.ContainsFunc(got, func(a verdicts.Answer) bool { return a != test.want }) {
			t.Errorf("%s: got %v, want %s each time", test.name, got, test.want)
		}
		if allowed := Judge(t.Context(), readRun(t, files), Options{Allow: allow}); allowed.Answer() != verdicts.Holds {
			t.Errorf("%s: got %s although a divergence is allowed", test.name, allowed.Answer())
		}
	}
}

func TestEveryReportTellsOfTheMetadata(t *testing.T) {
	const finding = "b3 still lists topic x, which was deleted"
	for metadata, wanted := range map[string][]string{
		"":           {"ZooKeeper and 1 broker agree on the final metadata"},
		silentBroker: {"2 did not answer"},
		ghostTopic:   {finding, "missing", "divergent"},
	} {
		r := Judge(t.Context(), readRun(t, runWithMetadata(metadata)), Options{})
		judged := []reports.Judged{{Name: "run", Verdict: r.Verdict, Ruling: r.Ruling}}
		for format, write := range map[string]func(io.Writer) error{
			"text":       func(w io.Writer) error { return judged[0].Text(w, reports.TextOptions{}) },
			"brief text": func(w io.Writer) error { return judged[0].Text(w, reports.TextOptions{Brief: true}) },
			"Markdown":   func(w io.Writer) error { return reports.Markdown(w, judged) },
			"JUnit":      func(w io.Writer) error { return reports.JUnit(w, judged) },
			"SARIF":      func(w io.Writer) error { return reports.SARIF(w, judged, "1") },
			"HTML": func(w io.Writer) error {
				return html.Write(w, html.Input{History: r.Subject.History, Verdict: r.Verdict, Ruling: r.Ruling})
			},
		} {
			var out strings.Builder
			if err := write(&out); err != nil {
				t.Fatal(err)
			}
			text := strings.Join(strings.Fields(out.String()), " ")
			if metadata == ghostTopic && format != "JUnit" && format != "SARIF" && !strings.Contains(text, "FAIL") {
				t.Errorf("the %s shows no failure: %.1500s", format, text)
			}
			for _, want := range wanted {
				if !strings.Contains(text, want) {
					t.Errorf("the %s lacks %q in %.1500s", format, want, text)
				}
			}
		}
	}
}

func TestAResultAboutTheMetadataBlamesNoReads(t *testing.T) {
	s := readRun(t, runWithMetadata(ghostTopic))
	s.AddDoubt(verdicts.Note{Code: verdicts.CodeScheduleUnplayed, Text: "a line was left out"})
	r := Judge(t.Context(), s, Options{})
	judged := reports.Judged{Verdict: r.Verdict, Ruling: r.Ruling}
	o := judged.Opening()
	if r.Answer() != verdicts.Violated || o.Finding != "without faults, "+r.Verdict.Metadata.Finding() || o.Incident != nil || len(o.OtherFindings) > 0 {
		t.Errorf("got %s, and %#v", r.Answer(), o)
	}
}
