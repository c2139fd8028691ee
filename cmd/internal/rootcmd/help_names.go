package rootcmd

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/checkcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/labcmd"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file generates the help topics that list names, such as "stalemate help levels". An error
// message refers to one of these pages when the valid names are too many to print. Each function
// listX returns the text of one page.

// addHelpTopics adds these pages to the root command.
func addHelpTopics(root *cobra.Command) {
	for _, page := range []struct {
		name, about string
		text        func() string
	}{
		{"levels", "The consistency levels", listLevels},
		{"troubles", "The races that --trouble aims at in Kafka", listTroubles},
		{"exit-codes", "What the exit codes mean", listExitCodes},
		{"inputs", "What check reads", func() string { return inputsHelp }},
		{"models", "The data models of histories", listModels},
		{"anomalies", "The kinds of anomaly", listAnomalies},
		{"fields", "The roles of fields in a history", listRoles},
		{"guards", "Protections in the toys push and kraft", listGuards},
		{"settings", "The keys of an experiment file", listSettings},
	} {
		c := &cobra.Command{Use: page.name, Short: page.about}
		c.SetHelpFunc(func(c *cobra.Command, args []string) {
			c.Long = page.text() // built on demand, so that other commands start quickly
			root.HelpFunc()(c, args)
		})
		root.AddCommand(c)
	}
}

// nameColumn is where the descriptions of names begin.
const nameColumn = 26

// listLevels lists the consistency levels in a section for each kind of history. A section has the
// levels that at least one model of that kind can check.
func listLevels() string {
	text := `--require, a policy and the reads of an experiment file take a consistency
level. docs/reference/verdict.md says how the levels relate. The data model of a
history decides which of them apply.`
	for _, subject := range []verdicts.Subject{verdicts.OfObjects, verdicts.OfTransactions, verdicts.OfMessages, verdicts.OfCoordination} {
		levels := slices.DeleteFunc(verdicts.Levels(), func(l verdicts.Level) bool {
			// Ask returns an error if the model cannot be checked for the level.
			canCheck := func(m checker.Model) bool { return m.Subject() == subject && m.Ask(l) == nil }
			return !slices.ContainsFunc(checker.Models(), canCheck)
		})
		meanings := maps.Clone(LevelMeanings)
		if subject == verdicts.OfMessages {
			meanings[verdicts.OrderedLag] = orderedLagOfMessages
		}
		text += cli.HelpSection("Levels of "+string(subject), linesWithMeanings(levels, meanings))
	}
	return text
}

func listExitCodes() string {
	return cli.ExitCodesHelp(map[int]string{
		cli.ExitHolds:     "PASS: a violation could have shown, and nothing was found but what is allowed",
		cli.ExitViolated:  "FAIL: a divergence, a lost write, two unfenced leaders, or a broken level",
		cli.ExitUndecided: "UNDECIDED: one of these is suspected, evidence is missing, or the test could not have failed",
		cli.ExitFailed:    "the run failed, or nothing could be checked",
	}) + `

Clients try each way to read that a system offers, called a read path. Each path
has a promise: the consistency level that it is expected to keep. --require names
another level. A level says how old reads may be, and in which orders they may
come. No level but none excuses a lost write, or a node that has been behind for
45 s when the record ends.

  --allow stale:sync      accept a known weakness, here on the path sync
  --fail-on lost-writes   pass only with evidence that no write was lost
  --max-staleness 200ms   limit the lag that a level allows

"stalemate help policy" shows how to keep these in a file.

For several histories, the most severe code wins, in the order 1, 254, 2, 3, 0.

These are the codes of run, check, hunt and compare.
report exits with 0 once it has written its files, and diff exits with 1 if
something got worse.`
}

func listModels() string {
	return `--model takes a data model. Without it, the model is detected from the operations.
docs/reference/file-formats.md lists the operations of each.` + cli.HelpSection("Models", linesWithMeanings(checkcmd.ModelNames(), ModelMeanings))
}

func listAnomalies() string {
	lines := xslices.ConvertAll(verdicts.Kinds(), func(kind verdicts.Kind) string { return cli.ListItem(string(kind), kind.Text(), nameColumn) })
	return `Verdicts name anomalies by their kind, and so do --allow and a policy.
These also take two names for several kinds: lost-writes, and divergence for all
other results that no single order explains. docs/reference/verdict.md says
which consistency level the main kinds break.` + cli.HelpSection("Kinds of anomaly", lines)
}

