package histories

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func onlySpan(t *testing.T, text string, format Format) FaultSpan {
	t.Helper()
	h, err := ReadHistory(strings.NewReader(text), ReadOptions{Format: format})
	if err != nil {
		t.Fatal(text, err)
	}
	spans := FaultSpans(h.Faults)
	if len(spans) != 1 {
		t.Fatalf("%s: %+v", text, spans)
	}
	return spans[0]
}

func TestTraitsSurviveEveryFormat(t *testing.T) {
	if len(AllTraits.Names()) != len(traitNames) || TraitNamed(traitNames[len(traitNames)-1])&AllTraits == 0 {
		t.Fatalf("AllTraits is %v, and the names are %v", AllTraits, traitNames)
	}
	sets := []Traits{0, AllTraits}
	for _, name := range traitNames {
		sets = append(sets, TraitNamed(name))
	}
	for _, traits := range sets {
		var events []Event
		Fault{Name: "kill-and-pause", Targets: []string{"n1"}, Traits: traits, Declared: true}.Instant(func(e Event) {
			e.Index = len(events)
			events = append(events, e)
		})
		for _, format := range []Format{EDN, JSON, JSONL} { // each converts what the last one wrote
			var b bytes.Buffer
			w, _ := NewWriter(&b, format)
			for i := range events {
				_ = w.Write(&events[i])
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			if s := onlySpan(t, b.String(), format); s.Traits != traits || !s.Declared {
				t.Errorf("%v became %+v in\n%s", traits, s, &b)
			}
			h, _ := ReadHistory(&b, ReadOptions{Format: format})
			events = h.Faults
		}
		text, _ := json.Marshal(traits)
		if again := AllTraits; json.Unmarshal(text, &again) != nil || again != traits {
			t.Errorf("%v became %s and then %v", traits, text, again)
		}
	}
}

func TestTraitsAreGuessedFromWholeWords(t *testing.T) {
	for want, names := range map[string]string{
		"":                                   "skill-test unpause-x shortcut cut-one-way power-cut slow-link fail-disk irreplaceable fault kill-session killConnections",
		"restarts, kills":                    "kill kill-leader broker-kill kill_node killNode SIGKILL node-killer kill9",
		"restarts, kills, cuts-power":        "power-loss-all folder-power-loss-node",
		"restarts, kills, cuts-power, tears": "torn-power-loss-leader",
		"restarts, kills, wipes":             "wipe-disk-node",
		"restarts, kills, wipes, removes":    "replace-leader",
		"restarts":                           "rolling-upgrade",
		"removes":                            "remove-node",
		"pauses":                             "pause failover-pause gcPause",
		"cuts":                               "isolate-node halves broker-cut",
	} {
		for name := range strings.FieldsSeq(names) {
			if s := FaultSpans([]Event{{F: "start-" + name}})[0]; s.Traits.String() != want || s.Declared {
				t.Errorf("%s: %+v, expected %q", name, s, want)
			}
		}
	}
}

func TestWhatAForeignEventSaysOfItsFault(t *testing.T) {
	for fields, want := range map[string]string{
		`:f :kill, :traits []`:                                                   "[] declared ",
		`:f :kill, :traits :pauses`:                                              "[] declared pauses",
		`:f :kill, :traits #{:cuts :glows}`:                                      "[] declared cuts",
		`:f :kill, :traits {:a 1}`:                                               "[] guessed restarts, kills",
		`:f :start-x, :value [:n1 :n2]`:                                          "[n1 n2] guessed ",
		`:f :start-x, :value [1 "2"]`:                                            "[1 2] guessed ",
		`:f :start-x, :value [:killed "n1"]`:                                     "[] guessed ",
		`:f :start-x, :value {:count 2}`:                                         "[] guessed ",
		`:f :start-partition, :value [:isolated {1 #{2 3}, 2 #{1}, 3 #{1}}]`:     "[1] guessed cuts",
		`:f :start-partition, :value ["isolated" {"1" [2 3], "2" [1], "3" [1]}]`: "[1] guessed cuts",
		`:f :start, :value "Cut off {:a #{:c :d :e}, :b #{:c :d :e}, :c #{:a :b}, :d #{:a :b}, :e #{:a :b}}"`: "[a b] guessed cuts",
		`:f :start-ring, :value [:isolated {1 #{3}, 2 #{1}, 3 #{2}}]`:                                         "[] guessed ",
		`:f :start-bridge, :value [:isolated {1 #{4 5}, 2 #{4 5}, 4 #{1 2}, 5 #{1 2}}]`:                       "[] guessed ",
		`:f :start-x, :value [:isolated {1 #{[2] 3}}]`:                                                        "[] guessed ",
		`:f :start, :value "Cut off {"`:                                                                       "[] guessed ",
	} {
		s := onlySpan(t, "{:process :nemesis, :type :info, "+fields+"}\n", EDN)
		if got := fmt.Sprint(s.Targets, " ", map[bool]string{true: "declared", false: "guessed"}[s.Declared], " ", s.Traits); got != want {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}

func TestAGrudgeMayComeWithTheSecondEvent(t *testing.T) {
	const event = "{:process :nemesis, :type :info, :f :start-partition, :value %s}\n"
	s := onlySpan(t, fmt.Sprintf(event+event, ":one", "[:isolated {1 #{2 3}, 2 #{1}, 3 #{1}}]"), EDN)
	if s.Traits != Cuts || fmt.Sprint(s.Targets) != "[1]" {
		t.Errorf("%+v", s)
	}
}
