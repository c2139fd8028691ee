package docker

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"github.com/stalemate-io/stalemate/internal/places/internal/compose"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// described returns the project p of a file with three servers, two jobs and an application.
func described(t *testing.T, file string, named ...string) *project {
	t.Helper()
	p := &project{Project: compose.Project{Name: "p", Files: []string{file}}, given: []string{file}, own: map[string][]container.InspectResponse{}}
	err := json.Unmarshal([]byte(`{"name": "p", "networks": {"default": {"name": "p_default"}}, "volumes": {"data": {"name": "p_data"}}, "services": {
		"e1": {"image": "i", "expose": ["1"], "depends_on": {"format": {"condition": "service_completed_successfully"}}, "networks": {"default": null},
			"container_name": "first", "volumes": [{"source": "data"}]},
		"e2": {"image": "i", "expose": ["1"]}, "e3": {"image": "i", "expose": ["1"]},
		"format": {"image": "j"}, "init": {"image": "i", "command": ["create"]}, "app": {"image": "k"}}}`), &p.config)
	if err != nil {
		t.Fatal(err)
	}
	p.needs = p.config.Needs(named, systems.Marks{Ports: []int{1}})
	return p
}

func madeBy(project, service string, files ...string) container.Summary {
	labels := map[string]string{compose.ProjectLabel: project, compose.ServiceLabel: service, compose.FilesLabel: strings.Join(files, ",")}
	if files != nil {
		labels[compose.DirLabel] = filepath.Dir(files[0])
	}
	return container.Summary{Names: []string{"/" + project + "-" + service}, Labels: labels}
}

