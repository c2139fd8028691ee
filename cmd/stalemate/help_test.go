package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/watchcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestHelpPagesFitATerminal(t *testing.T) {
	t.Parallel()
	walk(newRoot(), func(c *cobra.Command) {
		for line := range strings.Lines(cli.Refill(c.Long, cli.HelpWidth) + cli.FlagSections(c) + cli.GroupedFlags(c, cli.ListedFlags(c))) {
			if n := len([]rune(strings.TrimSuffix(line, "\n"))); n > cli.HelpWidth {
				t.Errorf("%s --help: %d columns: %s", c.CommandPath(), n, line)
			}
		}
		for _, sub := range c.Commands() {
			if n := len("  ") + max(sub.NamePadding(), len(sub.Name())) + len(" "+sub.Short); n > cli.HelpWidth && !sub.Hidden {
				t.Errorf("%s --help: %d columns for the command %s", c.CommandPath(), n, sub.Name())
			}
		}
	})
}

// walkAll visits every command, also those for an experiment file.
func walkAll(visit func(*cobra.Command)) {
	walk(newRoot(), visit)
	x := experiment.New(new(own.System))
	for _, c := range []*cobra.Command{ofAFile(), runcmd.NewHuntOf(x, "x.yaml"), watchcmd.NewWatchOfFile(x)} {
		visit(cli.WithJudgingFlags(c))
	}
}

func TestEveryFlagOnALongPageHasAGroup(t *testing.T) {
	t.Parallel()
	long := 0
	walkAll(func(c *cobra.Command) {
		flags := cli.ListedFlags(c)
		if len(flags) <= cli.MaxUngroupedFlags {
			return
		}
		long++
		for _, f := range flags {
			if cli.GroupOf(f) == cli.GroupOther {
				t.Errorf("%s --%s has no group: set Group in its setting, or call setFlagGroup where it is defined", c.CommandPath(), f.Name)
			}
		}
	})
	if long == 0 {
		t.Error("no page is long")
	}
}

func TestHelpListsGroupsAndUsualFlagsFirst(t *testing.T) {
	t.Parallel()
	for command, order := range map[string][]string{
		"run etcd": {
			"Cluster:", "  --on ", "  --size ", "  --image ", "  --election-timeout ", "Load:", "  --time ", "  --rate ", "  --settle ",
			"Faults:", "  --schedule ", "  --delay ", "Connection (with --on connect; logins also in containers, pods and hosts):", "  --addr ", "Output:", "  --report ",
		},
		"run kafka":   {"Connection:", "  --addr ", "Load:", "Messages (with --workload log):", "Check:"},
		"hunt etcd":   {"hunt searches etcd", "Search:", "  --time ", "Cluster:", "  --size "},
		"watch kafka": {"Connection:", "  --addr ", "Watch:", "  --time "},
		"run":         {"Usage:"},
		"hunt":        {"Usage:"},
		"watch":       {"Usage:"},
		"diff":        {"Flags:", "  --tolerance ", "  --json "},
	} {
		out, _ := stalemate(t, "", append(strings.Fields(command), "--help-all")...)
		rest := "\n" + out
		for _, want := range order {
			var found bool
			if _, rest, found = strings.Cut(rest, "\n"+want); !found {
				t.Errorf("%s: %q is not where it belongs in\n%s", command, want, out)
				break
			}
		}
	}
}

func TestALongPageExplainsAFewFlagsAndNamesTheOthers(t *testing.T) {
	t.Parallel()
	defined := map[string]bool{}
	walkAll(func(c *cobra.Command) {
		page := cli.FlagSections(c) + " "
		flags := cli.ListedFlags(c)
		for _, f := range flags {
			defined[f.Name] = true
			if !strings.Contains(strings.ReplaceAll(page, "\n", " "), "--"+f.Name+" ") {
				t.Errorf("%s --help does not name --%s", c.CommandPath(), f.Name)
			}
		}
		explained, _, _ := strings.Cut(page, "Other flags, which")
		if n := strings.Count(explained, "\n  -"); len(flags) > cli.MaxExplainedFlags && (n < 5 || n > 14) {
			t.Errorf("%s --help explains %d of %d flags", c.CommandPath(), n, len(flags))
		}
	})
	for _, name := range cli.CommonFlags {
		if !defined[name] {
			t.Errorf("no command has the common flag --%s", name)
		}
	}
}

func TestHelpListsEveryFault(t *testing.T) {
	t.Parallel()
	page, code := stalemate(t, "", "help", "faults")
	if code != exitHolds || !strings.Contains(page, "\"stalemate help faults TOPIC\":\n  etcd, ") {
		t.Fatalf("exit code %d: %s", code, page)
	}
	var named []string
	faults := nemesis.Catalog(nemesis.Settings{})
	var ofRoles []string
	for _, role := range nemesis.RoleIndex(faults) {
		ofRoles = append(append(ofRoles, role.Name), role.Targets...)
	}
	for _, target := range ofRoles {
		if !strings.Contains(page, " "+target) {
			t.Errorf("the target %s is not listed", target)
		}
	}
	for _, e := range nemesis.Index(faults) {
		if !strings.Contains(strings.ReplaceAll(page, "\n", " \n"), "\n  "+e.Name+" ") {
			t.Errorf("%s is not listed", e.Name)
		}
		named = append(named, e.Name)
		for _, target := range slices.Concat(e.Targets, ofRoles) {
			named = append(named, e.Name+"-"+target)
		}
	}
	for _, f := range faults {
		if !slices.Contains(named, f.Name()) {
			t.Errorf("the page does not lead to %s", f.Name())
		}
	}
}

