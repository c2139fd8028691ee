package experiment

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
)

// ReadFile returns the experiment that a file describes, whose system is the user's own:
// see package own.
func ReadFile(path string) (x Experiment, err error) {
	s, err := own.Read(path)
	if err != nil {
		return x, err
	}
	if name := s.Describe().Name; Named(name) != nil {
		return x, fmt.Errorf("%s: there is a system %s already; give the experiment another name", path, name)
	}
	x = New(s)
	settings := x.Settings()
	var names []string
	for _, setting := range settings {
		names = append(names, setting.Name)
	}
	for _, g := range s.Given() {
		i := slices.IndexFunc(settings, func(s systems.Setting) bool { return s.Name == g.Name })
		if i < 0 {
			return x, s.Unknown(g, names)
		}
		if err := settings[i].Set(g.Value); err != nil {
			return x, s.Wrong(g, settings[i])
		}
	}
	if x.Schedule != "" && !filepath.IsAbs(x.Schedule) {
		x.Schedule = filepath.Join(filepath.Dir(path), x.Schedule)
	}
	return x, nil
}
