package commandline

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A guess is a command line that is invalid as typed, but whose intent can be recognized (see
// command_line.go). This file corrects the guesses that the tables in guesses.go cannot list,
// because they depend on the user's files.
//
// Each method returns the possible corrections, or nil. A correction has the corrected words of the
// command line. If it also has advice, stalemate only suggests these words, and otherwise it runs
// them at once.
//
// The call replaceWords(i, n, w) returns the line with the n words from index i replaced by w. So
// with n = 0, it inserts w.

// latestRun is the link to the newest run in the default store.
const latestRun = "store/latest"

// correctMissingCommand corrects a line that has no command: it suggests "run zookeeper" for
// "zookeeper", and "check history.jsonl" for "history.jsonl".
func (l commandLine) correctMissingCommand() []correction {
	first := l.words[0]
	problem := fmt.Sprintf("no command %q", first)
	switch {
	case isFlag(first):
		return nil
	case IsExperiment(first) || experiment.Named(first) != nil:
		return []correction{{words: l.replaceWords(0, 0, "run"), problem: problem, advice: "To test this system:"}}
	case mayBeHistoryOrRun(first) && strings.ContainsAny(first, "./"): // a bare word is more likely a misspelt command
		return []correction{{words: l.replaceWords(0, 0, "check"), problem: problem, advice: "To check it:"}}
	}
	return nil
}

// correctMissingSystem corrects a line such as "run --time 30s" or "run compose.yml", which has a
// flag or a Compose file where the name of a system belongs. at is the index of that word.
func (l commandLine) correctMissingSystem(at int) []correction {
	words := l.words
	switch first := words[at]; {
	case isComposeFile(first):
		words = l.replaceWords(at, 0, "--compose")
	case !isFlag(first) || l.asksForHelp():
		return nil
	}
	// withSystem inserts the name of a system, if the command has a subcommand for it.
	withSystem := func(name, advice string) []correction {
		if sub, _, _ := l.command.Find([]string{name}); sub == l.command {
			return nil
		}
		return []correction{{words: slices.Insert(slices.Clone(words), at, name), problem: fmt.Sprintf("expected a system after %q", l.command.CommandPath()), advice: advice}}
	}
	// Look for --compose, whether the user typed it or it was inserted above.
	startsWithFlag := isFlag(l.words[at])
	flagged := commandLine{words: words, command: l.command}
	for i := range words {
		f := flagged.flagAt(i)
		if f.name != "--compose" {
			continue
		}
		if system := systemOfComposeFile(f.value); system != "" {
			return withSystem(system, "This Compose file runs "+system+":")
		}
		if startsWithFlag {
			return withSystem("zookeeper", "--compose works with "+systems.Either(cli.AdoptableSystems())+`. For any other system, "stalemate init" creates an experiment file. For ZooKeeper:`)
		}
	}
	if !startsWithFlag {
		// The Compose file has no known system. The command will try to read it as an experiment
		// file, and that error explains what to do.
		return nil
	}
	return withSystem("zookeeper", fmt.Sprintf("%q lists the systems, and says how to test your own. For ZooKeeper:", l.command.CommandPath()+" --help"))
}

// correctArguments corrects three mistakes in a command's arguments: no run is named, "latest" is
// written for "store/latest", or a Compose file lacks --compose.
func (l commandLine) correctArguments() []correction {
	if l.asksForHelp() {
		return nil
	}
	command := cli.TopCommandName(l.command)
	if len(l.arguments) == 0 && PathExists(latestRun) {
		withLatest := append(slices.Clone(l.words), latestRun)
		switch command {
		case "report", "logs":
			return []correction{{words: withLatest}}
		case "check": // in a script, "check $FILE" with an empty variable must not pass
			return []correction{{words: withLatest, problem: "expected a history or a run", advice: "To check the latest run:"}}
		}
	}
	for _, i := range l.arguments {
		name := l.words[i]
		inStore := filepath.Join(filepath.Dir(latestRun), name)
		takesRuns := hasWord("check report logs diff serve", command)
		if takesRuns && filepath.Base(name) == "latest" && !PathExists(name) && PathExists(inStore) {
			return []correction{{words: l.replaceWords(i, 1, inStore)}}
		}
		if l.command.Flags().Lookup("compose") != nil && isComposeFile(name) {
			return []correction{{words: l.replaceWords(i, 0, "--compose"), problem: fmt.Sprintf("expected no arguments, found %q", name), advice: "To test the cluster of this Compose file:"}}
		}
	}
	return nil
}

func (l commandLine) asksForHelp() bool {
	return slices.ContainsFunc(l.words, oneOf("-h --help --"+cli.HelpAll))
}

func PathExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// mayBeHistoryOrRun reports whether name is an existing path that is neither an experiment file nor
// the name of a built-in system.
func mayBeHistoryOrRun(name string) bool {
	return PathExists(name) && !IsExperiment(name) && experiment.Named(name) == nil
}

// composeImages returns the image of each service of a Compose file, or nil for any other file.
func composeImages(name string) map[string]string {
	// Do not touch a pipe: it can be read only once, and the command itself needs it.
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || !IsExperiment(name) {
		return nil
	}
	text, err := os.ReadFile(name)
	var file struct {
		Services map[string]struct{ Image string }
	}
	if err != nil || yaml.Unmarshal(text, &file) != nil {
		return nil
	}
	images := map[string]string{}
	for service, settings := range file.Services {
		if settings.Image != "" {
			images[service] = settings.Image
		}
	}
	return images
}

func isComposeFile(name string) bool { return len(composeImages(name)) > 0 }

// systemOfComposeFile returns the built-in system whose name occurs in the most images of a Compose
// file, or "". This is only a heuristic, so the result is suggested and never run. Kafka wins over
// ZooKeeper, because a project with both uses ZooKeeper only for Kafka's metadata.
func systemOfComposeFile(name string) string {
	counts := map[string]int{}
	for _, image := range composeImages(name) {
		for _, system := range cli.AdoptableSystems() {
			if strings.Contains(filepath.Base(image), system) {
				counts[system]++
			}
		}
	}
	if counts["kafka"] > 0 {
		delete(counts, "zookeeper")
	}
	var likeliest string
	for _, system := range slices.Sorted(maps.Keys(counts)) {
		if counts[system] > counts[likeliest] {
			likeliest = system
		}
	}
	return likeliest
}
