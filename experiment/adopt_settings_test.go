package experiment

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/systems"
)

func TestComposeFlagsAreRepeatedAndReplaceThoseOfAFile(t *testing.T) {
	x, err := readText(t, "client: etcd\ncompose: [a.yml, b.yml]\nproject-name: mine\nprofile: [one, two]\nenv-file: test.env\n")
	must(t, err)
	choice := func() docker.Choice {
		p := &plan{Experiment: x}
		must(t, p.adopt())
		c, _ := p.choice()
		return c
	}
	c := choice()
	dir := filepath.Dir(c.Compose)
	if !slices.Equal(slices.Concat(c.Files(), c.EnvFiles), []string{filepath.Join(dir, "a.yml"), filepath.Join(dir, "b.yml"), filepath.Join(dir, "test.env")}) ||
		c.Project != "mine" || !slices.Equal(c.Profiles, []string{"one", "two"}) || !slices.Contains(c.Marks.Programs, "etcd") {
		t.Errorf("from the file: %+v", c)
	}
	for _, file := range []string{"c,1.yml", "d.yml", "d.yml"} {
		settings := x.Settings()
		must(t, settings[slices.IndexFunc(settings, func(s systems.Setting) bool { return s.Name == composeSetting })].Set(file))
	}
	if got := choice().Files(); !slices.Equal(got, []string{"c,1.yml", "d.yml"}) {
		t.Errorf("with flags: %q", got)
	}
}
