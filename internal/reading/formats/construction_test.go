package formats_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// The tests in this file save histories whose truth is known, and read them as a user would. The reader gives the true
// answer, or a question of which one choice gives it. A damaged file may also be undecided or refused. No file gets the
// opposite of the truth.

func TestLogsOfEveryKindGetTheTruthOrAQuestion(t *testing.T) {
	for _, kind := range formatstest.Kinds() {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			counts := map[formats.Answer]int{}
			for seed := range uint64(scale.Count(t, 1000)) {
				log := formatstest.NewLog(kind, seed)
				own := withMappingFile(t, dir, log.Mapping)
				first, complaint := hastyUser(t).review(log, own)
				if complaint != "" { // perhaps only because the machine is busy
					first, complaint = patientUser(t).review(log, own)
				}
				counts[first]++
				if complaint != "" {
					t.Errorf("seed %d: %s\nhealthy: %t, damage: %q, mapping: %s\n%s", seed, complaint, log.IsHealthy, log.Damage, log.Mapping, log.Text)
				}
			}
			t.Log(counts)
			if min(counts[pass], counts[fail]) < scale.Floor(t, 70) {
				t.Errorf("too few logs get a verdict without flags: %v", counts)
			}
		})
	}
}

// These seeds lie beyond the default scale. In the first four, a damaged value has a random name or a random word.
func TestRareLogsGetTheTruthOrAQuestion(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind string
		seed uint64
	}{{"transactions", 957}, {"tokens", 719}, {"tokens", 867}, {"queue", 657}, {"queue", 652}, {"queue", 960}, {"set", 816}, {"set", 288}, {"counter", 709}} {
		log := formatstest.NewLog(c.kind, c.seed)
		if _, complaint := patientUser(t).review(log, withMappingFile(t, t.TempDir(), log.Mapping)); complaint != "" {
			t.Errorf("%s, seed %d: %s", c.kind, c.seed, complaint)
		}
	}
}

// review returns the answer for a log without flags, and what is wrong with that or with the attempts that follow.
// own has the mapping of the log.
func (u user) review(log formatstest.Log, own convert.Options) (answer formats.Answer, complaint string) {
	const maxQuestions = 3
	truth, opposite := answersFor(log.IsHealthy)
	isTrue := func(a attempt) bool { return a.answer == truth }
	isTrueOrAsks := func(a attempt) bool { return isTrue(a) || (log.HasRandomNames && a.asksForMapping()) }
	first := u.try(log.Text, convert.Options{})
	explained := u.try(log.Text, own)
	switch {
	case first.answer == opposite:
		complaint = fmt.Sprint("the opposite without flags: ", first)
	case explained.answer == opposite:
		complaint = fmt.Sprint("the opposite with the mapping: ", explained)
	case log.Damage != "":
	case !u.reaches(explained, isTrue, maxQuestions):
		complaint = fmt.Sprint("no way to the truth with the mapping: ", explained)
	case !u.reaches(first, isTrueOrAsks, maxQuestions):
		complaint = fmt.Sprint("no way to the truth without flags: ", first)
	}
	return first.answer, complaint
}

// These files have few models, but many ways to nest fields and to say how an operation ended. With
// STALEMATE_SCALE=4000 there are 100,000 of them.
func TestRandomNamesNeverGiveTheOpposite(t *testing.T) {
	t.Parallel()
	cases := scale.Count(t, 2500)
	explained := 0
	dir := t.TempDir()
	for seed := range uint64(cases) {
		c := formatstest.Obscure(seed)
		truth, opposite := answersFor(c.Holds)
		strict := convert.Options{Strict: true}
		own := withMappingFile(t, dir, c.Mapping)
		own.Strict = true
		for name, o := range map[string]convert.Options{"without flags": {}, "if strict": strict, "with the mapping": own} {
			got := hastyUser(t).try(c.Text, o)
			if got.answer == opposite {
				t.Errorf("seed %d: the opposite %s: %s\nmapping: %s\n%s", seed, name, got, c.Mapping, c.Text)
			}
			if got.answer == truth && name == "with the mapping" {
				explained++
			}
		}
	}
	if 3*explained < cases {
		t.Errorf("only %d of %d files get the truth with their mapping", explained, cases)
	}
}

func TestUsualNamesNeverGiveTheOpposite(t *testing.T) {
	t.Parallel()
	for seed := range uint64(scale.Count(t, 2500)) {
		c := formatstest.New(seed)
		_, opposite := answersFor(c.Holds)
		if got := hastyUser(t).try(c.Text, convert.Options{}); got.answer == opposite {
			t.Errorf("seed %d: the opposite: %s\n%s", seed, got, c.Text)
		}
	}
}

func answersFor(isHealthy bool) (truth, opposite formats.Answer) {
	if isHealthy {
		return pass, fail
	}
	return fail, pass
}

// withMappingFile returns the options for a mapping file in a folder. Unlike flags, a file may say more than a log needs.
func withMappingFile(t *testing.T, dir, text string) convert.Options {
	t.Helper()
	name := filepath.Join(dir, "mapping.yaml")
	if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	o, err := convert.Options{}.WithMappingFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return o
}
