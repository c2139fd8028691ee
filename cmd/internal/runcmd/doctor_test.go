package runcmd

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestGetWarnsOnlyOfAVersionThatIsOlderThanAllTested(t *testing.T) {
	for version, warns := range map[string]bool{"2.9.10": true, "2.10.28": true, "2.10.29": false, "2.15.3": false, "": false, "devel": false} {
		nats := systems.Software{
			Name: "nats", Title: "NATS",
			Find: func(context.Context) (systems.Installed, error) { return systems.Installed{Version: version}, nil },
			Get:  func(context.Context, func(string)) error { return nil },
		}
		var out strings.Builder
		err := getSoftware(t.Context(), &out, []string{"nats"}, []systems.Software{nats})
		if err != nil || strings.Contains(out.String(), "--server-version") != warns {
			t.Errorf("version %q: %v\n%s", version, err, &out)
		}
	}
}

func TestTheOldestTestedVersionsAreThoseOfTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/systems.md")
	if err != nil {
		t.Fatal(err)
	}
	names := namesOf(softwareOf(experiment.Systems()))
	for name, oldest := range oldestTested {
		row := `\(#` + strings.TrimSuffix(name, "-zk") + `\w*\) \| ` + regexp.QuoteMeta(oldest.version) + " "
		if !regexp.MustCompile(row).Match(manual) || !slices.Contains(names, name) {
			t.Errorf("%s %s is not the oldest version in the manual, or doctor has no such software", name, oldest.version)
		}
	}
}
