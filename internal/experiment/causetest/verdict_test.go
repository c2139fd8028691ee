package causetest

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// tally counts the causes of many verdicts by their names.
type tally struct {
	byName            map[string]int
	wrong             int
	stories, noCauses int // of the stories of divergences
}

func (n *tally) log(t *testing.T) {
	t.Helper()
	total := 0
	for _, count := range n.byName {
		total += count
	}
	t.Logf("%d of %d causes are wrong, and %d of %d stories have none: %v", n.wrong, total, n.noCauses, n.stories, n.byName)
}

// checkVerdict reports every cause of a verdict that is not true. run names the run in messages.
func (n *tally) checkVerdict(t *testing.T, run string, v *verdicts.Verdict, r *record) {
	t.Helper()
	episodes := slices.Concat(v.Episodes, v.OtherDivergences)
	if v.Incident != nil {
		episodes = append(episodes, v.Incident.Episode)
	}
	diverges := slices.ContainsFunc(v.Parts(), func(p *verdicts.PathResult) bool { return p.Class == verdicts.ClassDivergent })
	count := func(a *verdicts.Anomaly, err error) {
		name, _, _ := strings.Cut(a.Cause, ":")
		if err == nil && diverges && name == "lag only" {
			err = errors.New("a cause of lag stands below a divergence")
		}
		n.byName[name]++
		if err != nil {
			n.wrong++
			t.Errorf("%s: %s, %q: %v", run, a.Kind, a.Cause, err)
		}
	}
	for _, part := range v.Parts() {
		for _, a := range part.Anomalies {
			if a.Cause != "" {
				count(&a, r.checkAmong(a.Cause, r.missesOf(v, &a), &a))
			}
		}
	}
	for _, e := range episodes {
		hasCause := e.Proof != nil && e.Proof.Cause != ""
		if hasCause {
			count(e.Proof, r.checkEpisode(v, &e))
		}
		if e.Proof != nil && e.Divergence.IsTold() && v.Model == checker.Leadership.String() {
			n.stories++
			if !hasCause {
				n.noCauses++
			}
		}
	}
}

func duration(ms float64) time.Duration { return time.Duration(ms*1e6 + 0.5) }

// missesOf returns each pair in a proof of a read, and a newer change of its partition.
func (r *record) missesOf(v *verdicts.Verdict, a *verdicts.Anomaly) (misses []miss) {
	for _, read := range a.Witness {
		for _, newer := range a.Witness {
			hasVersions := read.Version != nil && newer.Version != nil
			if read.F != "read" || newer.Key != read.Key || !hasVersions || *newer.Version <= *read.Version {
				continue
			}
			c, isCommitted := r.change(read.Key, *newer.Version)
			if v.Model != checker.Leadership.String() {
				c, isCommitted = change{key: read.Key, writer: newer.Node}, true
			}
			if isCommitted {
				misses = append(misses, miss{read.Node, *read.Version, c, duration(*read.CallMS), duration(*read.ReturnMS)})
			}
		}
	}
	return misses
}

// checkAmong returns nil if a cause is true of one of the misses of a proof.
func (r *record) checkAmong(cause string, misses []miss, proof *verdicts.Anomaly) error {
	err := errors.New("the proof has no read that lacks a change")
	for _, m := range misses {
		if _, err = r.check(cause, m); err == nil {
			if proof.Kind != verdicts.KindFork || r.skipped(m) {
				return nil
			}
			err = errors.New("that read only lags, and does not make the fork")
		}
	}
	return err
}

// skipped reports whether the node of a miss had held the change or a later one, or is a controller.
func (r *record) skipped(m miss) bool {
	hasCache := len(r.caches[copyOf{m.node, m.change.key}]) > 0
	return !hasCache || slices.ContainsFunc(r.changes, func(c change) bool {
		return c.order >= m.change.order && r.heldBefore(m.node, c.key, m.ended) >= c.epoch
	})
}

// checkEpisode checks that the cause of an episode is true, and is about the read and the change that its story names.
func (r *record) checkEpisode(v *verdicts.Verdict, e *verdicts.Episode) error {
	misses := slices.DeleteFunc(r.missesOf(v, e.Proof), func(m miss) bool { return !isOfEpisode(m, e) })
	if err := r.checkAmong(e.Proof.Cause, misses, e.Proof); err != nil {
		return fmt.Errorf("%w, in: %s", err, e.Text)
	}
	for _, step := range e.Story() {
		isTrue := func(m miss) bool { return r.isTrueStep(step, e.Proof.Cause, m) }
		if !slices.ContainsFunc(misses, isTrue) {
			return fmt.Errorf("this step is not true: %s: %s", step.When, step.Text)
		}
	}
	return nil
}

func isOfEpisode(m miss, e *verdicts.Episode) bool {
	if e.Node != "" && m.node != e.Node {
		return false
	}
	if !e.Divergence.IsTold() {
		return true
	}
	if read := witnessWithRole(e, divergence.WrongRead); read != nil && duration(*read.CallMS) != m.began {
		return false
	}
	write := witnessWithRole(e, divergence.MissedWrite)
	return write == nil || *write.Version <= m.change.epoch
}

func witnessWithRole(e *verdicts.Episode, role divergence.Role) *verdicts.Witness {
	for _, fact := range e.Divergence.Facts {
		i := slices.IndexFunc(e.Proof.Witness, func(w verdicts.Witness) bool { return w.Index == fact.Index })
		if fact.Role == role && i >= 0 {
			return &e.Proof.Witness[i]
		}
	}
	return nil
}

// These steps of a story come from the nodes' traces. A story puts a node's role in front of its first mention.
var (
	aRole       = regexp.MustCompile(`(?i)\b(?:broker|controller|partition) ([bc]\d+|t-\d+)\b`)
	missedStep  = sentence(aBroker + ` missed epoch ` + aNumber + ` of (\S+): (.*)\.`)
	appliedStep = sentence(aBroker + ` applied an? (?:late|outdated) push of epoch ` + aNumber + ` of (\S+) from ` + aController + `, although it had had epoch ` + aNumber + `\.`)
	queuedStep  = sentence(aController + ` queued a push of epoch ` + aNumber + ` of (\S+) for ` + aBroker + `\.`)
)

// isTrueStep checks the nodes, epochs and time of a step that tells a cause. It accepts all other steps.
func (r *record) isTrueStep(step verdicts.Step, cause string, m miss) bool {
	text := aRole.ReplaceAllString(step.Text, "$1")
	at := duration(*step.AtMS)
	const rounding = time.Millisecond
	isThen := func(other time.Duration) bool { return (at - other).Abs() <= r.slack+rounding }
	if named := missedStep.FindStringSubmatch(text); named != nil {
		since, err := r.check(cause, m)
		namesMiss := named[1] == m.node && number(named[2]) == m.change.epoch && named[3] == m.change.key
		wasTrueThen := since <= at+r.slack+rounding && at <= m.ended+rounding
		return err == nil && namesMiss && wasTrueThen && strings.HasSuffix(cause, ": "+named[4])
	}
	if named := appliedStep.FindStringSubmatch(text); named != nil {
		_, arrived, err := r.setback(m, named[1], named[4], number(named[2]), number(named[5]))
		return err == nil && named[3] == m.change.key && isThen(arrived)
	}
	if named := queuedStep.FindStringSubmatch(text); named != nil {
		return slices.ContainsFunc(r.pushesOf(named[4], named[3], number(named[2])), func(p *pushed) bool { return p.from == named[1] && isThen(p.queued) })
	}
	return true
}
