package inprocess

import (
	"slices"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/stalemate-io/stalemate/internal/textlines"
)

func TestASettingIsReadHoweverItWasSaved(t *testing.T) {
	text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte("#set late-by = 7s\r\n# set up so that n=3\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	lines, err := textlines.Split(text)
	if err != nil {
		t.Fatal(err)
	}
	if got := settingLine.FindStringSubmatch(lines[0]); got == nil || !slices.Equal(got[1:], []string{"late-by", "7s"}) {
		t.Errorf("%q gives %q", lines[0], got)
	}
	if settingLine.MatchString(lines[1]) {
		t.Errorf("%q is taken for a setting", lines[1])
	}
}
