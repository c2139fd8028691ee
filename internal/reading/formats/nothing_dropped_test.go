package formats

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

const asksUser Answer = "A QUESTION"

// answerAsCommand reads and checks a text with all of its readings.
func answerAsCommand(t *testing.T, o convert.Options, limit time.Duration, texts ...string) (Answer, error) {
	t.Helper()
	check := checker.Options{MaxStaleness: limit}
	got, err := read(o.ForCheck(check), texts...)
	var first Judgement
	if err == nil {
		judge := Checking(t.Context(), got.CheckOptions(check))
		first, _ = judge(Reading{History: got.History})
		_, err = got.Confirm(first, judge)
	}
	switch {
	case IsDoubtful(err):
		return asksUser, err
	case err != nil:
		return refusedInput, err
	}
	return first.Answer, nil
}

func savedMapping(t *testing.T, o convert.Options, text string) mapping.Mapping {
	t.Helper()
	plain, _ := histories.Decompress(strings.NewReader(text))
	explanation, err := convert.Explain(o, split.Source{Name: "f", Text: plain})
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	file, _ := explanation.MappingFile()
	m, err := mapping.ParseMapping(file)
	if err != nil {
		t.Fatalf("%v in\n%s", err, file)
	}
	return m
}

// describesActors reports whether a column of noise has a fixed value for each actor. Only the user knows that it names
// no shard, which would explain a failure.
func describesActors(column string) bool {
	return slices.Contains([]string{"region", "zone", "pid"}, column)
}

// A plain log gets the right answer, unless a column such as attempt happens to look like a key or a status. With a twist,
// the answer may also be undecided or a question. It is right once the columns and the twist are explained. A saved mapping changes no answer.
func TestGeneratedLogsGetNoWrongAnswer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, kind := range logKinds {
		for _, twist := range kind.twists {
			t.Run(kind.name+" "+twist, func(t *testing.T) {
				t.Parallel()
				for seed := range uint64(scale.Count(t, 500)) {
					random := rand.New(rand.NewPCG(seed, 135))
					isWrong := seed%2 == 0
					log := kind.simulate(random, twist, isWrong)
					columns := len(log.columns)
					log.addNoise(random)
					noise := mapping.Ignoring(log.columns[columns:]...)
					text := log.save(random)
					right := Answer(either(isWrong, string(fails), string(passes)))
					expect := func(what string, o convert.Options, allowed ...Answer) Answer {
						got, err := answerAsCommand(t, o, log.maxStaleness, text)
						if !slices.Contains(allowed, got) {
							t.Fatalf("seed %d, %s: got %s (%v), want one of %q, for\n%s", seed, what, got, err, allowed, text)
						}
						return got
					}
					allowed := []Answer{right}
					if twist != "" {
						allowed = append(allowed, undecided, asksUser)
					}
					if slices.Contains(noise.Ignore, "attempt") || (isWrong && slices.ContainsFunc(noise.Ignore, describesActors)) {
						allowed = append(allowed, asksUser)
					}
					got := expect("without flags", convert.Options{}, allowed...)
					expect("strict", convert.Options{Strict: true}, right, undecided, asksUser)
					// Unlike a file, a flag must have an effect, and a healthy log lacks the word for a complaint.
					hasIdleWord := twist == "status" && !isWrong
					if (twist == "" || log.explanation.IsSet()) && !hasIdleWord {
						expect("explained", convert.Options{Settings: plan.Settings{Mapping: log.explanation.With(noise)}}, right)
					}
					expect("with the saved mapping", convert.Options{Settings: plan.Settings{Mapping: savedMapping(t, convert.Options{}, text)}}, got)
				}
			})
		}
	}
}

func TestStrictInputRefusesUnknownColumnsAndWordsInEachKindOfLog(t *testing.T) {
	for _, kind := range logKinds {
		random := rand.New(rand.NewPCG(1, 135))
		log := kind.simulate(random, "", false)
		strict := convert.Options{Strict: true}
		if got, err := answerAsCommand(t, strict, 0, log.save(random)); got != passes {
			t.Errorf("%s: got %s (%v) for a plain log", kind.name, got, err)
		}
		log.columns = append(log.columns, "colour")
		for _, row := range log.rows {
			row["colour"] = "red"
		}
		text := log.save(random)
		if _, err := answerAsCommand(t, strict, 0, text); err == nil || !strings.Contains(strings.ToLower(err.Error()), "colour") {
			t.Errorf("%s: got %v for an unknown column", kind.name, err)
		}
		strict.Mapping = savedMapping(t, strict, text)
		if got, err := answerAsCommand(t, strict, 0, text); got != passes {
			t.Errorf("%s: got %s (%v) with the saved mapping", kind.name, got, err)
		}
	}
	const log = "ts_ms,instance,event 0,a,acquired 1,a,mused 2,a,released 3,b,acquired 4,b,released"
	if _, err := answerAsCommand(t, convert.Options{Strict: true}, 0, rows(log)); err == nil || !strings.Contains(err.Error(), "the word mused") {
		t.Errorf("got %v for an unknown word", err)
	}
}
