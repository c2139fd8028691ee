package judge

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/runs"
)

// question is what a command asks about a run that exists. The run's own question is whether it meets what was
// required when it was made. Only the answer to that one is kept in its folder.
//
//	run --fail-on stale-leader
//	check RUN                           the run's own question
//	check RUN --fail-on stale-leader    the same
//	check RUN --fail-on lost-writes     another, without stale-leader
type question struct {
	Options
	isOwn bool
	// own are the options of the run's own question.
	own Options
	// ignoresPolicy is set if the working directory has a policy, and the run's own applies instead.
	ignoresPolicy bool
	// finalStands is set if an earlier release kept the answer to the run's own question, but not the question.
	finalStands bool
}

// questionFor returns what some options ask about a run. stored is the answer in its folder, or nil.
func questionFor(run *runs.Run, stored *checker.Final, given Options) (q question, err error) {
	required := run.Info.Required
	if required == nil && stored != nil {
		required = flagsIn(stored)
		q.finalStands = required != nil || stored.Policy != ""
	}
	if q.own, err = given.requiring(required); err != nil {
		return q, &histories.InputError{File: run.Path(runs.InfoFile), Message: "required: " + err.Error()}
	}
	var ownPolicy string
	if q.finalStands {
		ownPolicy = stored.Policy
	} else if required != nil {
		ownPolicy = required.Policy
	}
	q.Options = q.own
	switch {
	case given.givesRequirements() && (q.finalStands || !given.requiresTheSame(&q.own)):
		q.Options = given
	case given.Policy == nil || given.hasTheSamePolicy(&q.own):
		q.isOwn = true
	case yieldsToFoundPolicy(ownPolicy, stored):
		q.Policy = given.Policy
		q.Now = given.Now
		q.OneOfMany = q.OneOfMany || given.OneOfMany
	default:
		q.isOwn = true
		q.ignoresPolicy = true
	}
	q.isOwn = q.isOwn && checksAsRecorded(given.Check)
	return q, nil
}

// yieldsToFoundPolicy reports whether the policy in the working directory replaces that of a run. A file that has
// been edited may fail a run that passed. But it takes --policy to pass one that did not.
func yieldsToFoundPolicy(ownPolicy string, stored *checker.Final) bool {
	return ownPolicy == "" || (ownPolicy == policy.File && stored != nil && stored.Answer == checker.Holds)
}

// checksAsRecorded reports whether options leave the model, the paths and the initial values to the run.
func checksAsRecorded(o checker.Options) bool {
	return o.Model == checker.Model{} && len(o.Paths)+len(o.Allowed) == 0 && o.Default.IsNil()
}

// noticeOn returns what the user should know about how a result relates to the answer in the run's folder, or "".
func (q *question) noticeOn(r *Result, stored *checker.Final) string {
	differs := stored != nil && stored.Answer != r.Answer()
	switch {
	case r.Revised:
		return fmt.Sprintf("the stored answer was %s; this check replaces it", inWords(stored))
	case differs && q.isOwn:
		return fmt.Sprintf("the stored answer remains %s", inWords(stored))
	case differs:
		return fmt.Sprintf("this is not what was required of the run; its own answer remains %s", inWords(stored))
	case q.ignoresPolicy:
		return fmt.Sprintf("the run is judged by what was required of it; to apply today's %s instead, add --policy %[1]s", policy.File)
	case q.isOwn && q.finalStands:
		return "this is the answer that an earlier release stored; to check the run again, give its requirements as flags"
	}
	return ""
}
