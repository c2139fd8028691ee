package hunt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/crashimage"
)

// This file runs one recovery of a search, and decides whether its crash is to blame for a failure.

// controlKey has all that two recoveries from one source can differ in, besides their files.
type controlKey struct{ node, minority string }

// playRecovery plays a recovery. If that fails, and the control does too, the outcome is unfit and has no symptoms.
func (h *Hunt) playRecovery(ctx context.Context, j *trialJob) (trialOutcome, error) {
	hasFailed := func(o trialOutcome) bool { return hasNewSymptom(o.symptoms) || o.result == suspected }
	play := func(r crashimage.Recovery) (trialOutcome, error) {
		if j.onOtherPorts {
			r = r.WithOtherPorts()
			defer r.Source.Identity.Release()
		}
		t := j.source.trialOf(r)
		t.mayStall = j.testsPorts()
		return h.play(ctx, t, j.doubted)
	}
	if j.testsPorts() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, portsTestTimeout+3*j.recovery.Source.StartTook)
		defer cancel()
	}
	o, err := play(*j.recovery)
	if err != nil || !hasFailed(o) || j.testsPorts() {
		return o, err
	}
	var key controlKey
	if j.recovery.MajorityFirst {
		key = controlKey{j.recovery.Node, strings.Join(j.recovery.Minority, " ")}
	}
	known, isKnown := j.source.controls.Load(key)
	why, _ := known.(string)
	if !isKnown {
		control, err := play(j.source.ControlFor(*j.recovery))
		if err = errors.Join(err, h.clearStore(control.store), ctx.Err()); err != nil {
			o.symptoms = nil // nothing is proven
			return o, err
		}
		if hasFailed(control) || control.result == failed {
			why = fmt.Sprint("a copy of the healthy cluster failed in the same steps: ", control.describeFailure())
		}
		j.source.controls.Store(key, why)
	}
	if why != "" {
		o.symptoms = nil
		o.result = unfit
		o.why = why
	}
	return o, nil
}

// describeFailure returns the worst symptom, or else the reason for the result.
func (o trialOutcome) describeFailure() string {
	if len(o.symptoms) > 0 {
		return o.symptoms[0].String()
	}
	reason, _, _ := strings.Cut(o.why, "\n")
	return reason
}

// finishRecovery counts a recovery, and saves what it has found.
func (r *searcher) finishRecovery(j *trialJob) error {
	covered := &r.state.Covered
	if j.result == partly || (j.result == found && !hasNewSymptom(j.symptoms)) {
		j.result = passed
		j.symptoms = nil
		j.why = ""
	}
	covered.Recoveries.add(counts{j.result: 1})
	r.recoveryTimes.add(j.took)
	tried := *j.recovery
	ofRole := counts{tried.Crashes[0].Role: 1}
	switch {
	case j.result == unfit || j.result == failed:
		r.dropUnfit(j)
	case j.result == undecided || j.result == misread:
		covered.WhyNoRecovery = "the recoveries were undecided: " + j.describeFailure()
	case tried.MajorityFirst && j.result == passed && !j.majorityServed: // all nodes were started instead
		r.unservedMajorities.add(ofRole)
		j.why = "the majority did not serve"
		covered.addRecovery(crashimage.Recovery{Image: tried.Image})
	default:
		if j.majorityServed {
			r.servedMajorities.add(ofRole)
		}
		covered.addRecovery(tried)
	}
	return r.recordRecovery(j, fmt.Sprint("recovery from trial ", j.number))
}

// dropUnfit gives up the recoveries of a source that would fail for the same reason as one whose control has, or that did not run.
func (r *searcher) dropUnfit(j *trialJob) {
	if j.onOtherPorts && !j.recovery.MajorityFirst { // with this trial's settings, the servers may keep their addresses
		r.acceptsOtherPorts = false
		return
	}
	if j.recovery.MajorityFirst {
		r.unservedMajorities.add(counts{j.recovery.Crashes[0].Role: 1})
		j.source.untried = slices.DeleteFunc(j.source.untried, func(other crashimage.Recovery) bool { return other.MajorityFirst })
		return
	}
	r.unfitSources++
	j.source.untried = nil
	r.state.Covered.WhyNoRecovery = j.describeFailure()
}
