package convert

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/templates"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Plain text needs a pattern for each kind of line. This file prints these patterns. It does not guess what their
// variable parts are, since a wrong guess could pass a broken log.

// knownLogs are logs of sentences for which we have a mapping.
var knownLogs = []struct {
	sign   *regexp.Regexp
	recipe string
}{
	{regexp.MustCompile(`(?i)attempting to acquire leader lease`), "these lines are from the leader election of Kubernetes's client-go; set --mapping examples/logs/client-go.yaml"},
	{regexp.MustCompile(`"[A-Z]+ /\S* HTTP/[\d.]+" \d{3} `), "this is an access log like that of nginx; set --mapping examples/logs/nginx.yaml"},
}

// adviseOnSentences returns a command that reads the files if their lines are sentences, and otherwise "".
func (in *input) adviseOnSentences(r *reading) string {
	hasKnownFormat := len(r.options.Patterns) > 0 || r.options.Format != histories.Auto || r.records.isUntimed
	if hasKnownFormat || (r.plan != nil && hasFieldForFunction(r.plan)) {
		return ""
	}
	sentences := in.readSentences()
	for _, known := range knownLogs {
		if slices.ContainsFunc(sentences, known.sign.MatchString) {
			return known.recipe + inTheGuide
		}
	}
	groups := templates.Group(sentences)
	hasVariables := slices.ContainsFunc(groups, func(t templates.Template) bool { return len(t.Variables) > 0 })
	// If the sentences are the messages of a structured log, most may have no numbers in them. --function reads these.
	hasMessages := r.plan != nil && r.plan.Has(vocab.Function)
	if !hasVariables || (hasMessages && 2*xslices.Count(sentences, hasNumbers) < len(sentences)) {
		return ""
	}
	timeField := string(logprefix.LoggerTime)
	if r.plan != nil && r.plan.Has(vocab.Time) {
		timeField = r.plan.Fields[vocab.Time].String()
	}
	return describeTemplates(checkCommand(in.sources), timeField, sentences, groups)
}

func hasNumbers(sentence string) bool { return logprefix.HasDigit(split.WithoutPairs(sentence)) }

// hasFieldForFunction reports whether the functions are in a field other than the message of a logger.
func hasFieldForFunction(p *plan.Plan) bool {
	return p.Has(vocab.Function) && !slices.ContainsFunc(p.Fields[vocab.Function].Names(), lexicon.IsMessageField)
}

// readSentences returns the sentences of the first lines of all sources.
func (in *input) readSentences() (sentences []string) {
	for _, source := range in.sources {
		source.Text = nil
		_ = source.WithText(func(t split.Text) error { // the real reading reports errors
			sentences = append(sentences, split.Sentences(t)...)
			return nil
		})
	}
	return sentences
}

func checkCommand(sources []split.Source) string {
	command := "stalemate check"
	for _, s := range sources {
		command += " " + shell.Word(cmp.Or(s.Argument, s.Name))
	}
	if len(sources) > 1 {
		command += " --merge"
	}
	return command
}

// describeTemplates lists the kinds of lines, and completes a command with a pattern for each.
func describeTemplates(command, timeField string, sentences []string, groups []templates.Template) string {
	const maxKinds = 30
	var text strings.Builder
	text.WriteString("the lines are sentences, which need a --pattern to name their parts. Their kinds are:")
	kind := likeliestKind(groups)
	arguments := []string{command}
	unknownWords := ""
	for i, t := range groups[:min(len(groups), maxKinds)] {
		fmt.Fprintf(&text, "\n%d. %s like: %.200s", i+1, english.Count(t.Count, "line"), secrets.Hide(sentences[t.First]))
		for j, values := range t.Variables {
			fmt.Fprintf(&text, "\n     part %d: %.100s", j+1, strings.Join(values, ", "))
		}
		flags := mapping.Mapping{Patterns: []string{t.Pattern}}
		if len(t.Variables) == 0 {
			flags.Patterns = []string{t.Use}
		}
		// The first word of "load test started" looks like a function too, so the user confirms each phrase.
		if vocab.FunctionOf(kind, t.Words) == "" || strings.Contains(t.Words, " ") {
			flags.Functions = map[string]string{t.Words: mapping.AnyFunction}
			unknownWords = "\n" + legendOfFunctions
		}
		arguments = append(arguments, flags.FormatFlags())
	}
	if len(groups) > maxKinds {
		fmt.Fprintf(&text, "\nThe command below then shows the other %d kinds.", len(groups)-maxKinds)
	}
	fmt.Fprintf(&text, "\nName the parts in this command, and run it. The time, the thread and pairs such as a=1 are read without a pattern.\n  %s", strings.Join(arguments, " \\\n    "))
	text.WriteString("\n" + legendOfParts)
	fmt.Fprintf(&text, "\nIf requests have a duration, add %s if the time of a line is their end, or else %s.",
		mapping.FieldFlag(vocab.Return.String(), timeField), mapping.FieldFlag(vocab.Call.String(), timeField))
	text.WriteString(unknownWords)
	text.WriteString("\nWith --save-mapping FILE the flags are saved for --mapping FILE.")
	return text.String()
}

// likeliestKind returns the kind of log that has a function for the most kinds of lines.
func likeliestKind(groups []templates.Template) vocab.Kind {
	known := func(kind vocab.Kind) int {
		return xslices.Count(groups, func(t templates.Template) bool { return vocab.FunctionOf(kind, t.Words) != "" })
	}
	return slices.MaxFunc([]vocab.Kind{vocab.Requests, vocab.Locks, vocab.Messages}, func(a, b vocab.Kind) int { return known(a) - known(b) })
}
