package compose

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/systems"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func configOf(t *testing.T, services string) *Config {
	t.Helper()
	c := new(Config)
	must(t, json.Unmarshal([]byte(`{"name": "p", "volumes": {"disk": {}, "ram": {"driver_opts": {"type": "tmpfs"}}}, "services": {`+services+`}}`), c))
	return c
}

var marks = systems.Marks{
	Ports: []int{9092}, Variables: []string{"NODE_ID"}, Programs: []string{"broker"}, DataSettings: []string{"--data", "DATA"},
	Partners: []systems.Marks{{Ports: []int{2181}}},
}

func TestTheServicesThatAClusterNeeds(t *testing.T) {
	const app = `, "app": {"image": "app", "command": ["serve", "--to", "broker"], "environment": {"TO": "a:9092"}, "depends_on": {"a": {}}}`
	for _, test := range []struct{ name, services, named, want string }{
		{"a published port", `"a": {"ports": [{"target": 9092}]}`, "", "a"},
		{"an exposed port", `"a": {"expose": ["9092/tcp"]}`, "", "a"},
		{"a variable", `"a": {"environment": {"NODE_ID": "1"}}, "b": {"environment": {"MY_NODE_ID": "1"}}`, "", "a"},
		{"a program", `"a": {"command": ["/bin/broker"]}, "b": {"command": ["sh", "-c", "format && exec broker -v"]}, "c": {"command": ["start.sh", "broker"]}`, "", "a b c"},
		{"the same image", `"a": {"image": "i", "expose": ["9092"]}, "b": {"image": "i"}, "c": {"image": "j"}`, "", "a b"},
		{"the same build", `"a": {"build": {"context": "/x"}, "expose": ["9092"]}, "b": {"build": {"context": "/x"}}, "c": {"build": {"context": "/y"}}`, "", "a b"},
		{"dependencies", `"a": {"expose": ["9092"], "depends_on": {"b": {}, "absent": {}}}, "b": {"depends_on": {"c": {}}}, "c": {}`, "", "a b c"},
		{"hosts", `"a": {"expose": ["9092"], "environment": {"Z": "Z1:1,tcp://alias.net:2", "LOG": "/app/log"}, "command": ["--peer=10.0.0.3"]},
			"z1": {}, "z2": {"networks": {"n": {"aliases": ["alias"]}}}, "z3": {"networks": {"n": {"ipv4_address": "10.0.0.3"}}}`, "", "a z1 z2 z3"},
		{"a partner", `"a": {"expose": ["9092"]}, "z1": {"image": "z", "expose": ["2181"]}, "z2": {"image": "z"}`, "", "a z1 z2"},
		{"scaled to zero", `"a": {"image": "i", "expose": ["9092"]}, "b": {"image": "i", "scale": 0}`, "", "a"},
		{"nothing recognised", `"a": {}, "b": {}`, "", "a app b"},
		{"named", `"a": {"image": "i", "environment": {"Z": "z"}, "depends_on": {"d": {}}}, "b": {"image": "i", "expose": ["9092"]}, "d": {}, "z": {}`, "a", "a d z"},
	} {
		n := configOf(t, test.services+app).Needs(strings.Fields(test.named), marks)
		if got := strings.Join(n.All, " "); got != test.want || (n.Unsure != "") != slices.Contains(n.All, "app") {
			t.Errorf("%s: got %q (%s), want %q", test.name, got, n.Unsure, test.want)
		}
	}
}

func TestAnImageMarksTheServicesThatRunItsProgram(t *testing.T) {
	c := configOf(t, `"a": {"image": "i"}, "b": {"image": "i", "command": ["--fast"]}, "job": {"image": "i", "command": ["create"]}`)
	for _, s := range c.Services {
		s.Defaults.Ports = []int{9092}
	}
	if n := c.Needs(nil, marks); !slices.Equal(n.Servers, []string{"a", "b"}) || len(n.All) != 3 {
		t.Errorf("%+v", n)
	}
}

