package logprefix

import (
	"strings"
	"testing"
)

func describe(line string, isStamped bool) string {
	prefix := Cut(line, isStamped)
	clock := new(Calendar).NewClock()
	var parts []string
	for _, part := range prefix.Parts {
		if part.IsTime() {
			part.Text = clock.Complete(part.Time)
		}
		parts = append(parts, string(part.Kind)+"="+part.Text)
	}
	return strings.Join(append(parts, "> "+line[prefix.End:]), " ")
}

func TestThePartsOfAPrefix(t *testing.T) {
	for line, want := range map[string]string{
		"Sun 2026-10-25 02:30:00 CEST h1 app.service[12]: up":   "collector_time=2026-10-25T02:30:00+02:00 host=h1 unit=app.service > up",
		"[  812.000123] app[12]: up":                            "collector_time=812.000123 unit=app > up",
		"2026-03-02T10:00:00.1Z stderr F 10:00:00.050 WARN up":  "collector_time=2026-03-02T10:00:00.1Z time=2022-01-01T10:00:00.050 level=WARN > up",
		"[pod/a-0/main] E0302 10:00:00.012000    1 a.go:41] up": "pod=a-0 time=2022-03-02T10:00:00.012000 level=ERROR > up",
		"db-1  | 2026/03/02 10:00:00 a.go:41: up":               "container=db-1 time=2026-03-02 10:00:00 > up",
		"2026-03-02 10:00:00,012 - billing - INFO - up":         "time=2026-03-02 10:00:00,012 source=billing level=INFO > up",
		"INFO:root:up": "level=INFO source=root > up",

		"2026-03-02T10:00:00Z lock acquired: a": "time=2026-03-02T10:00:00Z > lock acquired: a",
		"10:00:00 GET ERROR k":                  "time=2022-01-01T10:00:00 > GET ERROR k",
		"INFO get [k] 1.250":                    "level=INFO > get [k] 1.250",
		"2026-03-02 10:00:00,1,put,k":           "> 2026-03-02 10:00:00,1,put,k",
		`[{"op": "get"}]`:                       `> [{"op": "get"}]`,
	} {
		if got := describe(line, false); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", line, got, want)
		}
	}
	if got, want := describe("Mar  2 10:00:00 h1 app: up", true), "collector_time=2022-03-02T10:00:00 host=h1 unit=app > up"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEveryBeginningOfALineCanBeCut(t *testing.T) {
	const line = "[pod/a/b] a | Mon 2026-03-02 10:00:00 UTC h app[1]: I0302 10:00:00.1 1 a.go:1] [ 1.000000] 2026-03-02T10:00:00Z x: []: | INFO:a:{"
	for from := range line {
		for to := from; to <= len(line); to++ {
			describe(line[from:to], to%2 == 0)
		}
	}
}