func TestWhoseAContainerIs(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, filepath.FromSlash(name)) }
	for _, name := range []string{"p/a.yml", "p/b.yml", "other/p/a.yml"} {
		if err := os.MkdirAll(filepath.Dir(at(name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(at(name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for link, to := range map[string]string{"link": "p", "p/link.yml": "p/a.yml", "other/p/link.yml": "p/a.yml"} {
		if err := os.Symlink(at(to), at(link)); err != nil {
			t.Skip(err)
		}
	}
	oneOff := madeBy("p", "e1", at("p/b.yml"))
	oneOff.Labels[compose.OneOffLabel] = "True"
	for _, test := range []struct {
		name    string
		c       container.Summary
		own     bool
		refusal string
	}{
		{"the file", madeBy("p", "e1", at("p/a.yml")), true, ""},
		{"the file and another", madeBy("p", "e1", at("p/a.yml"), at("p/b.yml")), true, ""},
		{"a link to the folder", madeBy("p", "e1", at("link/a.yml")), true, ""},
		{"a link beside the file", madeBy("p", "e1", at("p/link.yml")), true, ""},
		{"another project of the file", madeBy("q", "e1", at("p/a.yml")), false, ""},
		{"a service that is not needed", madeBy("p", "app", at("p/b.yml")), false, ""},
		{"compose run", oneOff, false, ""},
		{"another file", madeBy("p", "e1", at("p/b.yml")), false, "come from " + at("p/b.yml")},
		{"another checkout", madeBy("p", "e1", at("other/p/a.yml")), false, "come from " + at("other/p/a.yml")},
		{"a link in another checkout", madeBy("p", "e1", at("other/p/link.yml")), false, "come from " + at("other/p/link.yml")},
		{"another checkout that adds the file", madeBy("p", "e1", at("other/p/a.yml"), at("p/a.yml")), false, "come from " + at("other/p/a.yml")},
		{"a file that has moved", madeBy("p", "e1", at("gone/a.yml")), false, "moved or deleted"},
		{"no label", madeBy("p", "e1"), false, "--containers p-e1"},
	} {
		p := described(t, at("p/a.yml"))
		p.everyone = []container.Summary{test.c}
		if err := p.refuseForeign(); p.ownsContainer(test.c.Labels) != test.own || !refuses(err, test.refusal) {
			t.Errorf("%s: own is %v, and the error %v", test.name, p.ownsContainer(test.c.Labels), err)
		}
	}
}

// refuses reports whether an error has a text, or is nil if that is empty.
func refuses(err error, text string) bool {
	return (err == nil) == (text == "") && strings.Contains(fmt.Sprint(err), text)
}

func TestWhatBelongsToOthersIsNotTaken(t *testing.T) {
	dir := t.TempDir()
	p := described(t, filepath.Join(dir, "a.yml"))
	beside, elsewhere := madeBy("p", "x", filepath.Join(dir, "b.yml")), madeBy("p", "x", filepath.Join(t.TempDir(), "a.yml"))
	beside.Mounts = []container.MountPoint{{Name: "p_data"}}
	elsewhere.Mounts = beside.Mounts
	for want, c := range map[string]container.Summary{"": beside, "the volume p_data": elsewhere, "the container name first": {Names: []string{"/first"}}} {
		p.everyone = []container.Summary{c}
		if err := p.refuseTaken([]string{"e1"}); !refuses(err, want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for hash, want := range map[string]string{"": "", p.config.Networks["default"].Hash: "", "other": "would replace it"} {
		var n network.Summary
		n.Labels = map[string]string{compose.ProjectLabel: "p", compose.NetworkLabel: "default", compose.HashLabel: hash}
		if err := p.refuseReplacing([]string{"e1"}, []network.Summary{n}); !refuses(err, want) {
			t.Errorf("the hash %q: got %v, want %q", hash, err, want)
		}
	}
}

func TestWhatIsStartedOfAProject(t *testing.T) {
	states := map[string]*container.State{
		"runs":   {Status: container.StateRunning, Running: true},
		"paused": {Status: container.StatePaused, Running: true, Paused: true},
		"0":      {Status: container.StateExited},
		"1":      {Status: container.StateExited, ExitCode: 1},
	}
	for _, test := range []struct{ has, named, want string }{
		{"", "", "start [e1 e2 e3 format], creates true, jobs [], absent []"},
		{"app=runs", "e1", "start [e1 format], creates true, jobs [], absent []"},
		{"e1=0 e2=0 e3=1 format=0 init=0 app=0", "", "start [e1 e2 e3 format], creates false, jobs [], absent []"},
		{"e1=runs e2=runs e3=runs format=0 init=0 app=paused", "", "start [], creates false, jobs [format], absent []"},
		{"e1=0 e2=runs e3=runs e3=1 format=0", "", "start [e1 e3], creates false, jobs [format], absent []"},
		{"e1=runs e2=runs", "", "start [], creates false, jobs [], absent [e3]"},
		{"e1=runs e2=runs", "e1 e2 e3", "e3 has no container"},
		{"e1=paused", "", "e1 is paused"},
	} {
		p := described(t, "a.yml", strings.Fields(test.named)...)
		for word := range strings.FieldsSeq(test.has) {
			service, state, _ := strings.Cut(word, "=")
			p.own[service] = append(p.own[service], container.InspectResponse{State: states[state]})
		}
		plan, err := p.planStart(test.named != "")
		got := fmt.Sprintf("start %v, creates %v, jobs %v, absent %v", plan.start, plan.creates, plan.jobs, plan.absent)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, test.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", test.has, got, test.want)
		}
	}
}

func TestADoubtStopsOnlyAClusterThatDoesNotRun(t *testing.T) {
	for running, want := range map[string]string{"app": "use --services e1,e2,e3", "e1": "", "init": ""} {
		p := described(t, "a.yml")
		p.needs.Doubtful = []string{"init"}
		p.own[running] = []container.InspectResponse{{State: &container.State{Running: true}}}
		if _, err := p.planStart(false); !refuses(err, want) {
			t.Errorf("while %s runs: got %v, want %q", running, err, want)
		}
	}
}
