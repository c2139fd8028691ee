package plan

import (
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/nemesis"
)

// realTroubleAt returns the trouble that is to be brought about on real nodes, if there is one.
func (s Settings) realTroubleAt(site Site) (troubles.Trouble, bool) {
	t, ok := troubles.Named(s.Trouble)
	return t, ok && site.Kind != systems.Simulator && !site.Remote
}

// RealTrouble returns the trouble that is to be brought about on real nodes, if there is one.
func (p *Plan) RealTrouble() (troubles.Trouble, bool) { return p.realTroubleAt(p.Site) }

// PlaysTrouble reports whether the run injects the faults of RealTrouble. Faults that the user has
// chosen take their place.
func (p *Plan) PlaysTrouble() bool { return p.playsTroubleAt(p.Site) }

func (s Settings) playsTroubleAt(site Site) bool {
	_, ok := s.realTroubleAt(site)
	return ok && s.Schedule == "" && !s.FaultsChosen
}

// checkTrouble refuses a trouble whose moment the clients could not reveal.
func (p *Plan) checkTrouble() error {
	t, ok := p.RealTrouble()
	switch {
	case !ok:
	case t.ProducesMessages:
		if p.Work.CheckedAs() != checker.Register.String() {
			return fmt.Errorf("--trouble %s needs the clients of --workload data, whose writes show whether its moment came; leave out --workload %s", p.Trouble, p.Workload)
		}
	case p.Work.CheckedAs() != checker.Leadership.String():
		return fmt.Errorf("--trouble %s needs clients that move the leaders of Kafka's partitions, which the clients of --workload %s do not", p.Trouble, p.Workload)
	case !p.Work.Reads(string(protocol.ReadBroker)):
		return fmt.Errorf("--trouble %s needs the path %s in --read, whose answers show whether its moment came", p.Trouble, protocol.ReadBroker)
	}
	return nil
}

// scheduleTrouble sets the plan's schedule to the schedule that brings about its trouble.
func (p *Plan) scheduleTrouble() error {
	t, _ := p.RealTrouble()
	text, err := p.scheduleOf(t)
	if err == nil {
		return p.useSchedule([]byte(text), t.Name)
	}
	refusal := &troubles.ImpossibleError{Reason: err, Shape: p.Site.Shape}
	for _, other := range troubles.OfMetadata() {
		if _, err := p.scheduleOf(other); err == nil {
			refusal.Possible = append(refusal.Possible, other.Name)
		}
	}
	return fmt.Errorf("--trouble %s cannot be played %s: %w", t.Name, p.Site.Where, refusal)
}

// scheduleOf returns the schedule of a trouble, or why the cluster cannot have it.
func (p *Plan) scheduleOf(t troubles.Trouble) (string, error) {
	usual := p.Usual(p.Site.System)
	timeouts := troubles.Timeouts{Failover: max(p.DeposeWithin, DeposeLimit(usual)), Takeover: usual.Takeover}
	text, err := t.Schedule(p.Site.Shape, timeouts, p.Load)
	if err != nil {
		return "", err
	}
	_, refused := nemesis.ParseSteps([]byte(text), t.Name, p.NemesisSettings())
	return text, errors.Unwrap(refused) // without the number of a line that the user has not written
}
