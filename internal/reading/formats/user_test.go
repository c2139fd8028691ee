package formats_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// This file acts as a user, who checks a file and then follows the flags on the screen.

// What a user gets.
const (
	pass      formats.Answer = "PASS"
	fail      formats.Answer = "FAIL"
	unproven  formats.Answer = "UNDECIDED"
	refusal   formats.Answer = "a refusal"
	question  formats.Answer = "a question"
	needsUser formats.Answer = "a question before any reading"
)

// A user checks files.
type user struct {
	*testing.T
	// patience limits the check of a Doubt. Hardly any order is left in that, so a search may take minutes.
	patience time.Duration
}

func hastyUser(t *testing.T) user   { return user{t, 10 * time.Millisecond} }
func patientUser(t *testing.T) user { return user{t, 2 * time.Second} }

// An attempt is one check of a file.
type attempt struct {
	text    string
	options convert.Options
	answer  formats.Answer
	message string
}

func (a attempt) String() string { return fmt.Sprintf("%s: %s", a.answer, a.message) }

func (u user) try(text string, o convert.Options) attempt {
	u.Helper()
	plain, err := histories.Decompress(strings.NewReader(text))
	if err != nil {
		u.Fatal(err)
	}
	a := attempt{text: text, options: o}
	read, err := formats.Read(o.ForCheck(checker.Options{Default: o.Initial}), split.Source{Name: "log", Text: plain})
	if err != nil {
		return a.endingWith(err, needsUser)
	}
	a.answer, a.message, err = u.judge(read)
	if err != nil {
		return a.endingWith(err, question)
	}
	return a
}

func (a attempt) endingWith(err error, ifDoubtful formats.Answer) attempt {
	a.message = err.Error()
	a.answer = refusal
	if formats.IsDoubtful(err) {
		a.answer = ifDoubtful
	}
	return a
}

// judge checks all readings, in the order in which the command does.
func (u user) judge(read formats.Result) (answer formats.Answer, message string, err error) {
	within := func(limit time.Duration) formats.Judge {
		return formats.Checking(u.Context(), read.CheckOptions(checker.Options{Timeout: limit}))
	}
	judge := within(10 * time.Second)
	first, err := judge(formats.Reading{History: read.History, Initial: read.Initial})
	if err != nil {
		return "", "", err
	}
	if first.Answer == fail {
		doubt, err := read.ReadDoubt()
		if err != nil {
			return "", "", err
		}
		if doubt != nil {
			if other, err := within(u.patience)(doubt.Reading); other.Answer != fail {
				return unproven, doubt.Text, err
			}
		}
	}
	_, err = read.ConfirmWith(judge)
	advice := append(histories.Texts(read.History.Notes), read.FunctionAdvice)
	return cmp.Or(first.Answer, refusal), strings.Join(advice, "\n"), err
}

// asksForMapping reports whether the reader has said that it needs what only the author of the file knows.
func (a attempt) asksForMapping() bool {
	namesFlag := slices.ContainsFunc([]string{"--field ", "--function ", "--word "}, func(flag string) bool { return strings.Contains(a.message, flag) })
	hasNoVerdict := a.answer == refusal || a.answer == unproven
	return a.answer == needsUser || (hasNoVerdict && namesFlag)
}

// reaches reports whether an attempt is at a goal, or has a question whose printed flags lead there.
func (u user) reaches(a attempt, isGoal func(attempt) bool, questionsLeft int) bool {
	if isGoal(a) {
		return true
	}
	isQuestion := a.answer == question || a.answer == needsUser
	if !isQuestion || questionsLeft == 0 {
		return false
	}
	return slices.ContainsFunc(linesOfFlags.FindAllString(a.message, -1), func(flags string) bool {
		o, err := withFlags(a.options, flags)
		return err == nil && u.reaches(u.try(a.text, o), isGoal, questionsLeft-1)
	})
}

var (
	linesOfFlags = regexp.MustCompile(`(?m)^ *--.*$`)
	shellWords   = regexp.MustCompile(`'[^']*'|\S+`)
)

// withFlags adds a line of flags to some options. It fails if the user has to fill something in.
func withFlags(o convert.Options, line string) (convert.Options, error) {
	var m mapping.Mapping
	flags := pflag.NewFlagSet("check", pflag.ContinueOnError)
	for name, pairs := range map[string]*map[string]string{"field": &m.Fields, "function": &m.Functions, "word": &m.Words, "returns": &m.Returns} {
		flags.Func(name, "", func(text string) (err error) {
			*pairs, err = mapping.ParsePairs(text)
			return err
		})
	}
	flags.StringSliceVar(&m.Ignore, "ignore", nil, "")
	flags.StringSliceVar(&m.Skip, "skip", nil, "")
	flags.StringVar(&m.TimeUnit, "time-unit", "", "")
	flags.StringVar(&m.DurationUnit, "duration-unit", "", "")
	flags.StringVar((*string)(&m.OffsetReset), "offset-reset", "", "")
	flags.StringVar((*string)(&o.Order), "order", string(o.Order), "")
	flags.DurationVar(&o.ClockError, "clock-error", o.ClockError, "")
	flags.Func("initial", "", func(text string) (err error) {
		o.Initial, err = histories.ParseEDN(text)
		return err
	})
	var args []string
	for _, word := range shellWords.FindAllString(line, -1) {
		args = append(args, strings.Trim(word, "'"))
	}
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	o.Mapping = o.With(m)
	return o, o.Validate()
}
