package storytest

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// A user records some things, and adds just what each message names. The keys are words of the messages.
type user map[string]bool

const (
	recordsLeaders       = "record every leader, also the first"
	datesLeaders         = "earliest for when it may have taken over"
	listsMembers         = "the event members"
	recordsResignations  = "record when nodes resign"
	datesResignations    = "for when the node last said that it leads"
	recordsEpochs        = "record the epoch"
	namesNodes           = "give each operation the field node"
	asksOften            = "more often"
	declaresLeaderOnly   = "the event leader-only"
	recordsLonger        = "record for longer"
	pollDelay, maxAdvice = 150 * time.Millisecond, 3
)

var habits = []string{recordsLeaders, datesLeaders, listsMembers, recordsResignations, datesResignations, recordsEpochs, namesNodes, asksOften, declaresLeaderOnly, recordsLonger}

// record returns what the user would have recorded of a complete history.
func (u user) record(complete []histories.Event) (events []histories.Event) {
	if u[listsMembers] {
		events = append(events, histories.Group{Nodes: []string{"n0", "n1", "n2", "n3", "n4", "n5"}}.Event())
	}
	kept := map[string]bool{"leads": u[recordsLeaders], "resigns": u[recordsResignations], "leader-only": u[declaresLeaderOnly]}
	for _, e := range complete {
		if isKept, isOptional := kept[e.F]; isOptional && !isKept {
			continue
		}
		if e.Process.IsClient() && !u[namesNodes] {
			e.Node = ""
		}
		isDated := (e.F == "leads" && u[datesLeaders]) || (e.F == "resigns" && u[datesResignations])
		e.Extra = slices.DeleteFunc(slices.Clone(e.Extra), func(f histories.Field) bool {
			return (f.Name == "earliest" && !isDated) || (f.Name == "epoch" && !u[recordsEpochs])
		})
		if e.F == "resigns" && isDated && !u[asksOften] {
			e.Extra[0].Value = histories.Int(e.Time - int64(pollDelay))
			e.Time += int64(pollDelay)
		}
		events = append(events, e)
	}
	if last := events[len(events)-1]; u[recordsLonger] && last.F == "leads" {
		last.Time += int64(2 * time.Second)
		events = append(events, last)
	}
	slices.SortStableFunc(events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	return events
}

func TestFollowingTheAdviceEndsInTheTrueAnswer(t *testing.T) {
	t.Parallel()
	needed := make([]int, maxAdvice+1)
	for _, seed := range scale.Seeds(t, 2000, 235, 539) {
		w := NewForgetfulWorld(t, seed)
		for r, truth := range truthsOf(w, seed) {
			if w.answerOfCompleteHistory(r, truth) != truth {
				continue // the advice is a longer fault, which no habit of recording can give
			}
			random := rand.New(rand.NewPCG(seed, 6))
			u := user{}
			for _, habit := range habits {
				u[habit] = random.IntN(2) == 0
			}
			var advice []string
			got, why, _ := verdictOfEvents(t, seed, u.record(w.CompleteEvents)).JudgeLeaders(r.About, r.Limit)
			for got == checker.Undecided && len(advice) < maxAdvice {
				advice = append(advice, why)
				for _, habit := range habits {
					u[habit] = u[habit] || strings.Contains(why, habit)
				}
				got, why, _ = verdictOfEvents(t, seed, u.record(w.CompleteEvents)).JudgeLeaders(r.About, r.Limit)
			}
			needed[len(advice)]++
			if got != truth {
				t.Errorf("seed %d: %s is %s, want %s: %s\nafter: %s\n%s", seed, r.About, got, truth, why, strings.Join(advice, "\nafter: "), faultsAndLeaders(u.record(w.CompleteEvents)))
			}
		}
	}
	t.Logf("answers by the number of steps: %v", needed)
	if needed[1] == 0 || needed[2] == 0 {
		t.Errorf("too few answers needed advice: %v", needed)
	}
}