// listRoles lists the roles that a field of a history can have, such as the key or the client, with
// the field names and words that are recognized without a mapping.
func listRoles() string {
	text := `--field ROLE=NAME, and "field" in a mapping file, say which field has a role.
docs/reference/file-formats.md explains them. --strict-input needs no mapping for the
names and words below. Case and all but letters and digits do not count, and the name
of a time may end in its unit. A field gets the first role that fits it.`
	for _, kind := range kindsOfLogs {
		text += cli.HelpSection("Roles in "+kind.name+", and the standard names of their fields", listRules(kind.Kind))
	}
	isWithoutNames := func(role string) bool {
		return !slices.ContainsFunc(vocab.Rules, func(r vocab.Rule) bool { return r.Role.String() == role })
	}
	text += cli.HelpSection("Roles that need --field", []string{"  " + strings.Join(xslices.Filter(vocab.RoleNames(), isWithoutNames), ", ")})
	for _, kind := range kindsOfLogs[1:] {
		text += cli.HelpSection("Functions in "+kind.name+", and their standard words", listWords(vocab.Functions[kind.Kind]))
	}
	wordsOfMeaning := map[string]string{}
	for _, word := range slices.Sorted(maps.Keys(vocab.UsualWords)) {
		wordsOfMeaning[vocab.MeaningNames[vocab.UsualWords[word]]] += " " + word
	}
	return text + cli.HelpSection("Events and outcomes, and their standard words", listWords(wordsOfMeaning))
}

const allLogs = vocab.Requests | vocab.Messages | vocab.Locks | vocab.Polls

var kindsOfLogs = []struct {
	vocab.Kind
	name string
}{{allLogs, "all logs"}, {vocab.Requests, "requests"}, {vocab.Messages, "messages"}, {vocab.Locks, "locks and elections"}, {vocab.Polls, "polls of leaders"}}

// roleColumn is where the lists of names and words begin.
const roleColumn = len("  add-and-get  ")

// listRules lists the rules for one kind of log, or those that all kinds share.
func listRules(kind vocab.Kind) (lines []string) {
	for _, rule := range vocab.Rules {
		if rule.Kinds&kind == 0 || (rule.Kinds == allLogs) != (kind == allLogs) {
			continue
		}
		names := strings.Join(rule.Names, ", ")
		if rule.Test != vocab.AnyValues {
			names += "; if it has " + string(rule.Test)
		}
		lines = append(lines, cli.ListItem(rule.Role.String(), names, roleColumn))
	}
	return lines
}

// listWords lists the words for each meaning, which have spaces between them.
func listWords(wordsOf map[string]string) []string {
	return xslices.ConvertAll(slices.Sorted(maps.Keys(wordsOf)), func(meaning string) string {
		return cli.ListItem(meaning, strings.Join(strings.Fields(wordsOf[meaning]), ", "), roleColumn)
	})
}

func listGuards() string {
	return `--guards-off and --guards-on switch protections of the simulated control planes.
"stalemate lab guards" shows what they prevent.

` + labcmd.AddedToKafka + cli.HelpSection("Guards of push", linesWithMeanings(push.GuardNames(), GuardMeanings)) +
		cli.HelpSection("Guards of kraft", linesWithMeanings(kraft.GuardNames(), GuardMeanings)) +
		cli.HelpSection("Optional guards of kraft", linesWithMeanings(kraft.ExtraGuardNames(), GuardMeanings))
}

// linesWithMeanings returns a list entry for each name, with its description if meanings has one.
func linesWithMeanings[S ~string](names []S, meanings map[S]string) []string {
	return xslices.ConvertAll(names, func(name S) string { return cli.ListItem(string(name), meanings[name], nameColumn) })
}

// listSettings lists the keys of an experiment file: the YAML file in which users describe their
// own system, which package own reads.
func listSettings() string {
	keys := own.Keys()
	var flags []string
	x := experiment.New(&own.System{})
	for _, s := range x.Settings() {
		if !slices.Contains(keys, s.Name) {
			flags = append(flags, s.Name)
		}
	}
	slices.Sort(flags)
	return `An experiment file describes a system, and may set the flags of "stalemate run".
docs/reference/experiment-files.md explains the keys. "stalemate init" writes an example.
The keys for pods, hosts and the coordination service of an election, such as namespace,
start-command and store-size, are in docs/reference/experiment.schema.json.` +
		cli.HelpSection("Keys that describe the system", linesWithMeanings(keys, nil)) + cli.HelpSection("Keys that set a flag", linesWithMeanings(flags, nil))
}
