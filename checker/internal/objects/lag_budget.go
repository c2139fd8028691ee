package objects

import (
	"math"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
)

// If a user's model breaks a promise of linearizability, the answer is known. Whether reads were only old then merely
// explains it, and so gets the steps of the option ExplainSteps.

const (
	// lagStepsPerOperation is added for each operation of the first violated key. It lets a search go through that key once.
	lagStepsPerOperation = 20
	// commonStepsPerLagStep is how many steps the search of all keys gets for one of the model. It counts smaller ones.
	commonStepsPerLagStep = 2
)

// lagBudget has the steps of the model that remain for all searches for ordered lag together.
type lagBudget struct {
	isLimited bool
	steps     int
}

func (j *judgement) newLagBudget() lagBudget {
	if j.linear.Answer != linear.Violated || prepare.StepsBeyondLinearizability(j.Options) == prepare.UnlimitedSteps {
		return lagBudget{}
	}
	operations := len(j.view.Keys[j.linear.Failures[0].Key])
	return lagBudget{isLimited: true, steps: prepare.StepsToExplain(j.Options) + lagStepsPerOperation*operations/j.Spec.Model.StepCost()}
}

func (b *lagBudget) isUsedUp() bool { return b.isLimited && b.steps <= 0 }

// commonSteps returns the limit of a search of all keys.
func (b *lagBudget) commonSteps() int {
	if !b.isLimited {
		return math.MaxInt
	}
	return commonStepsPerLagStep * b.steps
}

// chargeFor returns a machine whose steps are taken from the budget.
func (b *lagBudget) chargeFor(m model.Machine) model.Machine {
	if !b.isLimited {
		return m
	}
	return chargedMachine{m, b}
}

type chargedMachine struct {
	model.Machine
	budget *lagBudget
}

func (m chargedMachine) Step(state uint64, c *model.Call) (uint64, bool) {
	m.budget.steps--
	return m.Machine.Step(state, c)
}
