package own

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestFilesOfApplications(t *testing.T) {
	const patterns = "leads: up\nresigns: down\n"
	const started = "instances: 2\ncommand: app ${store}\n"
	for text, want := range map[string]string{
		patterns + started + "store: zookeeper":                                 "isolate-leader,pause-leader,kill-leader,kill-store-leader.",
		patterns + started + "store: 127.0.0.1:6443":                            "isolate-leader,pause-leader,kill-leader.",
		patterns + started + "store: db\nprocesses: {db: db, other: service}":   "isolate-leader,pause-leader,kill-leader,kill-store.",
		patterns + "compose: c.yml\ninstances: [a, b]\nstore: {etcd: [e1, e2]}": "kill-store-leader.",
		patterns + "pods: deployment/a\nstore: kubernetes":                      "isolate-leader,pause-leader,kill-leader.",
		"processes: {a: app, b: app}\nrole: cat ${node}":                        "pause-leader,kill-leader.",

		patterns + started + "store: zookeper":                          "x.yaml:5: no store \"zookeper\"; did you mean zookeeper?",
		patterns + started + "store: etcd\nports: 8080":                 "x.yaml:5: nodes with their own addresses cannot reach etcd",
		patterns + started + "store: etcd\nprocesses: {e1: db}":         "e1 is the name of a server of the store",
		patterns + started + "store: kubernetes":                        "x.yaml:5: the store kubernetes is for pods",
		patterns + started + "store: etcd\nwrites: leader":              "x.yaml:6: writes has no effect without client",
		patterns + started + "role: GET /":                              "found both",
		patterns + started + "client: redis\nreads: {get: ordered-lag}": "x.yaml:1: leads is for a file without client",
		patterns + started + `works: job (\d+) token (\d+)`:             "x.yaml:5: works has several groups",
		patterns + started: "x.yaml:4: command of a1: ${store} is not known",
		patterns + "instances: 2\ncommand: app\nstore: etcd": "no command has ${store}",
		patterns + "instances: 2":                            "x.yaml:3: instances: nothing says how to start a1",
		patterns + "instances: [a, a]\ncommand: app":         "a is named twice",
		patterns + "instances: [a, ../b]\ncommand: app":      "letters, digits",
		patterns + "instances: [a]\ncommand: app":            "at least two instances",
		"instances: 2\ncommand: app\nleads: up":              "pause-leader,kill-leader.",
		patterns + started + "log-file: app.log":             "x.yaml:5: log-file: each instance needs a file of its own",
		patterns + started + "log-file: ${dir}/${day}.log":   "x.yaml:5: log-file: ${day} is not known",
		patterns + started + "terminal: maybe":               "x.yaml:5: terminal: expected true or false",
		patterns + "pods: deployment/a\nterminal: true":      "tty: true",
		started + "resigns: down":                            "expected role, or patterns",
		started + "leads: up (term":                          "x.yaml:3: error parsing regexp",
		started + "leads: up|":                               "matches even an empty line",
		"compose: c.yml\ninstances: [a, b]\nrole: GET /":     "expected ports",
	} {
		f, err := parse("x.yaml", []byte(text))
		var got string
		if err == nil {
			s := &System{*f}
			err = s.Check(systems.Processes)
			got = s.Describe().Usual.Faults + "."
		}
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s\nexpected %s\nfound %s", text, want, got)
		}
	}
}
