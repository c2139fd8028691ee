package commandline

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file corrects command lines before cobra parses them. A guess is something that a newcomer
// types and that stalemate would refuse. Guesses are replaced one at a time, until none is left:
//
//	stalemate test zk --duration 30
//	stalemate run zk --duration 30           correctSubcommand
//	stalemate run zookeeper --duration 30    correctSubcommand
//	stalemate run zookeeper --time 30        correctFlag
//	stalemate run zookeeper --time 30s       correctValue
//
// These functions look a word up in the tables of guesses.go, through matchGuesses. Mistakes in a
// command's arguments, such as a missing run, are corrected in guess_arguments.go.

// Execute runs a command line. If the meaning of every guess on it is certain, execute prints the
// corrected line and runs it. Otherwise it runs nothing, and returns an error that suggests
// corrected lines.
func Execute(ctx context.Context, root *cobra.Command, words []string) error {
	line := parseLine(root, words)
	for found := line.corrections(); len(found) > 0; found = line.corrections() {
		if found[0].advice != "" {
			return errors.New(found[0].problem + ". " + line.formatAdvice(found))
		}
		line = parseLine(root, found[0].words)
	}
	if !slices.Equal(line.words, words) {
		fmt.Fprintln(root.ErrOrStderr(), "stalemate: taken as:", line)
	}
	if found := line.adviceOnMisleadingValue(); len(found) > 0 {
		// Print the advice last, so that the command's output does not scroll it out of sight.
		defer func() { _ = cli.PrintMessage(root.ErrOrStderr(), line.formatAdvice(found)) }()
	}
	root.SetArgs(append([]string{}, line.words...)) // for nil, cobra would read os.Args
	return root.ExecuteContext(ctx)
}

// commandLine holds the words after the program's name, classified as far as that is possible
// before cobra parses them.
type commandLine struct {
	words   []string
	command *cobra.Command
	// flags are the flags on the line, up to and including the first unknown one. Parsing stops
	// there, because it is unclear whether the next word is that flag's value.
	flags []typedFlag
	// arguments are the indexes of the words that are neither a flag, nor its value, nor a command's name.
	arguments []int
}

// typedFlag is a flag as the user typed it. It is also used for a guessed command and the word
// after it, as in "list faults".
type typedFlag struct {
	index       int         // in commandLine.words
	name, value string      // the name includes its dashes
	isJoined    bool        // as in --name=value
	definition  *pflag.Flag // nil if the command does not have it
}

// correction is a command line in which one guess has been replaced.
type correction struct {
	words []string
	// problem says what is wrong with the typed line. advice is set if the correction is uncertain,
	// and must only be suggested. See guess.advice.
	problem, advice string
}

// parseLine finds the command that words name, and sorts the other words into flags and arguments.
func parseLine(root *cobra.Command, words []string) commandLine {
	l := commandLine{words: words}
	l.command, _, _ = root.Find(words) // cobra reports its error later
	l.command.InheritedFlags()         // as a side effect, merges the parents' flags into Flags()
	// names counts the command names that are still to be skipped: two for "run etcd".
	names := strings.Count(l.command.CommandPath(), " ")
	flagsEnded := false
	for i := 0; i < len(words); i++ {
		switch {
		case words[i] == "--" && !flagsEnded:
			flagsEnded = true
		case isFlag(words[i]) && !flagsEnded:
			f := l.flagAt(i)
			l.flags = append(l.flags, f)
			if f.definition == nil {
				return l
			}
			// pflag sets NoOptDefVal for flags that need no value. For other flags, skip the value.
			if f.definition.NoOptDefVal == "" && !f.isJoined {
				i++
			}
		case names > 0:
			names--
		default:
			l.arguments = append(l.arguments, i)
		}
	}
	return l
}

func isFlag(word string) bool { return len(word) > 1 && word[0] == '-' }

