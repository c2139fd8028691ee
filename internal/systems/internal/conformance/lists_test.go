package conformance

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

const moduleRoot = "../../../.."

// systemList is a list of built-in systems that cannot be computed from experiment.Systems.
type systemList struct {
	name, file string
	// pattern matches the list in its file.
	pattern string
	// entry returns the word that stands for a system, or "" if the system does not belong in the list.
	entry func(systems.System) string
	// except has the entries that are left out on purpose.
	except []string
}

var systemLists = []systemList{
	{
		name: "BuiltInPaths", file: "internal/judging/runcheck/built_in.go",
		pattern: `(?s)var BuiltInPaths = .*?\n}`,
		entry:   systemName,
	},
	{
		name: "clientPackages", file: "cmd/internal/dev/lint/layers.go",
		pattern: `(?s)var clientPackages = .*?\n}`,
		entry:   systemFolder,
	},
	{
		name: "systems", file: "cmd/internal/dev/atlas/systems.go",
		pattern: `name: "[^"]*"`,
		entry:   onlyIf(runsOn(systems.Processes), systemName),
	},
	{
		name: "the enum of client", file: "docs/reference/experiment.schema.json",
		pattern: `"client": \{"enum": \[[^]]*`,
		entry:   onlyIf(adopts, systemName),
		except:  []string{"redis"}, // in an experiment file it names a protocol, which needs no containers
	},
	{
		name: "the target servers", file: "make/servers.mk",
		pattern: `\nservers:.*(\n\t.*)*`,
		entry:   onlyIf(runsOn(systems.Processes), systemName),
		except:  []string{"kafka-zk", "kafka-kraft"}, // in the target kafka
	},
	{
		name: "the target images", file: "make/servers.mk",
		pattern: `\nimages:.*(\n\t.*)*`,
		entry:   onlyIf(runsOn(systems.Containers), systemName),
		except:  []string{"kafka-zk", "kafka-kraft"}, // in the target kafka-images
	},
}

func TestEveryListHasEverySystem(t *testing.T) {
	realSystems := slices.DeleteFunc(experiment.Systems(), runsOn(systems.Simulator))
	for _, list := range systemLists {
		words := list.words(t)
		for _, s := range realSystems {
			entry := list.entry(s)
			if entry == "" || slices.Contains(list.except, entry) {
				continue
			}
			if !slices.Contains(words, entry) {
				t.Errorf("%s: add %s to %s", list.file, entry, list.name)
			}
		}
	}
}

func TestEveryPackageWithASystemIsBuiltIn(t *testing.T) {
	known := []string{"internal/systems/own"} // its systems come from experiment files
	for _, s := range experiment.Systems() {
		known = append(known, systemFolder(s))
	}
	files, err := fs.Glob(os.DirFS(moduleRoot), "internal/systems/*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		folder := path.Dir(file)
		if slices.Contains(known, folder) || strings.HasSuffix(file, "_test.go") {
			continue
		}
		if strings.Contains(moduleFile(t, file), "Describe() systems.Description") {
			t.Errorf("internal/experiment/systems.go: add the system of %s to Systems", folder)
		}
	}
}

// words returns the names and folders in the list.
func (l systemList) words(t *testing.T) []string {
	t.Helper()
	parts := regexp.MustCompile(l.pattern).FindAllString(moduleFile(t, l.file), -1)
	if len(parts) == 0 {
		t.Fatalf("%s no longer has %s: update systemLists", l.file, l.name)
	}
	return regexp.MustCompile(`\w[\w/-]*`).FindAllString(strings.Join(parts, " "), -1)
}

func moduleFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(moduleRoot, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func systemName(s systems.System) string { return s.Describe().Name }

func systemFolder(s systems.System) string {
	value := reflect.Indirect(reflect.ValueOf(s))
	return strings.TrimPrefix(value.Type().PkgPath(), "github.com/stalemate-io/stalemate/")
}

func adopts(s systems.System) bool { return s.Abilities().Adoption != nil }

func runsOn(place systems.Place) func(systems.System) bool {
	return func(s systems.System) bool { return slices.Contains(s.Describe().Places, place) }
}

func onlyIf(belongs func(systems.System) bool, entry func(systems.System) string) func(systems.System) string {
	return func(s systems.System) string {
		if !belongs(s) {
			return ""
		}
		return entry(s)
	}
}

func TestSystemsDescribeTheirOwnFaults(t *testing.T) {
	for _, system := range experiment.Systems() {
		var own []string
		for _, f := range nemesis.OwnFaultsOf(system) {
			own = append(own, f.Name())
		}
		slices.Sort(own)
		if d := system.Describe(); !slices.Equal(own, slices.Sorted(maps.Keys(d.Faults))) {
			t.Errorf("%s has the faults %v, and describes %v", d.Name, own, d.Faults)
		}
	}
}
