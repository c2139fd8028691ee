package release_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestSourcesFitTheirSystems(t *testing.T) {
	for _, system := range experiment.Systems() {
		releases := system.Abilities().Releases
		if releases == nil {
			continue
		}
		name, source := system.Describe().Name, releases()
		flag, image, err := release.Get(t.Context(), source, "v1.2.3", systems.Containers, nil)
		repository, tagged := strings.CutSuffix(image, "1.2.3")
		settings := system.Settings()
		if err != nil || !tagged || !slices.ContainsFunc(settings, func(s systems.Setting) bool { return s.Name == flag && strings.Contains(s.Usage, repository) }) {
			t.Errorf("%s: --%s %s is not a tag of the official image: %v", name, flag, image, err)
		}
		if !slices.ContainsFunc(settings, func(s systems.Setting) bool { return s.Name == source.Program }) {
			t.Errorf("%s has no flag --%s", name, source.Program)
		}
	}
}

func TestEtcdBefore35IsRefusedAtOnce(t *testing.T) {
	source := experiment.Named("etcd").Abilities().Releases()
	for _, version := range []string{"3.4.23", "v3.4.40", "3.0.0", "2.9.9"} {
		_, _, err := release.Get(t.Context(), source, version, systems.Processes, func(text string) { t.Error(text) })
		if !errors.Is(err, release.ErrTooOld) || !strings.Contains(err.Error(), "3.5.0 or later") {
			t.Errorf("%s: %v", version, err)
		}
	}
}
