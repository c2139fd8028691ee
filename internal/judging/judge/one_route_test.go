package judge_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestFlagsAndTheEquivalentPolicyGiveOneAnswer(t *testing.T) {
	t.Parallel()
	levels := []verdicts.Level{verdicts.None, verdicts.OrderedLag, verdicts.Linearizable, verdicts.MonotonicReads, verdicts.ReadYourWrites, verdicts.Eventual}
	answers := map[verdicts.Answer]int{}
	const breaksLevelOnlyTogether = 4336
	for _, seed := range scale.Seeds(t, 40_000, breaksLevelOnlyTogether) {
		story := asyncstore.Generate(seed)
		random := rand.New(rand.NewPCG(seed, 2))
		if random.IntN(10) == 0 { // a path that never answers
			story.Steps = append(story.Steps, slices.Repeat([]string{"a read x nil fail path=silent"}, 10)...)
		}
		flags := judge.Options{Check: checker.Options{Promise: levels[random.IntN(len(levels))]}}
		var names []string
		for _, condition := range policy.Conditions() {
			if random.IntN(3) == 0 {
				flags.FailOn = append(flags.FailOn, condition)
				names = append(names, string(condition))
			}
		}
		text := fmt.Sprintf("version: 1\nrequire: {'*': {'*': %s}}\n", flags.Check.Promise)
		if len(names) > 0 {
			text += "fail-on: [" + strings.Join(names, ", ") + "]\n"
		}
		p, err := policy.Parse("stalemate.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		subject := judge.Subject{History: script.History(t, story.Steps...)}
		byFlags := judge.Judge(t.Context(), subject, flags)
		byPolicy := judge.Judge(t.Context(), subject, judge.Options{Policy: p})
		if byFlags.Err != nil || byPolicy.Err != nil {
			t.Fatalf("seed %d: %v; %v\n%s", seed, byFlags.Err, byPolicy.Err, story)
		}
		if byFlags.Answer() != byPolicy.Answer() {
			t.Fatalf("seed %d: the flags give %+v\nand the policy %+v\n%s%s", seed, byFlags.Verdict.Final, byPolicy.Verdict.Final, text, story)
		}
		answers[byFlags.Answer()]++
	}
	if len(answers) != 3 {
		t.Errorf("not every answer occurred: %v", answers)
	}
}
