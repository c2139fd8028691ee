package histories

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestSpansOfJepsensFaults(t *testing.T) {
	for _, test := range []struct{ events, want string }{
		{`start; start; stop; stop`, "fault[] 0-3"},
		{`start; stop; start; stop; stop`, "fault[] 0-1, fault[] 2-3"},
		{`start; start`, "fault[] 0-"},
		{`kill ["n1"]; kill ["n1"]; start :all; start :all`, "kill[n1] 0-3"},
		{`kill :one; kill {"n2" :killed}; start :all; start {"n1" :up "n2" :up}; start :all; start :all`, "kill[n2] 0-3"},
		{`pause :all; pause {"n1" ""}; kill :one; kill {"n2" ""}; resume; resume; start; start`, "pause[n1] 0-5, kill[n2] 2-7"},
		{`start-a ["n1"]; start-b ["n1"]; stop-b :all; stop-a :all`, "a[n1] 0-3, b[n1] 1-2"},
		{`start-a ["n1"]; start-a ["n2"]; stop-a ["n1"]; stop-a ["n2"]`, "a[n1] 0-2, a[n2] 1-3"},
		{`kill ["n1" "n2"]; start ["n1"]; start ["n2"]`, "kill[n1 n2] 0-2"},
		{`start-partition :one; start-partition ["isolated" {"n1" ["n2"]}]; stop-partition; stop-partition :healed; start :all`, "partition[] 0-3"},
		{`bump-clock {"n1" 5}; bump-clock {"n1" 5}; reset-clock ["n1"]; reset-clock ["n1"]`, "clock[n1] 0-3"},
		{`stop; final-reads; starting`, ""},
	} {
		var events []Event
		for i, text := range strings.Split(test.events, "; ") {
			f, value, found := strings.Cut(text, " ")
			v, err := ParseEDN(value)
			if found && err != nil {
				t.Fatal(err)
			}
			events = append(events, Event{Index: i, F: f, Value: v})
		}
		var spans []string
		for _, s := range FaultSpans(events) {
			spans = append(spans, strings.TrimSuffix(fmt.Sprintf("%s%v %d-%d", s.Name, s.Targets, s.Start, s.Stop), fmt.Sprint(Open)))
		}
		if got := strings.Join(spans, ", "); got != test.want {
			t.Errorf("%s: got %q, want %q", test.events, got, test.want)
		}
	}
}

func TestOverlappingFaultsAreReadAsWritten(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var events []Event
		note := func(e Event) {
			e.Index, e.Time = len(events), int64(len(events))
			events = append(events, e)
		}
		var want []FaultSpan
		for step := range 30 {
			if i := rng.IntN(2*len(want) + 1); i < len(want) && want[i].Stop == Open {
				_ = want[i].End(note, nil)
				want[i].To, want[i].Stop, want[i].Healing = int64(len(events)-1), int32(len(events)-1), 1
				continue
			}
			f := Fault{Name: []string{"kill", "cut"}[rng.IntN(2)], Targets: []string{"n1", "n2"}[rng.IntN(2):], What: fmt.Sprint(step), Deposes: step%2 == 0,
				Traits: Traits(rng.Uint32()&rng.Uint32()) & AllTraits, Declared: true}
			s := FaultSpan{Fault: f, From: int64(len(events)), To: OpenTime, Start: int32(len(events)), Stop: Open, Beginning: 1}
			if err := f.Begin(note, func() error { return []error{nil, nil, errors.New("refused")}[rng.IntN(3)] }); err != nil {
				s.NoEffect = err.Error()
				s.Failed = true
			}
			want = append(want, s)
		}
		if got := FaultSpans(events); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d:\ngot  %v\nwant %v", seed, got, want)
		}
	}
}

func TestTheTargetsOfAFaultMayBeNumbers(t *testing.T) {
	for _, text := range []string{
		`{"process":"nemesis","type":"info","f":"start-cut","value":[7]}`,
		`{"process":"nemesis","type":"info","f":"start-cut","node":7}`,
		`{"process":"nemesis","type":"info","f":"kill","value":{"7":"killed"}}`,
		`{:process :nemesis, :type :info, :f :start-cut, :value [7N]}`,
		`{:process :nemesis, :type :info, :f :start-cut, :value #{7}}`,
		`{:process :nemesis, :type :info, :f :kill, :value {7 :killed}}`,
	} {
		h, err := ReadHistory(strings.NewReader(text+"\n"), ReadOptions{})
		if err != nil {
			t.Fatal(text, err)
		}
		if spans := FaultSpans(h.Faults); len(spans) != 1 || strings.Join(spans[0].Targets, " ") != "7" {
			t.Errorf("%s: %+v", text, spans)
		}
	}
}