// flagAt parses the word at index i as a flag. Unless it has the form --name=value, the next word
// is taken as its value, provided that word is not a flag.
func (l commandLine) flagAt(i int) typedFlag {
	f := typedFlag{index: i}
	f.name, f.value, f.isJoined = strings.Cut(l.words[i], "=")
	if !f.isJoined && i+1 < len(l.words) && !isFlag(l.words[i+1]) {
		f.value = l.words[i+1]
	}
	// correctSubcommand also passes words that are not flags.
	if !isFlag(f.name) {
		return f
	}
	if long, ok := strings.CutPrefix(f.name, "--"); ok {
		f.definition = l.command.Flags().Lookup(long)
		return f
	}
	short := l.command.Flags().ShorthandLookup(f.name[1:2])
	switch {
	case len(f.name) == 2:
		f.definition = short
	case short != nil && short.NoOptDefVal == "": // as in -oreport.html
		return typedFlag{index: i, name: f.name[:2], value: l.words[i][2:], isJoined: true, definition: short}
	}
	return f
}

// String returns the line as it can be pasted into a shell, without secrets.
func (l commandLine) String() string {
	words := []string{"stalemate"}
	for i, word := range secrets.ConcealArguments(l.words) {
		// In "run FILE.yaml", the second word is a generated subcommand. Show the file instead.
		if file := l.command.Annotations[cli.ExperimentFileAnnotation]; i == 1 && file != "" {
			word = file
		}
		words = append(words, shell.Word(word))
	}
	return strings.Join(words, " ")
}

// formatAdvice returns the advice of each correction, followed by the command line to type. It
// stops at the first correction that has no advice. If a suggested line still has guesses, each is
// replaced with its likeliest meaning, so that the user can paste the line.
func (l commandLine) formatAdvice(found []correction) string {
	var lines []string
	for _, c := range found {
		if c.advice == "" {
			break
		}
		corrected := parseLine(l.command.Root(), c.words)
		for more := corrected.corrections(); len(more) > 0; more = corrected.corrections() {
			corrected = parseLine(l.command.Root(), more[0].words)
		}
		lines = append(lines, c.advice, "    "+corrected.String())
	}
	return strings.Join(lines, "\n")
}

// corrections returns the ways to replace the first guess on the line, the likeliest first.
func (l commandLine) corrections() []correction {
	if l.expectsSubcommand() {
		return l.correctSubcommand()
	}
	for _, f := range l.flags {
		if f.definition == nil {
			return l.correctFlag(f)
		}
		if found := l.correctValue(f); len(found) > 0 {
			return found
		}
	}
	return l.correctArguments()
}

// expectsSubcommand reports whether the line stops at a command that needs a subcommand, a system,
// an experiment file or a help topic, such as "lab" or "run". The flags on such a line cannot be
// checked, because they belong to a command that is not known yet.
func (l commandLine) expectsSubcommand() bool {
	return l.command.Annotations[cli.GroupAnnotation] != "" || l.command.DisableFlagParsing || l.command.Name() == "help"
}

// correctSubcommand corrects the word at which expectsSubcommand expects a name.
func (l commandLine) correctSubcommand() []correction {
	next := strings.Count(l.command.CommandPath(), " ") // the index of the word after the command
	if next >= len(l.words) {
		return nil
	}
	word := l.flagAt(next)
	if found := l.matchGuesses(commandGuesses, word, l.command.Name(), fmt.Sprintf("no command %q", word.name)); len(found) > 0 {
		return found
	}
	if !l.command.HasParent() {
		return l.correctMissingCommand()
	}
	if l.command.DisableFlagParsing { // run and hunt, which also take an experiment file
		return l.correctMissingSystem(next)
	}
	return nil
}

// correctFlag corrects a flag that the command does not have. It first tries the usual spelling of
// the same name, and then the table flagGuesses.
func (l commandLine) correctFlag(f typedFlag) []correction {
	name := normalizeName(strings.TrimLeft(f.name, "-"))
	if len(name) > 1 && l.command.Flags().Lookup(name) != nil { // as in -time and --fail_on
		return []correction{{words: l.replaceWords(f.index, 1, "--"+name+l.words[f.index][len(f.name):])}}
	}
	problem := "no flag " + f.name
	// The table has long flags only in their usual spelling, so look up -duration as --duration.
	if len(name) > 1 {
		f.name = "--" + name
	}
	return l.matchGuesses(flagGuesses, f, cli.TopCommandName(l.command), problem)
}

