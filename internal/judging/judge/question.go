package judge

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A stored run can be checked again, possibly with other flags or another policy. This file decides
// which requirements then apply.
//
// A policy is a file with requirements. The local policy is the stalemate.yaml in the working
// directory, which applies without being named.

// question holds the requirements by which a command judges a stored run. The run's own question is
// whether the run meets the requirements with which it was made. Only the answer to that question
// is saved in the run's folder. For example, after "run --fail-on stale-leader":
//
//	check RUN                           asks the run's own question
//	check RUN --fail-on stale-leader    asks the run's own question too
//	check RUN --fail-on lost-writes     asks another question, which has both conditions
type question struct {
	Options
	// isOwn is set if this is the run's own question.
	isOwn bool
	// own has the options of the run's own question.
	own Options
	// ignoresLocalPolicy is set if the working directory has a policy, but the run's own policy
	// applies instead.
	ignoresLocalPolicy bool
	// mustUseStoredAnswer is set if the run's folder has its answer, but not all of its requirements.
	// The run's own question can then be answered only by repeating the stored answer.
	mustUseStoredAnswer bool
}

// questionFor decides which requirements apply to a run. given has the options of the current
// command, and stored is the final answer in the run's folder, or nil. The command's flags add to
// the run's. For the policy, the first row that fits decides:
//
//	the command has                                 the policy is
//	--policy none                                   none, and the run's flags are dropped too
//	--policy FILE                                   that file
//	no policy, or the same policy as the run        the run's own
//	a local policy that takes precedence            the local policy
//	any other local policy                          the run's own
func questionFor(run *runs.Run, stored *verdicts.Final, given Options) (q question, err error) {
	// First reconstruct the run's own requirements, q.own.
	required := run.Info.Required
	q.mustUseStoredAnswer = required != nil && required.Incomplete && stored != nil
	if q.own, err = given.withRequirements(required); err != nil {
		return q, &histories.InputError{File: run.Path(runs.InfoFile), Message: "required: " + err.Error()}
	}
	var ownPolicy string
	if q.mustUseStoredAnswer {
		ownPolicy = stored.Policy
	} else if required != nil {
		ownPolicy = required.Policy
	}
	// Then add the command's.
	q.Options = q.own.withFlagsOf(&given)
	switch {
	case given.policyDeclined && !q.own.policyDeclined:
		q.Options = given
	case given.Policy == nil || given.hasSamePolicy(&q.own): // nothing differs from the run's own policy
	case !given.policyFound, localPolicyTakesPrecedence(ownPolicy, stored):
		q.Options = q.withPolicyOf(&given)
	default:
		q.ignoresLocalPolicy = true
	}
	// If the run's requirements were not saved completely, assume that any given ones differ from them.
	mayDifferFromOwn := q.mustUseStoredAnswer && given.hasExplicitRequirements()
	q.isOwn = q.hasSameRequirements(&q.own) && !mayDifferFromOwn
	// Even with the same requirements, another model or other read paths make it another question.
	q.isOwn = q.isOwn && usesRunSettings(given.Check)
	return q, nil
}

// localPolicyTakesPrecedence reports whether the local policy replaces the policy with which the
// run was made. ownPolicy is the file name of the run's policy, or "".
//
// The local policy applies if the run had no policy, or if the run passed under an earlier version
// of stalemate.yaml. So editing that file can fail a run that passed. But if a run did not pass
// under its policy, relaxing the file changes nothing without an explicit --policy.
func localPolicyTakesPrecedence(ownPolicy string, stored *verdicts.Final) bool {
	hasPassed := stored != nil && stored.Answer == verdicts.Holds
	return ownPolicy == "" || (ownPolicy == policy.File && hasPassed)
}

// usesRunSettings reports whether o leaves the model, the read paths, the allowed anomalies and the
// initial values as the run recorded them.
func usesRunSettings(o checker.Options) bool {
	return o.Model == checker.Model{} && len(o.Paths) == 0 && len(o.Allowed) == 0 && o.Default.IsNil()
}

// noticeFor returns a message on how r relates to the answer in the run's folder, or "" if there is
// nothing to point out.
func (q *question) noticeFor(r *Result, stored *verdicts.Final) string {
	switch isDifferent := differs(stored, r.Answer()); {
	case isDifferent && q.isOwn:
		return fmt.Sprintf("the run's stored answer is %s, but today's is %s", formatAnswer(stored), formatAnswer(r.Verdict.Final))
	case isDifferent:
		return fmt.Sprintf("this check gives %s; the run was made with other requirements, so its own answer remains %s",
			reports.Result(r.Answer()), formatAnswer(stored))
	case q.ignoresLocalPolicy:
		return fmt.Sprintf("the run is judged by what was required of it; to apply today's %s instead, add --policy %[1]s", policy.File)
	case q.isOwn && q.mustUseStoredAnswer:
		return "this is the stored answer, since the run did not save all of its requirements; to check it again, give them as flags"
	}
	return ""
}
