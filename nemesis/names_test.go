package nemesis

import (
	"slices"
	"strings"
	"testing"
)

func TestPartitionIsAnotherNameOfIsolate(t *testing.T) {
	lists := map[string]string{"partition": "isolate", "kill, partition-key-leader partition-0": "kill, isolate-key-leader partition-0"}
	for _, f := range Catalog(Settings{}) {
		if f.Action() == "isolate" {
			lists["partition-"+string(f.Target())] = f.Name()
			script, err := ParseScript([]byte("at 1s for 1s partition-"+f.Target()), "script", Settings{})
			if err != nil || script[0].fault.name != f.Name() {
				t.Errorf("a script with partition-%s: %v, %v", f.Target(), script, err)
			}
		}
	}
	for other, usual := range lists {
		got, err := Parse(other, Settings{})
		want, _ := Parse(usual, Settings{})
		if err != nil || !slices.Equal(faultNames(got), faultNames(want)) {
			t.Errorf("%s means %v, %v; want %v", other, faultNames(got), err, faultNames(want))
		}
		if got := Canonical(other, Settings{}); got != usual {
			t.Errorf("%s is recorded as %s, want %s", other, got, usual)
		}
	}
}

func TestOtherNamesHideNoOwnFault(t *testing.T) {
	s := Settings{Own: []Fault{New("partition-leader", nil, nil)}}
	for _, word := range []string{"partition-leader", "partition"} {
		faults, err := Parse(word, s)
		if err != nil || len(faults) != 1 || faults[0].Family() != Own || Canonical(word, s) != word {
			t.Errorf("%s means %v, %v, and is recorded as %s", word, faultNames(faults), err, Canonical(word, s))
		}
	}
	script, err := ParseScript([]byte("at 1s for 1s partition-leader"), "script", s)
	if err != nil || script[0].fault.Family() != Own {
		t.Errorf("the script is %v, %v", script, err)
	}
}

func TestAScriptIsToldTheWholeName(t *testing.T) {
	_, err := ParseScript([]byte("at 1s for 1s kill"), "script", Settings{})
	if err == nil || !strings.HasSuffix(err.Error(), "did you mean kill-leader?") {
		t.Errorf("got %v", err)
	}
}
