package loss_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// steadyLagStory returns Jepsen's usual test of a register, with five values and a fault. Nothing is lost, and every read
// returns the value of half a second ago. The seed chooses the fault, whether nodes are named, and the kinds of writes.
func steadyLagStory(seed uint64) (steps []string, about string) {
	const lagMS = 500
	random := rand.New(rand.NewPCG(seed, 3))
	fault := []string{"partition", "partition n1", "kill n1", "pause n1"}[random.IntN(4)]
	namesNodes := random.IntN(2) == 0
	otherWrite := []string{"write", "cas", "delete"}[random.IntN(3)]
	type change struct {
		at    int
		value string
	}
	var pending []change
	latest, visible := "nil", "nil"
	now := 0
	request := func(text string) {
		client := random.IntN(3)
		node := ""
		if namesNodes {
			node = fmt.Sprintf("n%d ", 2+client)
		}
		steps = append(steps, fmt.Sprintf("%dms..%dms %d: %s%s", now, now+4, client, node, text))
	}
	write := func() {
		value := fmt.Sprint(random.IntN(5))
		switch isOther := random.IntN(3) == 0; {
		case isOther && otherWrite == "cas" && latest != "nil":
			request("cas x [" + latest + " " + value + "]")
		case isOther && otherWrite == "delete":
			value = "nil"
			request("delete key=x")
		default:
			request("write x " + value)
		}
		latest = value
		pending = append(pending, change{at: now, value: value})
	}
	read := func() {
		for ; len(pending) > 0 && pending[0].at+lagMS <= now; pending = pending[1:] {
			visible = pending[0].value
		}
		request("read x " + visible)
	}
	const operations = 120
	for i := range operations {
		now += 20 + random.IntN(130)
		switch {
		case i == operations/3:
			steps = append(steps, fmt.Sprintf("%dms start-%s", now, fault))
		case i == 2*operations/3:
			steps = append(steps, fmt.Sprintf("%dms stop-%s", now, fault))
		case random.IntN(100) < 40:
			write()
		default:
			read()
		}
	}
	now += 2 * lagMS
	for range 10 {
		now += 10
		read()
	}
	return steps, fmt.Sprintf("seed %d (%s, %s, names nodes: %v)", seed, fault, otherWrite, namesNodes)
}

func TestSteadyLagIsNotDescribedAsALoss(t *testing.T) {
	t.Parallel()
	for seed := range uint64(scale.Count(t, 1500)) {
		steps, about := steadyLagStory(seed)
		v, err := checker.Check(t.Context(), script.History(t, steps...), checker.Options{Promise: checker.OrderedLag})
		if err != nil {
			t.Fatal(err)
		}
		status := v.JudgeLoss().Status
		if v.Answer() != checker.Holds || status == verdicts.LossSuspected || status == verdicts.LossProven {
			t.Errorf("%s: ordered lag %s, and the loss is %s: %s", about, v.Answer(), status, v.Reason+"\n"+strings.Join(v.Warnings(), "\n"))
		}
		if verification, _ := v.Verification(verdicts.AboutLostWrites); verification.Refusal != "" {
			t.Errorf("%s: %s", about, verification.Refusal)
		}
	}
}
