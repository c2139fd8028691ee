package html

import (
	"encoding/base64"
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// deposedBroker has a cluster that c1 leads, and two keys. b2 leads t-4 until b3 takes over at 14 s, and
// answers until 15 s.
func deposedBroker(t *testing.T) Input {
	r := record(t)
	leads := func(at float64, node string, key histories.Value) {
		e := histories.Leads(node, histories.Version{}, histories.UnknownTime)
		e.Key = key
		e.Time = int64(at * 1e6)
		r.event(e)
	}
	write := func(at float64, node, key, value string, version int64) {
		e := wrote(0, key, value, version)
		e.Node = node
		r.op(at, at+1, e)
	}
	leads(0, "c1", histories.Nil)
	leads(0, "b1", histories.String("t-0"))
	leads(0, "b2", histories.String("t-4"))
	write(10, "b1", "t-0", "zero", 1)
	write(20, "b2", "t-4", "old", 1)
	r.fault(10_000, "start-isolate", "b2")
	leads(14_000, "b3", histories.String("t-4"))
	write(14_010, "b3", "t-4", "new", 2)
	r.fault(15_010, "stop-isolate", "b2")
	for at := 99.0; at < 60_000; at += 100 {
		r.op(at, at+1, read(1, "b1", "t-0", "zero", 1))
		if at < 15_000 {
			r.op(at, at+1, read(2, "b2", "t-4", "old", 1))
		}
		if at > 14_011 {
			r.op(at, at+1, read(3, "b3", "t-4", "new", 2))
		}
	}
	log := serverlog.Line{At: 15_010 * time.Millisecond, Node: "b2", Mark: serverlog.Probe, Text: "srvr from port 1"}.Append(nil)
	log = serverlog.Line{At: 15_015 * time.Millisecond, Node: "b2", Mark: serverlog.Probe, Text: "srvr from port 2"}.Append(log)
	log = serverlog.Line{At: 15_020 * time.Millisecond, Node: "b2", Mark: verdicts.QuoteStepDown, Key: "t-4", Text: "now a follower"}.Append(log)
	in := testInput(t, "deposed", r.history())
	in.Files = fstest.MapFS{runs.ServersFile: {Data: log}}
	return in
}

// textsOfSVG returns what a picture says, and fails unless it is well-formed XML without scripts.
func textsOfSVG(t *testing.T, in Input) (file, texts string) {
	t.Helper()
	var b strings.Builder
	if err := WriteSVG(&b, in); err != nil {
		t.Fatal(err)
	}
	for d := xml.NewDecoder(strings.NewReader(b.String())); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return b.String(), texts
		}
		if err != nil {
			t.Fatal(err)
		}
		if e, ok := token.(xml.StartElement); ok && !strings.Contains("svg title g rect text path circle", e.Name.Local) {
			t.Errorf("the picture has an element %s", e.Name.Local)
		}
		if text, ok := token.(xml.CharData); ok {
			texts += "|" + strings.TrimSpace(string(text))
		}
	}
}

func TestThePictureAloneShowsWhoWasDeposedOfWhatAndWhen(t *testing.T) {
	in := deposedBroker(t)
	file, texts := textsOfSVG(t, in)
	for _, want := range []string{
		"|The deposed leader b2 served stale reads of t-4|", "|leader of t-4|", "|b2 was cut off at 10.0 s|", "|b3 took over t-4 at 14.0 s|",
		"|deposed, but still answers|", "|10 stale reads, 14.1 s to 15.0 s|", "|old|", "|new|",
	} {
		if !strings.Contains(texts, want) {
			t.Errorf("no %s in %s", want, texts)
		}
	}
	if marks := strings.Count(file, `class="stale"`); marks != 10+1 || strings.Contains(texts, "c1") || strings.Contains(texts, "t-0") { // one is the legend's
		t.Errorf("%d marks of stale reads: %s", marks, texts)
	}
	page := render(t, in, MaxDrawn)
	if !strings.Contains(page, file) || !strings.Contains(strings.ReplaceAll(page, "&#43;", "+"), base64.StdEncoding.EncodeToString([]byte(file))) {
		t.Error("the page shows or saves another picture")
	}
}

func TestAPictureKeepsNamesAsText(t *testing.T) {
	if _, texts := textsOfSVG(t, testInput(t, "hostile", hostileHistory(t))); !strings.Contains(texts, hostile[1]) {
		t.Error(texts)
	}
}