func TestHelpListsTheFaultsOfOneSystem(t *testing.T) {
	t.Parallel()
	for _, x := range []struct{ system, has, lacks string }{
		{"postgres", "failover-kill    kills the primary", "broker-kill"},
		{"kafka-kraft", "broker-kill      kills the broker", "failover-kill"},
		{"etcd", "\n  kill ", "late-push"},
		{"kafka", "need --compose, --containers, --pods or --ssh", "power-loss"},
	} {
		if out, code := stalemate(t, "", "help", "faults", x.system); code != exitHolds || !strings.Contains(out, x.has) || strings.Contains(out, x.lacks) {
			t.Errorf("%s: exit code %d, want %q and not %q in\n%s", x.system, code, x.has, x.lacks, out)
		}
	}
	if out, code := stalemate(t, "", "help", "faults", "etdc"); code != exitUsage {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestAFaultWithoutADescriptionIsListed(t *testing.T) {
	t.Parallel()
	if page := rootcmd.ListFaults([]nemesis.Fault{nemesis.New("new-fault", nil, nil)}, nil); !strings.HasSuffix(page, "\n  new-fault") {
		t.Error(page)
	}
}

func TestTheProgramsHelpGroupsItsCommands(t *testing.T) {
	t.Parallel()
	out, _ := stalemate(t, "", "--help")
	at := -1
	for _, want := range []string{rootcmd.Groups[0].Title, "  run ", rootcmd.Groups[1].Title, "  lab ", "  doctor "} {
		next := strings.Index(out, "\n"+want)
		if next <= at {
			t.Errorf("%q is not where it belongs in\n%s", want, out)
		}
		at = next
	}
	known := map[string]bool{}
	for _, c := range newRoot().Commands() {
		known[c.Name()] = true
	}
	for _, g := range rootcmd.Groups {
		for name := range strings.FieldsSeq(g.Names) {
			if !known[name] {
				t.Errorf("%q groups the command %s, which does not exist", g.Title, name)
			}
		}
	}
}

func TestTheMainHelpPagesAreShortAndNameTheTopicsWithTheRest(t *testing.T) {
	t.Parallel()
	const maxLines = 60
	contentOfTopics := map[string]string{"exit-codes": "bad usage or bad input", "models": "priority-queue", "inputs": "kafka-dump-log"}
	for line, topics := range map[string][]string{
		"--help": {"exit-codes", "models", "inputs"}, "run --help": {"exit-codes"}, "check --help": {"exit-codes", "models", "inputs"},
	} {
		page, _ := stalemate(t, "", strings.Fields(line)...)
		if n := strings.Count(page, "\n"); n > maxLines {
			t.Errorf("%s has %d lines", line, n)
		}
		for _, topic := range topics {
			if !strings.Contains(page, " "+topic) || strings.Contains(page, contentOfTopics[topic]) {
				t.Errorf("%s should name the topic %s, and not repeat it:\n%s", line, topic, page)
			}
		}
	}
	for topic, content := range contentOfTopics {
		if page, _ := stalemate(t, "", "help", topic); !strings.Contains(page, content) {
			t.Errorf("help %s lacks %q:\n%s", topic, content, page)
		}
	}
}

func TestFilled(t *testing.T) {
	t.Parallel()
	for _, x := range []struct{ rule, text, want string }{
		{"a paragraph that fits is left alone", "one\ntwo", "one\ntwo"},
		{"one with a line that is too long is broken anew", "one two three\nfour", "one two\nthree four"},
		{"a list is left alone, however long its lines", "  one two three", "  one two three"},
		{"paragraphs stay apart", "one two three\n\nfour", "one two\nthree\n\nfour"},
		{"a word that is too long has a line for itself", "a onetwothreefour b c d e f", "a\nonetwothreefour\nb c d e f"},
	} {
		if got := cli.Refill(x.text, 10); got != x.want {
			t.Errorf("%s: %q", x.rule, got)
		}
	}
}

// newRoot returns the whole command tree.
func newRoot() *cobra.Command {
	return rootcmd.New([]string{"run", "hunt", "watch", "clean", "doctor", "faults"})
}

func TestHelpAndCompletionKnowTheSystems(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"help run", "run --help", "help watch", "__complete run et", "__complete watch et"} {
		if out, code := stalemate(t, "", strings.Fields(line)...); code != exitHolds || !strings.Contains(out, "etcd") {
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}
}