// correctValue corrects a value that a known flag would refuse. It first tries the table
// valueGuesses. If the value is a list of names, it then replaces each name that is in the table
// synonyms: "--faults crash,pause" becomes "--faults kill,pause".
func (l commandLine) correctValue(f typedFlag) []correction {
	if found := l.matchGuesses(valueGuesses, f, cli.TopCommandName(l.command), "cannot use "+f.name+" "+f.value); len(found) > 0 {
		return found
	}
	others, takesNames := Synonyms[f.definition.Name]
	// An experiment file can define faults with any name, so those names are left alone.
	mayBeOwnFault := f.definition.Name == "faults" && l.command.Annotations[cli.ExperimentFileAnnotation] != ""
	if !takesNames || mayBeOwnFault || !listOfNames.MatchString(f.value) {
		return nil
	}
	names := strings.Split(normalizeName(f.value), ",")
	for i, name := range names {
		if canonical, ok := others[name]; ok {
			names[i] = canonical
		}
	}
	value := strings.Join(names, ",")
	if value == f.value {
		return nil
	}
	return []correction{{words: l.replaceWords(f.index, f.wordCount(), f.name, value)}}
}

var listOfNames = regexp.MustCompile(`^[A-Za-z_,-]+$`)

// normalizeName converts a name to lower case, and its underscores to dashes.
func normalizeName(name string) string { return strings.ReplaceAll(strings.ToLower(name), "_", "-") }

// adviceOnMisleadingValue returns advice on a flag that is valid, but may not do what the user
// thinks. For example, "run --timeout 1m" limits only the check, and the user may have meant
// --time. There is no advice if the line has the recommended flag too. The caller prints the
// advice, and runs the line unchanged.
func (l commandLine) adviceOnMisleadingValue() []correction {
	isOnLine := func(g guess) bool {
		return slices.ContainsFunc(l.flags, func(f typedFlag) bool { return hasWord(g.replacement, f.name) })
	}
	table := slices.DeleteFunc(slices.Clone(misleadingValues), isOnLine)
	for _, f := range l.flags {
		if found := l.matchGuesses(table, f, cli.TopCommandName(l.command), ""); len(found) > 0 {
			return found
		}
	}
	return nil
}

// matchGuesses returns a correction for each entry of table that matches the typed flag or word f.
// command is the name of the command after which f was typed. problem says what is wrong with f,
// and is copied into the corrections.
func (l commandLine) matchGuesses(table []guess, f typedFlag, command, problem string) (found []correction) {
	for _, g := range table {
		if !g.matches(f, command) {
			continue
		}
		replacement := g.expand(f.name, f.value)
		// Do not suggest a flag that this command does not have either.
		if flag, ok := strings.CutPrefix(g.replacement, "--"); ok && l.command.Flags().Lookup(strings.Fields(flag)[0]) == nil {
			continue
		}
		// Replace the typed word, and its value if the entry covers that too.
		length := 1
		if g.takesValue() {
			length = f.wordCount()
		}
		found = append(found, correction{words: l.replaceWords(f.index, length, replacement...), problem: problem, advice: g.advice})
	}
	return found
}

// matches reports whether the entry applies to what the user typed after the named command.
func (g guess) matches(f typedFlag, command string) bool {
	switch {
	case !hasWord(g.typed, f.name):
		return false
	case g.commands != "" && !hasWord(g.commands, command):
		return false
	case g.accepts != nil && !g.accepts(f.value):
		return false
	case f.value == "" && strings.Contains(g.replacement, "{value}"): // the replacement needs a value
		return false
	case f.isJoined && !g.takesValue(): // the value would be lost, as in --docker=false
		return false
	}
	return true
}

// wordCount returns how many words of the line the flag and its value take.
func (f typedFlag) wordCount() int {
	if f.isJoined || f.value == "" {
		return 1
	}
	return 2
}

// replaceWords returns a copy of the line's words, in which others take the place of length words
// starting at index at.
func (l commandLine) replaceWords(at, length int, others ...string) []string {
	return slices.Concat(l.words[:at], others, l.words[at+length:])
}
