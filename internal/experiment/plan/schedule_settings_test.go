package plan

import (
	"slices"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/stalemate-io/stalemate/internal/text/textlines"
)

func TestASettingIsReadHoweverItWasSaved(t *testing.T) {
	text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte("#set late-by = 7s\r\n# set up so that n=3\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	lines := textlines.Split(text)
	if got := SettingsInSchedule(lines); !slices.Equal(got, []ScheduleSetting{{"late-by", "7s", 1}}) {
		t.Errorf("%q gives %v", lines, got)
	}
}

func TestARunNamesTheSettingsThatItDoesNotApply(t *testing.T) {
	p := new(Plan)
	p.Schedule = "s.txt"
	p.Keys = 5
	if notes := p.unappliedSettings([]byte("# set keys=5\nat 1s kill-node")); notes != nil {
		t.Error(notes)
	}
	notes := p.unappliedSettings([]byte("# set keys=5\n# set rate=10\n# set moves=1\n# set preempt=0.2"))
	const want = `the lines "# set" of s.txt are not applied. For the same load, add --rate=10. These work only in go test: moves, preempt`
	if len(notes) != 1 || notes[0].Text != want {
		t.Error(notes)
	}
}
