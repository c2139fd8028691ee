package verdicts

import (
	"encoding/json"
	"reflect"
	"testing"
)

// keptPromise returns a verdict whose promise held, with and without the system's own log.
func keptPromise(final Answer) *Verdict {
	kept := PathResult{Kept: Holds, Notes: []Note{{Code: CodeSkew, Text: "a skew"}}}
	withLog := &WithLog{Kept: Holds, Judgement: &HistoryResult{PathResult: kept}}
	result := HistoryResult{PathResult: kept, Paths: map[string]*PathResult{"get": new(kept)}, WithLog: withLog}
	return &Verdict{Final: &Final{Answer: final}, HistoryResult: result}
}

func TestOnlyAPassSaysThatItHolds(t *testing.T) {
	for _, final := range []Answer{Holds, Violated, Undecided} {
		text, err := json.Marshal(keptPromise(final))
		if err != nil {
			t.Fatal(err)
		}
		var script struct {
			Holds   Answer
			WithLog struct {
				Holds     Answer
				Judgement struct{ Holds Answer }
			} `json:"with_log"`
		}
		if err := json.Unmarshal(text, &script); err != nil {
			t.Fatal(err)
		}
		got := []Answer{script.Holds, script.WithLog.Holds, script.WithLog.Judgement.Holds}
		if want := []Answer{final, final, final}; !reflect.DeepEqual(got, want) {
			t.Errorf("the final answer is %s, and the fields holds are %v", final, got)
		}
	}
}

// A stored verdict may later be judged under another policy, which needs the true answer to the promise.
func TestAVerdictIsReadAsItWasWritten(t *testing.T) {
	for _, final := range []Answer{Holds, Violated, Undecided} {
		text, err := json.Marshal(keptPromise(final))
		if err != nil {
			t.Fatal(err)
		}
		got := &Verdict{}
		if err := json.Unmarshal(text, got); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, keptPromise(final)) {
			t.Errorf("with the final answer %s, %s is read as %+v", final, text, got)
		}
	}
}
