package compose

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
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
	Names: []string{"queue"}, Tools: []string{"topics.sh"}, Partners: []systems.Marks{{Ports: []int{2181}}},
}

// chosen returns the services that are needed, and after a question mark the services that are in doubt.
func chosen(n Needs) string {
	return strings.TrimSuffix(strings.Join(n.All, " ")+"?"+strings.Join(n.Doubtful, " "), "?")
}

func TestTheServicesThatAClusterNeeds(t *testing.T) {
	const app = `, "app": {"image": "app", "command": ["serve", "--to", "broker"], "environment": {"TO": "a:9092"}, "depends_on": {"a": {}}}`
	for _, test := range []struct{ name, services, named, want string }{
		{"a published port", `"a": {"ports": [{"target": 9092}]}`, "", "a"},
		{"an exposed port", `"a": {"expose": ["9092/tcp"]}`, "", "a"},
		{"a variable", `"a": {"environment": {"NODE_ID": "1"}}, "b": {"environment": {"MY_NODE_ID": "1"}}`, "", "a"},
		{"a name", `"a": {"image": "host:5000/owner/queue:1"}, "queue-2": {}, "queue-ui": {"image": "queue-ui"}`, "", "a queue-2"},
		{"a program", `"a": {"command": ["/bin/broker"]}, "b": {"command": ["sh", "-c", "format && exec broker -v"]}, "c": {"command": ["entrypoint.sh", "broker"]}`, "", "a b c"},
		{"the same image", `"a": {"image": "i", "expose": ["9092"]}, "b": {"image": "i"}, "c": {"image": "j"}`, "", "a b"},
		{"the same build", `"a": {"build": {"context": "/x"}, "expose": ["9092"]}, "b": {"build": {"context": "/x"}}, "c": {"build": {"context": "/y"}}`, "", "a b"},
		{"a folder with a usual name", `"a": {"expose": ["9092"]}, "b": {"build": {"context": "/queue"}}`, "", "a?b"},
		{"dependencies", `"a": {"expose": ["9092"], "depends_on": {"b": {}, "absent": {}}}, "b": {"depends_on": {"c": {}}}, "c": {}`, "", "a b c"},
		{"a job that a node needs", `"a": {"image": "i", "expose": ["9092"], "depends_on": {"b": {"condition": "service_completed_successfully"}}},
			"b": {"image": "i", "command": ["/format.sh"]}`, "", "a b"},
		{"hosts", `"a": {"expose": ["9092"], "environment": {"Z": "Z1:1,tcp://alias.net:2", "LOG": "/app/log"}, "command": ["--peer=10.0.0.3"]},
			"z1": {}, "z2": {"networks": {"n": {"aliases": ["alias"]}}}, "z3": {"networks": {"n": {"ipv4_address": "10.0.0.3"}}}`, "", "a z1 z2 z3"},
		{"a user with the name of a service", `"a": {"expose": ["9092"], "environment": {"USER": "app"}}`, "", "a"},
		{"a partner", `"a": {"expose": ["9092"]}, "z1": {"image": "z", "expose": ["2181"]}, "z2": {"image": "z"}, "wipe": {"image": "z", "command": ["rm"]}`, "", "a z1 z2"},
		{"scaled to zero", `"a": {"image": "i", "expose": ["9092"]}, "b": {"image": "i", "scale": 0}`, "", "a"},
		{"nothing recognised", `"a": {}, "b": {}`, "", "?a app b"},
		{"named", `"a": {"image": "i", "environment": {"Z_HOST": "z"}, "depends_on": {"d": {}}}, "b": {"image": "i", "expose": ["9092"]}, "d": {}, "z": {}`, "a", "a d z"},
		{"named, and a server by its bare name", `"a": {"command": ["--follow", "b"]}, "b": {"expose": ["9092"]}`, "a", "a b"},
	} {
		if got := chosen(configOf(t, test.services+app).Needs(strings.Fields(test.named), marks)); got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestANodeIsToldFromAJobWithItsImage(t *testing.T) {
	const node, job, doubt = "a b", "a", "a?b"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"node.sh":  "#!/bin/sh\n# it's a node\nuntil topics.sh --list; do sleep 1; done\nHEAP=1 exec gosu nobody \\\n  broker\n",
		"job.sh":   "#!/bin/sh\n# broker\necho 'waiting; broker is down'\nrm -rf /data/* &>/dev/null\n",
		"again.sh": "/scripts/again.sh",
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	for settings, want := range map[string]string{
		`"command": ["--fast"]`: node,
		`"command": ["sh", "-c", "topics.sh --create & /image/run"]`:           node,
		`"command": ["/etc/queue.conf"]`:                                       node,
		`"command": ["sh", "-ec", "sed -i x /conf && /image/run"]`:             node,
		`"command": ["su", "-", "nobody", "-c", "broker -v"]`:                  node,
		`"command": ["/wait-for-it.sh", "a:9092", "--", "broker"]`:             node,
		`"entrypoint": ["bash", "/scripts/node.sh"]`:                           node,
		`"command": ["./node.sh"], "working_dir": "/scripts"`:                  node,
		`"command": ["/own.sh"], "environment": {"NODE_ID": "2"}`:              node,
		`"command": ["go"], "ports": [{"target": 9092, "published": "19092"}]`: node,

		`"command": ["sh", "-c", "touch /out/ran"]`:                                               job,
		`"entrypoint": ["/bin/sh", "-c"], "command": ["\n/opt/bin/topics.sh --delete"]`:           job,
		`"command": ["broker", "status"]`:                                                         job,
		`"command": ["/scripts/job.sh"]`:                                                          job,
		`"command": ["/scripts/again.sh"]`:                                                        job,
		`"command": ["sleep", "9"], "environment": {"NODE_ID": "1"}, "ports": [{"target": 9092}]`: job,

		`"command": ["sh", "-c", "topics.sh --create & /own.sh"], "environment": {"NODE_ID": "2"}`: doubt,
		`"command": ["/own.sh"]`:                             doubt,
		`"command": ["wait-for.sh", "broker"]`:               doubt,
		`"command": ["go"], "environment": {"NODE_ID": "2"}`: doubt,
	} {
		c := configOf(t, `"a": {"image": "i", "environment": {"NODE_ID": "1"}},
			"b": {"image": "i", "volumes": [{"type": "bind", "target": "/scripts"}], `+settings+`}`)
		c.Services["b"].Volumes[0].Source = dir
		c.Services["b"].Defaults.Command = []string{"/entrypoint.sh", "/image/run"}
		if got := chosen(c.Needs(nil, marks)); got != want {
			t.Errorf("%s: got %q, want %q", settings, got, want)
		}
	}
}

func TestThePortOfAnImageMarksOnlyWhatRunsItsProgram(t *testing.T) {
	c := configOf(t, `"a": {"image": "i"}, "job": {"image": "i", "command": ["create"]}, "built": {"build": {"context": "/x"}}, "derived": {"image": "j"}`)
	for _, s := range c.Services {
		s.Defaults.Ports = []int{9092}
	}
	c.Services["derived"].Defaults.Ports = []int{8083, 9092}
	if got := chosen(c.Needs(nil, marks)); got != "a?built" {
		t.Errorf("got %q", got)
	}
}

func TestWithoutMarksAllActiveServicesAreNeeded(t *testing.T) {
	c := configOf(t, `"a": {}, "b": {}, "reset": {}`)
	c.Services["reset"].Dormant = true
	if got := chosen(c.Needs(nil, systems.Marks{})); got != "a b" {
		t.Errorf("got %q", got)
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
