package experiment

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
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
	if builtIn := Named(s.Client()); systems.SystemAbilitiesOf(builtIn).Adoption != nil && s.RunsPrograms() {
		if x, err = withBuiltInClient(s, builtIn); err != nil {
			return x, err
		}
	}
	x.Pods = strings.Join(s.Pods(), "\n")
	x.SSH = strings.Join(s.SSH(), ",")
	settings := x.Settings()
	names := xslices.ConvertAll(settings, func(setting systems.Setting) string { return setting.Name })
	for _, g := range s.Given() {
		i := slices.IndexFunc(settings, func(s systems.Setting) bool { return s.Name == g.Name })
		if i < 0 {
			return x, s.Unknown(g, names)
		}
		if slices.Contains(fileSettings, g.Name) && !filepath.IsAbs(g.Value) {
			g.Value = filepath.Join(filepath.Dir(path), g.Value)
		}
		if err := settings[i].Set(g.Value); err != nil {
			return x, s.Wrong(g, settings[i])
		}
	}
	return x, nil
}

// fileSettings are the settings that name files, which are relative to the experiment file.
var fileSettings = []string{"schedule", "crash-image", "password-file", "tls-ca", "tls-cert", "tls-key", "command-config", "creds"}

// withBuiltInClient returns the experiment of a file whose client is that of a built-in system. Its
// workload is the first that has the file's read paths.
func withBuiltInClient(file *own.System, s systems.System) (x Experiment, err error) {
	d := s.Describe()
	workload, reads, err := file.Delegate(d)
	if err != nil {
		return x, err
	}
	x = New(s)
	x.Name, x.Place, x.Workload = file.Describe().Name, systems.Connected, workload
	choice, ok := file.Choice()
	x.clientPort = choice.Port
	if ok {
		x.Compose = strings.Join(choice.Files(), "\n")
		x.ProjectName = choice.Project
		x.Profiles = strings.Join(choice.Profiles, "\n")
		x.EnvFiles = strings.Join(choice.EnvFiles, "\n")
		x.Services, x.Containers = strings.Join(choice.Services, ","), strings.Join(choice.Containers, ",")
	}
	if len(reads) == 0 {
		return x, nil
	}
	x.promises = &promises{}
	var names []string
	for _, path := range reads {
		(*x.promises)[path.Name], names = path.Promise, append(names, path.Name)
	}
	x.Read = strings.Join(names, ",")
	return x, nil
}

// promises are levels by read path.
type promises map[string]string
