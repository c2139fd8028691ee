package watchcmd

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// This file makes the verdict of a watch of Kafka, both at its end and after each round.

// verdictParts is what the rounds, the comparison and the search for hangs say about the present, or about the whole time.
type verdictParts struct {
	// findings, doubts and silences are from the rounds.
	findings         []watch.Finding
	doubts, silences []string
	compared         kafkacompare.Verdict
	hangs            []kafkameta.Cause
	mayHang          []string
}

// verdict returns the result of a watch that has ended.
func (w *kafkaWatcher) verdict() watchVerdict {
	parts := verdictParts{hangs: w.hangs.sinceStart(), mayHang: slices.Concat(w.hangs.suspected, w.withheld.sentences)}
	if w.flags.once {
		parts.findings = w.last.Findings
		_, parts.doubts = w.last.Verdict()
	} else {
		parts.findings = w.story.Paged()
		_, parts.doubts = w.story.Verdict()
		parts.silences = w.story.Silences()
	}
	if w.copies != nil {
		parts.compared = w.copies.comparison.Verdict(!w.flags.once).Gated()
	}
	return w.judge(parts)
}

// observe returns the verdict after a round. What --once would still wait for is only pending in it.
func (w *kafkaWatcher) observe(compared *kafkacompare.Present, current step) observation {
	confirmed := w.story.Confirmed()
	v := w.judge(verdictParts{findings: confirmed, doubts: w.last.Doubts(), compared: compared.Verdict, hangs: w.hangs.present(), mayHang: w.withheld.lasting()})
	o := observation{at: time.Now(), cluster: w.brokers.Cluster, verdict: v, obstacles: findObstacles(w.last, compared, v)}
	o.causes = v.details.Causes
	o.unresolved = slices.Concat(compared.Unresolved, xslices.ConvertAll(w.story.Unresolved(), symptomOf))
	o.awaitsRootCause = compared.AwaitsRootCause
	o.pending = slices.Concat(compared.Pending, w.hangs.suspected)
	for _, f := range w.last.Findings {
		if !slices.Contains(confirmed, f) {
			o.pending = append(o.pending, f.String())
		}
	}
	if w.rounds >= onceAtLeast && w.last.LastingPending {
		o.pending = append(o.pending, "some answers are wrong, but not yet for long enough to count")
	}
	o.isSettled = w.rounds >= onceAtLeast && current.ready && !current.isPending
	return o
}

// findObstacles returns at least one obstacle for a verdict that has undecided sentences, once the comparison has made a pass.
func findObstacles(s *watch.State, compared *kafkacompare.Present, v watchVerdict) (obstacles []string) {
	if s.Blind != "" {
		obstacles = append(obstacles, s.Blind)
	}
	for _, broker := range s.Brokers {
		if broker.NotAsked {
			obstacles = append(obstacles, fmt.Sprintf("broker %d has no known address", broker.ID))
		} else if broker.Silence != "" {
			obstacles = append(obstacles, fmt.Sprintf("broker %d does not answer", broker.ID))
		}
	}
	if !compared.HasCompared { // that takes more than the time limit on a large cluster
		return obstacles
	}
	isUndecided := func(text string) bool { return slices.Contains(v.undecided, text) }
	for _, stuck := range compared.Reservations {
		if isUndecided(stuck.Text) {
			obstacles = xslices.AppendNew(obstacles, stuck.Summary())
		}
	}
	hasOtherReason := len(obstacles) == 0 && len(v.undecided) > 0
	if hasOtherReason || slices.ContainsFunc(compared.Gaps, isUndecided) {
		obstacles = append(obstacles, "a part of the metadata cannot be checked")
	}
	return obstacles
}

// judge puts the parts of a watch together.
func (w *kafkaWatcher) judge(parts verdictParts) watchVerdict {
	v := watchVerdict{
		holds:      []string{fmt.Sprintf("%d brokers agree on who leads; partitions: %d", len(w.last.Brokers), w.last.Partitions)},
		notChecked: []string{"the records in the partitions, and topics that this user may not describe"},
	}
	comparesOtherCopy := w.copies != nil && w.copies.hasOtherCopy
	if comparesOtherCopy { // that copy reveals the topics that the user may not describe
		v.notChecked = []string{"the records in the partitions"}
	}
	if w.flags.topics != "" {
		v.notChecked = append(v.notChecked, "topics that do not match "+w.flags.topics)
	}
	v.undecided = parts.doubts
	v.notChecked = append(v.notChecked, parts.silences...)
	v.details.Cluster = w.brokers.Cluster
	compared := parts.compared
	if w.copies != nil {
		v.addComparison(compared)
	} else {
		v.notChecked = append(v.notChecked, "the rest of what the brokers know, what they do, and their controller (leave out --all-metadata=false)")
	}
	if compared.HasNoCommonStore {
		parts.findings = nil // the rounds have compared brokers of different stores
	}
	v.undecided = slices.Concat(parts.mayHang, v.undecided)
	v.setCauses(slices.Concat(v.addHangs(parts.hangs), addFindings(compared.Causes, parts.findings)))
	// A failure does not print what is undecided.
	if len(v.violations) > 0 {
		v.notChecked = slices.Concat(parts.mayHang, compared.Gaps, v.notChecked)
	}
	if w.flags.copies.isPasswordRefused.Load() {
		v.notChecked = append(v.notChecked, "znodes that need a login with SASL, because ZooKeeper has refused the password of --user")
	}
	if !compared.NamesListener {
		v.notChecked = append(v.notChecked, "other listeners than the one at "+w.flags.options.Bootstrap[0])
	}
	if !comparesOtherCopy {
		v.notChecked = append(v.notChecked, "whether the brokers agree with ZooKeeper (--zookeeper) or with the metadata log (--controllers)")
	}
	return v
}
