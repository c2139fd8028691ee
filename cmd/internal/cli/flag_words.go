package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// ExperimentFileAnnotation is the key of a command annotation. It is set on the command that runs an
// experiment file, and its value is the file's name.
const ExperimentFileAnnotation = "experiment-file"

// ChangedCommand returns the command line of c without the flags named in leftOut, and with the
// words in added at the end. Positional arguments are not repeated.
func ChangedCommand(c *cobra.Command, leftOut, added []string) string {
	parent := "stalemate run"
	if c.HasParent() {
		parent = c.Parent().CommandPath()
	}
	words := []string{parent, shell.Word(cmp.Or(c.Annotations[ExperimentFileAnnotation], c.Name()))}
	c.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(leftOut, f.Name) {
			words = append(words, flagWords(f)...)
		}
	})
	return strings.Join(append(words, added...), " ")
}

// serveCommand returns the serve command for the store to which c writes its runs.
func serveCommand(c *cobra.Command) string {
	words := []string{"stalemate", "serve"}
	if f := c.Flags().Lookup("store"); f != nil && f.Value.String() != "store" {
		words = append(words, flagWords(f)...)
	}
	return strings.Join(words, " ")
}

// TypedValue returns the value of a flag in the form in which a user would type it.
func TypedValue(f *pflag.Flag) string {
	text := f.Value.String()
	if _, isList := f.Value.(pflag.SliceValue); isList {
		return text[1 : len(text)-1] // without the brackets
	}
	return text
}

// unsplitList is the type of a repeatable flag whose values are not split at commas.
const unsplitList = "stringArray"

// TypedValues is like TypedValue, but returns one value for each time that a user would type the flag.
func TypedValues(f *pflag.Flag) []string {
	if list, isList := f.Value.(pflag.SliceValue); isList && f.Value.Type() == unsplitList {
		return list.GetSlice()
	}
	return []string{TypedValue(f)}
}

// RepeatedValues returns the values of a repeatable setting, one for each use of its flag. It
// returns nil for other settings.
func RepeatedValues(setting systems.Setting) []string {
	switch to := setting.To.(type) {
	case *systems.Repeated:
		return to.Concealed()
	case *systems.Overrides, systems.Lines:
		return strings.Split(setting.String(), "\n")
	}
	return nil
}

// flagWords returns the shell words that set a flag to its current value. NoOptDefVal is pflag's
// value for a flag that is given without one, such as "true" for a boolean.
func flagWords(f *pflag.Flag) (words []string) {
	setting, _ := f.Value.(systems.Setting)
	values := RepeatedValues(setting)
	if f.Value.Type() == unsplitList {
		values = TypedValues(f)
	}
	for _, value := range values {
		words = append(words, "--"+f.Name, shell.Word(value))
	}
	value := TypedValue(f)
	switch {
	case words != nil:
		return words
	case f.NoOptDefVal == "":
		return []string{"--" + f.Name, shell.Word(value)}
	case value == f.NoOptDefVal:
		return []string{"--" + f.Name}
	}
	return []string{"--" + f.Name + "=" + shell.Word(value)}
}
