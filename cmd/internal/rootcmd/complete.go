package rootcmd

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/checkcmd"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// complete makes shells offer the values of flags that accept one of a few words.
func complete(c *cobra.Command) {
	for _, sub := range c.Commands() {
		complete(sub)
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if words := wordsOf(f); len(words) > 0 {
			// It fails for flags that do not belong to c, or that have completions already.
			_ = c.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
		}
	})
}

// wordsOf returns the words that a flag accepts; nil if it accepts others.
func wordsOf(f *pflag.Flag) (words []string) {
	if s, ok := f.Value.(systems.Setting); ok {
		return slices.Concat(s.Of, s.Such)
	}
	switch f.Name {
	case "model":
		return checkcmd.ModelNames()
	case "require":
		for _, l := range verdicts.Levels() {
			words = append(words, string(l))
		}
	}
	return words
}
