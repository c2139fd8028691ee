package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
)

var nextCommand = regexp.MustCompile(`(?m)^(?:next)? +(stalemate .*)`)

func TestTheNextCommandsWorkAsPrinted(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("the commands are for a shell: ", err)
	}
	path := "PATH=" + filepath.Dir(program(t).Path) + string(os.PathListSeparator) + os.Getenv("PATH")
	dir := folderWith(t, map[string]string{
		"my ops.csv": "client,op,value,start_ms,end_ms,a,b\n1,put,1,1,2,x,y\n1,put,2,3,4,y,x\n2,get,1,5,6,x,x\n",
	})
	run := func(command string) string {
		c := exec.CommandContext(t.Context(), "sh", "-c", command)
		c.Dir = dir
		c.Env = append(os.Environ(), path)
		out, said, code := outcome(t, c)
		if code > exitUndecided {
			t.Errorf("%s: exit code %d\n%s%s", command, code, out, said)
		}
		return out
	}
	for _, first := range []string{
		"stalemate check 'my ops.csv' --ignore a,b",
		"stalemate run push --clients 2 --time 3s --store 'my runs' --fail-on untested",
	} {
		all := nextCommand.FindAllStringSubmatch(run(first), -1)
		if len(all) == 0 {
			t.Errorf("%s names no next command", first)
		}
		for _, next := range all {
			if out := run(next[1]); strings.Contains(out, next[1]+"\n") {
				t.Errorf("%s suggests itself", next[1])
			}
		}
	}
}

func TestNextRepeatsAFlagThatWasRepeated(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"run zookeeper --set a=1 --set b=2,3":      "stalemate run zookeeper --set a=1 --set b=2,3",
		"run etcd --compose a.yml --compose b.yml": "stalemate run etcd --compose a.yml --compose b.yml",
		"run kafka -X a=1 -X b=2":                  "stalemate run kafka --property a=1 --property b=2",

		"run kafka -X SASL.Password=x":             `stalemate run kafka --property 'SASL.Password=${SASL_PASSWORD}'`,
		"run kafka -X url=https://me:x@localhost/": `stalemate run kafka --property 'url=${URL_SECRET}'`,
		"run kafka -X ssl.ca.location=/secrets/ca": "stalemate run kafka --property ssl.ca.location=/secrets/ca",
		"run redis --set requirepass=x":            `stalemate run redis --set 'requirepass=${REQUIREPASS}'`,
	} {
		args := strings.Fields(line)
		c, flags, err := rootcmd.New(args).Find(args)
		if err == nil {
			err = c.ParseFlags(flags)
		}
		if got := cli.ChangedCommand(c, nil, nil); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
