package experiment

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A run.json records every setting, and a later check reads them all again.
func TestRecordedDefaultsCanBeReadAgain(t *testing.T) {
	for _, s := range Systems() {
		d, recorded := s.Describe(), map[string]string{}
		x := New(s)
		for _, setting := range x.Settings() {
			if setting.Name != "on" && setting.Name != "seed" { // these have their own fields
				recorded[setting.Name] = setting.String()
			}
		}
		for _, place := range d.Places {
			again, err := Repeat(runs.Info{System: d.Name, Deployment: string(place), Settings: recorded})
			if err != nil {
				t.Errorf("%s in %s: %v", d.Name, place, err)
				continue
			}
			for _, setting := range again.Settings() {
				if was, ok := recorded[setting.Name]; ok && setting.String() != was {
					t.Errorf("%s: --%s is %q, recorded was %q", d.Name, setting.Name, setting.String(), was)
				}
			}
		}
	}
	if _, err := Repeat(runs.Info{System: "zookeeper", Deployment: string(systems.Processes), Settings: map[string]string{"size": "many"}}); err == nil {
		t.Error("a number that is none was accepted")
	}
}