func TestWhereMembersDialInAllActiveServicesAreNeeded(t *testing.T) {
	c := configOf(t, `"a": {"expose": ["9092"]}, "b": {"expose": ["9092"]}, "watcher": {}, "reset": {}`)
	c.Services["b"].Dormant = true
	c.Services["reset"].Dormant = true
	m := marks
	m.DialledBy = "Sentinels"
	if n := c.Needs(nil, m); !slices.Equal(n.All, []string{"a", "b", "watcher"}) || !strings.Contains(n.Unsure, "Sentinels") {
		t.Errorf("%+v", n)
	}
}

func TestWhichTmpfsMayHoldData(t *testing.T) {
	const disk = `"volumes": [{"type": "volume", "source": "disk", "target": "/data"}]`
	for service, want := range map[string]string{
		disk:                    "",
		`"tmpfs": ["/data:rw"]`: "/data",
		`"volumes": [{"type": "tmpfs", "target": "/a"}, {"type": "volume", "source": "ram", "target": "/b"}]`: "/a /b",
		`"tmpfs": ["/run"]`:                         "/run",
		`"tmpfs": ["/run", "/var/run/x/"], ` + disk: "",
		`"tmpfs": ["/run"], "volumes": [{"target": "/conf", "read_only": true}]`:    "/run",
		`"tmpfs": ["/run"], "command": ["--wal=/run/wal"], ` + disk:                 "/run",
		`"tmpfs": ["/runtime"], ` + disk:                                            "/runtime",
		`"tmpfs": ["/tmp"], ` + disk:                                                "/tmp",
		`"tmpfs": ["/tmp"], "command": ["--data", "/data"], ` + disk:                "",
		`"tmpfs": ["/tmp"], "command": ["--data", "here"], ` + disk:                 "/tmp",
		`"tmpfs": ["/tmp"], "environment": {"DATA": "/data,/tmp/more"}, ` + disk:    "/tmp",
		`"tmpfs": ["/data/wal", "/tmp"], "environment": {"DATA": "/data"}, ` + disk: "/data/wal",
	} {
		if got := strings.Join(configOf(t, `"a": {`+service+`}`).Storage("a").AtRisk(marks), " "); got != want {
			t.Errorf("%s: got %q, want %q", service, got, want)
		}
	}
}

func TestTheFilesThatAPlainUpAdds(t *testing.T) {
	for _, test := range []struct{ there, given, variable, want string }{
		{"compose.yaml compose.override.yaml", "compose.yaml", "", "compose.override.yaml"},
		{"docker-compose.yml compose.override.yml docker-compose.override.yml", "docker-compose.yml", "", "compose.override.yml"},
		{"compose.yaml", "compose.yaml", "", ""},
		{"a.yaml compose.override.yaml", "a.yaml", "", ""},
		{"compose.yaml docker-compose.yml compose.override.yaml", "docker-compose.yml", "", ""},
		{"compose.yaml b.yaml compose.override.yaml", "compose.yaml b.yaml", "", ""},
		{"a.yaml b.yaml compose.override.yaml", "a.yaml", "a.yaml+b.yaml", "b.yaml"},
		{"compose.yaml compose.override.yaml", "compose.yaml", "compose.yaml", ""},
		{"a.yaml b.yaml c.yaml", "c.yaml", "a.yaml+b.yaml", ""},
	} {
		t.Chdir(t.TempDir())
		t.Setenv("COMPOSE_FILE", test.variable)
		t.Setenv("COMPOSE_PATH_SEPARATOR", "+")
		for name := range strings.FieldsSeq(test.there) {
			must(t, os.WriteFile(name, nil, 0o644))
		}
		got := Project{Files: Absolute("", strings.Fields(test.given))}.Implied(t.Context())
		if !slices.Equal(got, Absolute("", strings.Fields(test.want))) {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestTheFilesOfALabel(t *testing.T) {
	dir := t.TempDir()
	a, b := filepath.Join(dir, "x,y", "a.yml"), filepath.Join(dir, "b.yml")
	if got := Origin(map[string]string{FilesLabel: a + "," + b}).Files; !slices.Equal(got, []string{a, b}) {
		t.Errorf("with a comma: %q", got)
	}
	if got := Origin(map[string]string{FilesLabel: "b.yml,b.yml", DirLabel: dir}).Files; !slices.Equal(got, []string{b, b}) {
		t.Errorf("relative: %q", got)
	}
}
