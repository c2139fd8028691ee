package convert

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/sentences"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

const clientGoRecipe = "these lines are from the leader election of Kubernetes's client-go; set --mapping examples/logs/client-go.yaml" + inTheGuide

const untimedElection = "these lines seem to be about a lock or an election, which cannot be checked without times; log the time of each line"

const callsAndReturnsAdvice = "each request seems to have one sentence for its start and one for its end. In each of these patterns, capture the word that says which, " +
	"as in (?P<type>sending) and (?P<type>ok), and give its meaning, as in --word sending=call,ok=ok:\n  "

// withPatternAdvice replaces the error about a log of sentences by a command that reads them.
func (r *reading) withPatternAdvice(o Options, err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	isKnownFormat := r.recipe != "" || (r.OwnNames && r.hasRecords())
	if !ok || r.input.isTrial || isKnownFormat {
		return err
	}
	isText := !r.hasRecords() && r.FormatName != "csv" && bad.Line == 0
	if len(o.Patterns) > 0 {
		if isText {
			bad.Message = "no line matches a --pattern with named groups, such as (?P<key>\\S+)"
		}
		return err
	}
	lines := r.input.readSentences()
	s := sentences.Suggest(lines)
	switch {
	case slices.ContainsFunc(lines, isFromClientGo):
		bad.Message = clientGoRecipe
	case len(s.Groups) == 0:
	case !isText && !r.input.canBeReadWith(o, s): // the error is about the fields that the lines have
	case s.NeedsTimes && !slices.ContainsFunc(lines, hasTime):
		bad.Line = 0
		bad.Message = untimedElection + ". If the lines do have one, add a group such as (?P<time>\\S+) to each of these patterns:\n  " + s.FormatFlags()
	case s.LacksDurations && slices.ContainsFunc(lines, sentences.Line.SaysCall):
		bad.Line = 0
		bad.Message = callsAndReturnsAdvice + s.FormatFlags()
	default:
		bad.Line = 0
		bad.Message = r.input.describePatterns(o, s)
		if s.LacksDurations && !o.AllowsUntimed && !slices.ContainsFunc(lines, hasTime) {
			bad.Message += "\nThe lines have no times. If the requests ran one at a time, add --order file. Otherwise log the time and the duration of each."
		}
	}
	return err
}

// adviseOnSentences returns a command with patterns if the functions of a history are whole sentences, and otherwise "".
func (in *input) adviseOnSentences(o Options, h *histories.History) string {
	hasSentences := slices.ContainsFunc(h.Functions, func(name string) bool { return strings.Contains(name, " ") })
	if !hasSentences || in.isTrial || len(o.Patterns) > 0 {
		return ""
	}
	if s := sentences.Suggest(in.readSentences()); in.canBeReadWith(o, s) {
		return in.describePatterns(o, s)
	}
	return ""
}

func hasTime(line sentences.Line) bool {
	return slices.ContainsFunc(line.Fields, vocab.NamesTimeOfLine)
}

func isFromClientGo(line sentences.Line) bool {
	return strings.Contains(strings.ToLower(line.Text), "attempting to acquire leader lease")
}

// readSentences returns the first lines of all sources.
func (in *input) readSentences() (lines []sentences.Line) {
	for _, source := range in.sources {
		if source.Reopen != nil {
			source.Text = nil
			_ = source.WithText(func(t split.Text) error { // the real reading reports errors
				lines = append(lines, split.Sentences(t)...)
				return nil
			})
		}
	}
	return lines
}

// canBeReadWith reports whether some patterns make a history of the first records.
func (in *input) canBeReadWith(o Options, s sentences.Suggestion) bool {
	if len(s.Groups) < 2 { // a verb alone is no sentence
		return false
	}
	o.Mapping = o.With(s.Mapping)
	trial := &input{sources: in.sources, late: make([][]split.Record, len(in.sources)), records: SampleSize, isTrial: true}
	_, _, err := trial.readHistory(o)
	return err == nil
}

func (in *input) describePatterns(o Options, s sentences.Suggestion) string {
	command := checkCommand(in.sources)
	return fmt.Sprintf("the lines are sentences, which need a --pattern to name their fields. These patterns are made from your lines. "+
		"Check that the groups %s capture the right words, and that any pattern without a group leaves out only what does not matter. Then run:\n  %s %s", strings.Join(s.Groups, ", "), command, s.With(o.Mapping).FormatFlags())
}
