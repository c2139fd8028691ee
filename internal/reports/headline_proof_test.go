package reports

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheHeadlineOfTransactionsIsOneSentenceAboutItsProof(t *testing.T) {
	named := 0
	for seed := range uint64(scale.Count(t, 3000)) {
		v, err := checkRandomTransactions(t, seed, verdicts.Linearizable)
		if err != nil || v.Answer() != verdicts.Violated { // some histories have no read to check
			continue
		}
		text := briefText(t, v)
		headline, rest, _ := strings.Cut(text, "\n\n")
		found := ByPromises("", v).Opening().Finding
		if strings.Count(found, ": ") > 1 || strings.Contains(headline, ";") {
			t.Fatalf("seed %d: the headline is no plain sentence:\n%s", seed, text)
		}
		if !breaksStrongerLevel(v) {
			continue
		}
		named++
		if found == "" || !strings.Contains("\n"+rest, "\n"+titleOfProof(v, found)) || !strings.Contains(rest, "levels  weakest broken: "+string(v.WeakestBroken[0])) {
			t.Fatalf("seed %d: want a proof of what the headline names, and the broken levels:\n%s", seed, text)
		}
	}
	if named < scale.Floor(t, 300) {
		t.Errorf("only %d histories break an isolation level", named)
	}
}

func TestTheHeadlineOfADivergentPassIsOneSentenceAboutItsProof(t *testing.T) {
	passes := 0
	for seed := range uint64(scale.Count(t, 3000)) {
		v, err := checkRandomTransactions(t, seed, verdicts.ReadUncommitted)
		if err != nil || v.Answer() != verdicts.Holds || v.Class != verdicts.ClassDivergent {
			continue
		}
		passes++
		text := briefText(t, v)
		_, rest, _ := strings.Cut(text, "\n\n")
		found := ByPromises("", v).Opening().Finding
		if found == "" || strings.Contains(found, ":") || !strings.Contains("\n"+rest, "\n"+titleOfProof(v, found)) || !strings.Contains(rest, "levels  weakest broken: ") {
			t.Fatalf("seed %d: want one sentence, a proof of what it names, and the broken levels:\n%s", seed, text)
		}
		isOfIsolation := func(a verdicts.Anomaly) bool { return a.Kind.Breaks(verdicts.Serializable) }
		if strings.HasPrefix(found, titleInSentence(verdicts.KindFork)) && slices.ContainsFunc(v.Anomalies, isOfIsolation) {
			t.Fatalf("seed %d: want an anomaly of isolation as the proof:\n%s", seed, text)
		}
	}
	if passes < scale.Floor(t, 50) {
		t.Errorf("only %d histories pass and are divergent", passes)
	}
}

func checkRandomTransactions(t *testing.T, seed uint64, promise verdicts.Level) (*verdicts.Verdict, error) {
	transactions := reference.RandomTransactions(rand.New(rand.NewPCG(seed, 91)))
	h, err := reference.Build(transactions.Events())
	if err != nil {
		t.Fatal(err)
	}
	o := checker.Options{Model: checker.RWRegister, Promise: promise}
	if transactions.OnLists {
		o.Model = checker.ListAppend
	}
	return checker.Check(t.Context(), h, o)
}

func asTitle(clause string) string { return strings.TrimSuffix(asSentence(clause), ".") }

// titleOfProof returns the title of the proof that a clause of a headline calls for. The clause is a story, or a title
// with its place in brackets.
func titleOfProof(v *verdicts.Verdict, clause string) string {
	if o := ByPromises("", v).Opening(); o.Incident != nil && o.Incident.Divergence.IsTold() && o.Incident.Divergence.Summary == clause {
		return o.Incident.Proof.Kind.Title()
	}
	title, _, _ := strings.Cut(clause, " (")
	return asTitle(title)
}
