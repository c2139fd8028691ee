package checkcmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// This file has the flags that say how to parse a history, and the functions that read a history
// from the command's inputs (see inputs.go). Package formats detects most layouts by itself. The
// flags are for what it cannot detect, such as unusual names of fields.

// readFlags holds the values of these flags.
type readFlags struct {
	keyed             bool
	unit, order       string
	durationUnit      string
	leaderPer         string
	offsetReset       string
	clockError        time.Duration
	fields, functions pairsValue
	words, returns    pairsValue
	ignore, skip      []string
	ignoreFiles       []string
	patterns          []string
	mapping           string
	set               *pflag.FlagSet
	// otherFormats are further values that the command's --format accepts, such as kafka-logs. They
	// are only used to suggest a format after a typo.
	otherFormats []string
}

// explainsLines reports whether the user says what the lines of the input mean. It is then a history, even if a client of
// Kafka has added lines to it.
func (f *readFlags) explainsLines() bool {
	return f.mapping != "" || len(f.patterns)+len(f.fields)+len(f.functions) > 0
}

func (f *readFlags) bind(command *pflag.FlagSet) {
	f.set = pflag.NewFlagSet("spelling", pflag.ContinueOnError)
	f.set.BoolVar(&f.keyed, "keyed", false, "read each value as a pair [key value] (default: detected)")
	f.set.StringVar(&f.unit, "time-unit", "auto", "unit of the times: auto, ns, us, ms or s")
	f.set.StringVar(&f.durationUnit, "duration-unit", "", "unit of a field such as latency: ns, us, ms or s (default: detected)")
	f.set.StringVar(&f.leaderPer, "leader-per", "", "what a node leads if it answers as leader: cluster or key (default: detected)")
	f.set.StringVar(&f.offsetReset, "offset-reset", "", "where the consumers in a log of messages began: earliest or latest (default: asked if it matters)")
	f.set.StringVar(&f.order, "order", "", "what orders the events: file or time (default: the file, unless times contradict it)")
	f.set.DurationVar(&f.clockError, "clock-error", 0, "largest difference between the clients' clocks; events are then ordered by time")
	f.set.StringArrayVar(&f.patterns, "pattern", nil, "read lines of plain text with this `regexp`, whose named groups are the fields, such as '(?P<op>GET|PUT) (?P<key>\\S+)'; repeat it for each kind of line; one without named groups leaves its lines out")
	f.set.Var(&f.fields, "field", "where to find fields that have unusual names, such as call=t0,output=reply.data; see docs/check-a-history.md")
	f.set.Var(&f.functions, "function", "what functions with unusual names mean, such as 0=get,1=put")
	f.set.Var(&f.words, "word", "what words for events and outcomes mean: call, return, ok, fail, unknown or absent, such as 503=unknown, or cas:won:false=fail for one field of one function")
	f.set.Var(&f.returns, "returns", "which value a change returns: old, new or none, such as append=old; or read=text if reads return numbers as text")
	f.set.StringSliceVar(&f.ignore, "ignore", nil, "fields that do not affect the verdict")
	f.set.StringSliceVar(&f.ignoreFiles, "ignore-files", nil, "files in a folder that are no histories, such as *.md")
	f.set.StringSliceVar(&f.skip, "skip", nil, "leave out the operations in which one of these fields is set")
	f.set.StringVar(&f.mapping, "mapping", "", "YAML `file` with what --pattern, --field, --function, --word, --returns, --ignore, --ignore-files, --skip, --time-unit, --duration-unit, --leader-per and --offset-reset would say")
	cli.SetFlagGroup(f.set, cli.GroupInput, "keyed", "time-unit", "duration-unit", "leader-per", "offset-reset", "order", "clock-error", "pattern", "field", "function", "word", "returns", "ignore", "ignore-files", "skip", "mapping")
	command.AddFlagSet(f.set)
}

// options validates the flags and converts them to options for package formats. format is the
// history's format as the user named it, or "auto". Flags are applied on top of the file of
// --mapping.
func (f *readFlags) options(format string) (o convert.Options, err error) {
	o = convert.Options{CSV: format == "csv"}
	o.Order = mapping.Order(f.order)
	o.ClockError = f.clockError
	if o, err = o.WithMappingFile(f.mapping); err != nil {
		return o, fmt.Errorf("--mapping %w", err)
	}
	o.Mapping = o.With(mapping.Mapping{
		Patterns: f.patterns,
		Fields:   f.fields.byName(), Functions: f.functions.byName(), Words: f.words.byName(), Returns: f.returns.byName(), Ignore: f.ignore, Skip: f.skip,
		IgnoreFiles: f.ignoreFiles, DurationUnit: f.durationUnit, LeaderPer: mapping.LeaderScope(f.leaderPer), OffsetReset: mapping.OffsetReset(f.offsetReset),
	})
	if f.set.Changed("keyed") {
		o.Keyed = &f.keyed
	}
	if o.Format, err = histories.ParseFormat(format); err != nil && !o.CSV {
		return o, fmt.Errorf("no format %q; %s", format, suggest.Among(format, append(strings.Split(historyFormats, ", "), f.otherFormats...)))
	}
	if o.Unit, err = vocab.ParseUnit(f.unit); err != nil {
		return o, fmt.Errorf("--time-unit: %w", err)
	}
	switch {
	case !slices.Contains([]mapping.Order{"", mapping.ByFile, mapping.ByTime}, o.Order):
		err = fmt.Errorf("--order %s: %s", f.order, suggest.Among(f.order, []mapping.Order{mapping.ByFile, mapping.ByTime}))
	case o.ClockError < 0 || o.ClockError > mapping.MaxClockError:
		err = fmt.Errorf("--clock-error: expected 0 to 24h, found %v", o.ClockError)
	case o.ClockError > 0 && o.Order == mapping.ByFile:
		err = errors.New("--clock-error orders by time, and cannot be used with --order file")
	}
	return o, err
}

// pairsValue is the pflag.Value of a repeatable flag of the form a=b,c=d. Unlike pflag's
// StringToString, it prints its value in a form that can be typed again, which suggested commands
// need.
type pairsValue []string

func (p *pairsValue) String() string { return strings.Join(*p, ",") }
func (p *pairsValue) Type() string   { return "pairs" }

func (p *pairsValue) Set(text string) error {
	_, err := mapping.ParsePairs(text)
	if err == nil {
		*p = append(*p, text)
	}
	return err
}

// byName returns all pairs as a map. If a name is repeated, its last value wins.
func (p *pairsValue) byName() map[string]string {
	all := map[string]string{}
	for _, text := range *p {
		pairs, _ := mapping.ParsePairs(text) // Set has checked it
		maps.Copy(all, pairs)
	}
	return all
}

// readHistory reads one history from the named files. "-" is the standard input.
func (all *inputs) readHistory(names []string, o convert.Options) (formats.Result, error) {
	sources, done, err := all.openSources(names)
	if err != nil {
		return formats.Result{}, err
	}
	defer done()
	return formats.Read(o, sources...)
}

// openSources opens the files of one history for package formats. Unless there is an error, the
// caller must call done to close them.
func (all *inputs) openSources(names []string) (sources []split.Source, done func(), err error) {
	var taken []*cli.Input
	done = func() {
		for _, text := range taken {
			_ = text.Close() // it was only read
		}
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			done()
			return nil, nil, fmt.Errorf("expected each file once, found %s twice", name)
		}
		text, err := all.take(name)
		if err != nil {
			done()
			return nil, nil, err
		}
		taken = append(taken, text)
		sources = append(sources, text.AsSource(all.take))
	}
	return sources, done, nil
}
