package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/secrets"
	"github.com/stalemate-io/stalemate/internal/shell"
)

// execute runs a command line. It first replaces the guesses whose meaning is certain, and says so. For an
// uncertain guess it runs nothing, and the error has the corrected command line.
func execute(ctx context.Context, root *cobra.Command, words []string) error {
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
		// After the output, which would scroll it out of sight.
		defer func() { _ = printMessage(root.ErrOrStderr(), line.formatAdvice(found)) }()
	}
	root.SetArgs(append([]string{}, line.words...)) // for nil, cobra would read os.Args
	return root.ExecuteContext(ctx)
}

// commandLine is what follows the program's name, divided as far as that is possible before cobra parses it.
type commandLine struct {
	words   []string
	command *cobra.Command
	// flags end with the first one that the command does not have, since that may or may not take a value.
	flags []typedFlag
	// arguments are the indexes of the words that are neither a flag, nor its value, nor a command's name.
	arguments []int
}

// typedFlag is a flag on a command line, or any other word that may be followed by a value.
type typedFlag struct {
	index       int
	name, value string      // the name has its dashes
	isJoined    bool        // as in --name=value
	definition  *pflag.Flag // nil if the command does not have it
}

// correction is a command line in which one guess has been replaced.
type correction struct {
	words           []string
	problem, advice string // see guess.advice
}

func parseLine(root *cobra.Command, words []string) commandLine {
	l := commandLine{words: words}
	l.command, _, _ = root.Find(words) // cobra reports its error later
	l.command.InheritedFlags()         // adds them to its flags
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

func (l commandLine) flagAt(i int) typedFlag {
	f := typedFlag{index: i}
	f.name, f.value, f.isJoined = strings.Cut(l.words[i], "=")
	if !f.isJoined && i+1 < len(l.words) && !isFlag(l.words[i+1]) {
		f.value = l.words[i+1]
	}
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
		if file := l.command.Annotations[experimentFile]; i == 1 && file != "" {
			word = file
		}
		words = append(words, shell.Word(word))
	}
	return strings.Join(words, " ")
}

// formatAdvice returns the advice of each correction, followed by its command line without any guesses.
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

// expectsSubcommand reports whether the line has not yet named the command that does the work. The flags
// on such a line belong to a command that is unknown.
func (l commandLine) expectsSubcommand() bool {
	return l.command.Annotations[group] != "" || l.command.DisableFlagParsing || l.command.Name() == "help"
}

func (l commandLine) correctSubcommand() []correction {
	next := strings.Count(l.command.CommandPath(), " ")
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
	if l.command.DisableFlagParsing {
		return l.correctMissingSystem(next)
	}
	return nil
}

// correctFlag corrects a flag that the command does not have.
func (l commandLine) correctFlag(f typedFlag) []correction {
	name := normalizeName(strings.TrimLeft(f.name, "-"))
	if len(name) > 1 && l.command.Flags().Lookup(name) != nil { // as in -time and --fail_on
		return []correction{{words: l.replaceWords(f.index, 1, "--"+name+l.words[f.index][len(f.name):])}}
	}
	problem := "no flag " + f.name
	if len(name) > 1 {
		f.name = "--" + name
	}
	return l.matchGuesses(flagGuesses, f, topCommandName(l.command), problem)
}

// correctValue corrects a value that a flag would refuse.
func (l commandLine) correctValue(f typedFlag) []correction {
	if found := l.matchGuesses(valueGuesses, f, topCommandName(l.command), "cannot use "+f.name+" "+f.value); len(found) > 0 {
		return found
	}
	others, takesNames := synonyms[f.definition.Name]
	mayBeOwnFault := f.definition.Name == "faults" && l.command.Annotations[experimentFile] != ""
	if !takesNames || mayBeOwnFault || !listOfNames.MatchString(f.value) {
		return nil
	}
	names := strings.Split(normalizeName(f.value), ",")
	for i, name := range names {
		if usual, ok := others[name]; ok {
			names[i] = usual
		}
	}
	value := strings.Join(names, ",")
	if value == f.value {
		return nil
	}
	return []correction{{words: l.replaceWords(f.index, f.wordCount(), f.name, value)}}
}

var listOfNames = regexp.MustCompile(`^[A-Za-z_,-]+$`)

func normalizeName(name string) string { return strings.ReplaceAll(strings.ToLower(name), "_", "-") }

// adviceOnMisleadingValue returns the advice for the first flag that is among the misleadingValues.
func (l commandLine) adviceOnMisleadingValue() []correction {
	isOnLine := func(g guess) bool {
		return slices.ContainsFunc(l.flags, func(f typedFlag) bool { return hasWord(g.replacement, f.name) })
	}
	table := slices.DeleteFunc(slices.Clone(misleadingValues), isOnLine)
	for _, f := range l.flags {
		if found := l.matchGuesses(table, f, topCommandName(l.command), ""); len(found) > 0 {
			return found
		}
	}
	return nil
}

// matchGuesses returns a correction for each entry of a table that applies to a word in a command.
func (l commandLine) matchGuesses(table []guess, f typedFlag, command, problem string) (found []correction) {
	for _, g := range table {
		if !hasWord(g.typed, f.name) || (g.commands != "" && !hasWord(g.commands, command)) {
			continue
		}
		if (g.accepts != nil && !g.accepts(f.value)) || (strings.Contains(g.replacement, "{value}") && f.value == "") {
			continue
		}
		if f.isJoined && !g.takesValue() { // as in --docker=false
			continue
		}
		replacement := g.expand(f.name, f.value)
		if flag, ok := strings.CutPrefix(g.replacement, "--"); ok && l.command.Flags().Lookup(strings.Fields(flag)[0]) == nil {
			continue
		}
		length := 1
		if g.takesValue() {
			length = f.wordCount()
		}
		found = append(found, correction{words: l.replaceWords(f.index, length, replacement...), problem: problem, advice: g.advice})
	}
	return found
}

// wordCount returns the number of words that the flag and its value take.
func (f typedFlag) wordCount() int {
	if f.isJoined || f.value == "" {
		return 1
	}
	return 2
}

// replaceWords returns the words of the line, with others in place of some.
func (l commandLine) replaceWords(at, length int, others ...string) []string {
	return slices.Concat(l.words[:at], others, l.words[at+length:])
}

// topCommandName returns the name of a command without its subcommands: run for "run etcd".
func topCommandName(c *cobra.Command) string {
	for c.HasParent() && c.Parent().HasParent() {
		c = c.Parent()
	}
	return c.Name()
}
