package release

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/systems"
)

func TestSourcesFitTheirSystems(t *testing.T) {
	for name, source := range Sources {
		flag, image, err := source.Get(t.Context(), "v1.2.3", systems.Containers, nil)
		repository, tagged := strings.CutSuffix(image, "1.2.3")
		settings := experiment.Named(name).Settings()
		if err != nil || !tagged || !slices.ContainsFunc(settings, func(s systems.Setting) bool { return s.Name == flag && strings.Contains(s.Usage, repository) }) {
			t.Errorf("%s: --%s %s is not a tag of the official image: %v", name, flag, image, err)
		}
		if !slices.ContainsFunc(settings, func(s systems.Setting) bool { return s.Name == source.Program }) {
			t.Errorf("%s has no flag --%s", name, source.Program)
		}
	}
}
