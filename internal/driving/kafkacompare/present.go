package kafkacompare

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Present is what a running watch knows now.
type Present struct {
	// Verdict is what a watch that ended now would say, except that its Open leaves out what is Pending.
	Verdict
	// HasCompared is false until the first pass has ended.
	HasCompared bool
	// Pending has what has lasted for more than a moment, and becomes a cause if it lasts for the time limit.
	Pending []string
	// Unresolved has the symptoms that were not seen to end. Some are not confirmed yet, and others could not be checked again.
	Unresolved []kafkameta.Symptom
	// AwaitsRootCause means that a pending hazard would explain the differences.
	AwaitsRootCause bool
}

// Present judges the last pass. That happens only once, so it is cheap to call. The caller must not change the result.
func (w *Watch) Present() *Present {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.present == nil {
		const sinceStart = false
		w.present = &Present{Verdict: w.judgeConfirmed(sinceStart, minNoteworthyDuration)}
		if w.last != nil {
			w.last.addUnconfirmed(w.present)
		}
	}
	return w.present
}

func (s *passStatus) addUnconfirmed(p *Present) {
	p.HasCompared = true
	p.Unresolved = slices.Clone(s.openSymptoms)
	for _, suspected := range s.suspicions {
		p.Unresolved = append(p.Unresolved, suspected.Symptoms()...)
		p.AwaitsRootCause = p.AwaitsRootCause || slices.Contains(rootHazardKinds, suspected.Kind)
		if suspected.lasted >= minNoteworthyDuration {
			p.Pending = append(p.Pending, suspected.Text)
		}
	}
	for _, found := range s.migration.awaitingAlarm() {
		p.Unresolved = append(p.Unresolved, found.Symptoms()...)
		p.AwaitsRootCause = p.AwaitsRootCause || found.ExplainsDifferences
		p.Pending = append(p.Pending, found.Text)
	}
	lasting := xslices.Count(s.pendingDifferences(), func(d kafkameta.Difference) bool { return d.For >= minNoteworthyDuration })
	if lasting > 0 {
		p.Pending = append(p.Pending, "the copies differ on "+english.Count(lasting, "item")+", but not yet for long enough to count")
	}
	if s.stall == offsetMayStand {
		p.Pending = append(p.Pending, "the offset in /migration has not moved lately")
		p.Unresolved = append(p.Unresolved, kafkameta.Symptom{Kind: string(MigrationStalled)})
		p.AwaitsRootCause = true
	}
}

// Summary names the kind of a reservation and its oldest item, such as "voter gone: controller 2". It has no age.
func (r Reservation) Summary() string {
	oldest := slices.MaxFunc(r.Items, func(a, b StuckItem) int { return cmp.Compare(a.Age, b.Age) })
	return strings.ReplaceAll(string(r.Kind), "-", " ") + ": " + oldest.Name
}
