package hunt

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Some bugs need a young cluster: one in its first term, or without a snapshot. A long trial is young only for its
// first move. Other bugs need an old cluster. So where a new cluster is cheap, a hunt mixes short and long trials.

// movesOfCheapTrials repeats. A start and an end cost about as much as a move, so the long trial gets half of the time.
var movesOfCheapTrials = []int{1, 1, 12, 1, 3, 1}

// sizeOfCheapTrial returns the size of the nth trial, if so many are under way at once. Results are taken in order, so
// neighbours have the same size. A short trial would otherwise leave its processor idle until the long one has ended.
func sizeOfCheapTrial(n, underWay int) scheduleSize {
	neighbours := max(1, underWay/2)
	moves := movesOfCheapTrials[n/neighbours%len(movesOfCheapTrials)]
	return scheduleSize{moves: moves, isYoung: moves < slices.Max(movesOfCheapTrials)}
}

// firstStartFaults returns a choice of crashes for every other trial. They are of the kinds that its schedule may have.
func (d *scheduleGenerator) firstStartFaults(x lab.Experiment) []systems.Choice {
	if x.FirstStartFaults == nil || d.rng.IntN(2) == 0 {
		return nil
	}
	actions := xslices.ConvertAll(d.crashFaults(nemesis.AtNode), nemesis.Fault.Action)
	if choice := x.FirstStartFaults(actions); len(choice.Values) > 0 {
		return []systems.Choice{choice}
	}
	return nil
}

func (d *scheduleGenerator) canInterruptRestart() bool {
	return d.syncs && len(d.crashFaults(nemesis.AtNode)) > 0
}

// interruptedRestartMove crashes nodes, and again while they recover from their disks. A first recovery often does more than
// later ones, such as converting or compacting the files of the first start. A leader would hide what one follower
// loses, so it mostly hits all nodes.
func (d *scheduleGenerator) interruptedRestartMove() []Fault {
	crashes := d.crashFaults(nemesis.AtAll)
	follower := ""
	if len(crashes) == 0 || d.rng.IntN(3) == 0 {
		crashes = d.crashFaults(nemesis.AtNode)
		if len(d.followerStoppingFaults()) > 0 {
			follower = d.shuffledFollowers()[0]
		}
	}
	first := Fault{0, d.randomDuration(0, 0.5), strings.TrimSpace(d.pickWeighted(crashes).Name() + " " + follower)}
	second := Fault{first.For, timeStep, d.pickWeighted(crashes).Name()}
	return []Fault{d.openingLine(), first, d.atSync(second, cmp.Or(follower, "*"))}
}

// assessUnformed completes the outcome of a trial whose cluster did not come up after a crash in a first start. The
// steps that form a cluster need not bear a second try, so that is a finding only if the user has asked for it.
func (h *Hunt) assessUnformed(o *trialOutcome, r lab.Ended) {
	o.result = unformed
	o.why = r.Failure.Error()
	if !h.failsOnFirstStart() {
		return
	}
	if r.Run.Info.Crashes != nil && !r.GaveUpOnPeer {
		o.addUnchecked(r)
		return
	}
	o.symptoms = []Symptom{{What: noRecovery}}
	o.stuck = true
	o.markUnchecked(r.Run)
}

// failsOnFirstStart reports whether the user has asked that a cluster comes up after a crash in a first start. Unless a
// setting says otherwise, choosing such a crash or playing a schedule does that.
func (h *Hunt) failsOnFirstStart() bool {
	for _, f := range slices.Backward(h.Flags) {
		if f.Name == lab.FailOnFirstStartSetting {
			fails, _ := strconv.ParseBool(f.Value) // the lab has accepted the value
			return fails
		}
	}
	return h.Given != nil || h.isSetByUser(Flag{Name: lab.FirstStartSetting})
}
