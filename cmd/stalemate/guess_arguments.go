package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/systems"
)

// This file corrects the guesses that no table can list, because they depend on the user's files.

// latestRun is the newest run in the default store.
const latestRun = "store/latest"

// correctMissingCommand corrects a line that begins with a system or a file.
func (l commandLine) correctMissingCommand() []correction {
	first := l.words[0]
	problem := fmt.Sprintf("no command %q", first)
	switch {
	case isFlag(first):
		return nil
	case isExperiment(first) || experiment.Named(first) != nil:
		return []correction{{l.replaceWords(0, 0, "run"), problem, "To test this system:"}}
	case mayBeHistoryOrRun(first) && strings.ContainsAny(first, "./"): // a bare word is rather a misspelt command
		return []correction{{l.replaceWords(0, 0, "check"), problem, "To check it:"}}
	}
	return nil
}

// correctMissingSystem corrects a line that has a flag or a Compose file at the index where the system belongs.
func (l commandLine) correctMissingSystem(at int) []correction {
	words := l.words
	switch first := words[at]; {
	case isComposeFile(first):
		words = l.replaceWords(at, 0, "--compose")
	case !isFlag(first) || l.asksForHelp():
		return nil
	}
	withSystem := func(name, advice string) []correction {
		if sub, _, _ := l.command.Find([]string{name}); sub == l.command {
			return nil
		}
		return []correction{{slices.Insert(slices.Clone(words), at, name), fmt.Sprintf("expected a system after %q", l.command.CommandPath()), advice}}
	}
	flagged := commandLine{words: words, command: l.command}
	for i := range words {
		f := flagged.flagAt(i)
		if f.name != "--compose" {
			continue
		}
		if system := systemOfComposeFile(f.value); system != "" {
			return withSystem(system, "This Compose file runs "+system+":")
		}
		if isFlag(l.words[at]) {
			return withSystem("zookeeper", "--compose works with "+systems.Either(adoptableSystems())+`. For any other system, "stalemate init" creates an experiment file. For ZooKeeper:`)
		}
	}
	if !isFlag(l.words[at]) {
		return nil // reading it as an experiment explains what to do for other systems
	}
	return withSystem("zookeeper", fmt.Sprintf("%q lists the systems, and says how to test your own. For ZooKeeper:", l.command.CommandPath()+" --help"))
}

// correctArguments corrects a run that is missing or is named without its store, and a Compose file without its flag.
func (l commandLine) correctArguments() []correction {
	if l.asksForHelp() {
		return nil
	}
	command := topCommandName(l.command)
	if len(l.arguments) == 0 && pathExists(latestRun) {
		withLatest := append(slices.Clone(l.words), latestRun)
		switch command {
		case "report", "logs":
			return []correction{{words: withLatest}}
		case "check": // in a script, "check $FILE" with an empty variable must not pass
			return []correction{{withLatest, "expected a history or a run", "To check the latest run:"}}
		}
	}
	for _, i := range l.arguments {
		name := l.words[i]
		inStore := filepath.Join(filepath.Dir(latestRun), name)
		if hasWord("check report logs diff serve", command) && filepath.Base(name) == "latest" && !pathExists(name) && pathExists(inStore) {
			return []correction{{words: l.replaceWords(i, 1, inStore)}}
		}
		if l.command.Flags().Lookup("compose") != nil && isComposeFile(name) {
			return []correction{{l.replaceWords(i, 0, "--compose"), fmt.Sprintf("expected no arguments, found %q", name), "To test the cluster of this Compose file:"}}
		}
	}
	return nil
}

func (l commandLine) asksForHelp() bool {
	return slices.ContainsFunc(l.words, oneOf("-h --help --"+helpAll))
}

func pathExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// mayBeHistoryOrRun reports whether a name may be a history or a run, as opposed to a system or an experiment file.
func mayBeHistoryOrRun(name string) bool {
	return pathExists(name) && !isExperiment(name) && experiment.Named(name) == nil
}

// composeImages returns the image of each service of a Compose file, or nil for any other file.
func composeImages(name string) map[string]string {
	// A pipe can be read only once, and that is left to the command.
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || !isExperiment(name) {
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

// systemOfComposeFile returns the built-in system whose name is in most images of a Compose file, or "". The user
// confirms it by running the command. Kafka wins over ZooKeeper, which then only stores its metadata.
func systemOfComposeFile(name string) string {
	counts := map[string]int{}
	for _, image := range composeImages(name) {
		for _, system := range adoptableSystems() {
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
