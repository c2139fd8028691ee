package histories

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWhatSeemsToMeanSomethingElseIsRefused(t *testing.T) {
	const write = `{"process":0,"type":"invoke","f":"write","value":1,"time":50}` + "\n" + `{"process":0,"type":"ok","f":"write","time":60`
	const read = "}\n" + `{"process":1,"type":"invoke","f":"read","time":70}` + "\n" + `{"process":1,"type":"ok","f":"read","time":80`
	for text, want := range map[string]string{
		write + `,"success":false}`:                                             `"success"`,
		write + `,"status":"timeout"}`:                                          `"status"`,
		write + `,"reply":{"ok":false}}`:                                        `"reply"`,
		write + read + `,"result":7}`:                                           "expected the result in the field value",
		write + `,"timeout":500,"rc":0}`:                                        "",
		write + read + `,"latency_ms":1}`:                                       "",
		write + read + `,"value":1,"ok":1}`:                                     "",
		write + strings.NewReplacer("70", "10", "80", "20").Replace(read) + "}": "the times contradict",
	} {
		_, err := ReadHistory(strings.NewReader(text), ReadOptions{})
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
		if _, err := ReadHistory(strings.NewReader(text), ReadOptions{Literal: true}); err != nil {
			t.Errorf("%s: taken literally: %v", text, err)
		}
	}
}

func TestUnixTimesAreConverted(t *testing.T) {
	const text = `{"process":0,"type":"invoke","f":"read","time":1766000000000}` + "\n" + `{"process":0,"type":"ok","f":"read","time":1766000000003}`
	for o, want := range map[ReadOptions]time.Duration{{}: 3 * time.Millisecond, {Literal: true}: 3} {
		h, err := ReadHistory(strings.NewReader(text), o)
		if err != nil || time.Duration(h.Operations[0].Return-h.Operations[0].Call) != want {
			t.Errorf("%+v: got %+v, %v", o, h, err)
		}
	}
}

func TestTheLastReadsWithTheMarkAreFinal(t *testing.T) {
	const plain = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 1}\n"
	marked := strings.ReplaceAll(plain, "}", " :final? true}")
	for text, want := range map[string]struct {
		after int // the position of the event before final-reads
		warns bool
	}{plain + marked + marked: {1, false}, marked + plain + marked: {3, true}, marked + plain: {-2, true}} {
		h, err := ReadHistory(strings.NewReader(text), ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		after := -2
		if len(h.Faults) > 0 {
			after = h.Faults[0].Index
		}
		warns := slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == CodeNotFinal })
		if after != want.after || warns != want.warns {
			t.Errorf("%s: got %d and %v", text, after, h.Notes)
		}
	}
}
