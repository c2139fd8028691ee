package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file derives the length of a run and of its faults from the timeouts of the system.

// scheduleSlack is how late a schedule may become if no length of the run is given.
const scheduleSlack = time.Minute

// rollingRestartTimeout is how much time a run leaves for a rolling restart. The run ends when that is done.
const rollingRestartTimeout = 10 * time.Minute

// Fit lengthens Load until each requested fault has room once, if the system takes long to replace its
// leader. A run with a schedule lasts as long as that needs.
func Fit(s Settings, in Deployment) Settings { return fitAt(s, in, in.Describe()) }

// HasDefaultLoad reports whether the length of the run was left open. With a schedule, the default
// value means that even if it was given: hunts rely on it, and so do the commands that replay their findings.
func (s Settings) HasDefaultLoad(system systems.System) bool {
	return s.Load == system.Describe().Usual.Load && (!s.LoadChosen || s.Schedule != "")
}

func fitAt(s Settings, in Deployment, site Site) Settings {
	if s.Schedule != "" {
		return fitSchedule(s, in, site)
	}
	if s.playsTroubleAt(site) {
		if s.Fitted { // to timeouts that were guessed
			s.Load = site.System.Describe().Usual.Load
		}
		s = fitSchedule(s, in, site)
		s.Fitted = s.UntilPlayed
		return s
	}
	if s.IsElection() {
		return fitRollingRestart(fitElection(s, in, site), in, site)
	}
	return fitRollingRestart(fitFailovers(s, in, site), in, site)
}

// fitRollingRestart makes a run with a rolling restart last until each fault has been injected once. Nothing tells in
// advance how long the nodes take to stop, to start and to catch up.
func fitRollingRestart(s Settings, in Deployment, site Site) Settings {
	p, err := makeAt(s, in, site)
	if err != nil {
		return s
	}
	faults, _ := p.AskedFaults() // the plan has checked them
	if !slices.ContainsFunc(faults, nemesis.Fault.Rolls) {
		return s
	}
	others := time.Duration(len(faults)-1) * (p.DeposeWithin + p.FaultEvery)
	s.Load = max(s.Load, rollingRestartTimeout+others)
	s.UntilPlayed = true
	return s
}

// fitFailovers gives each fault a turn, and each fault at a leader the time that the system needs to replace it.
func fitFailovers(s Settings, in Deployment, site Site) Settings {
	s.Fitted = true
	usual := s.Usual(site.System)
	if s.FaultFor == 0 && usual.Session > 0 {
		s.Load = max(s.Load, silenceThatLosesSession(usual.Session)+2*cmp.Or(s.Healthy, usual.Healthy))
	}
	p, err := makeAt(s, in, site)
	if err != nil {
		return s
	}
	faults, _ := p.AskedFaults() // the plan has checked them
	if usual.Takeover == 0 || p.DeposeWithin == 0 {
		// One word, such as "kill", is served by any of its faults. Of several words, each needs a turn.
		if strings.Contains(p.RequestedFaults(), ",") && !s.LoadChosen {
			s.Load = max(s.Load, time.Duration(len(faults))*p.FaultEvery)
		}
		return s
	}
	var need time.Duration
	for _, f := range faults {
		need += p.FaultEvery
		if f.Target() == nemesis.AtLeader || f.Deposes() {
			need += max(0, usual.Takeover-p.FaultFor)
		}
	}
	s.Load = max(s.Load, need)
	return s
}

// fitElection makes a run of the default length last until each fault has been injected once. Nothing tells in
// advance how long a lease is.
func fitElection(s Settings, in Deployment, site Site) Settings {
	long := s
	long.Load = 10 * max(s.Load, s.FaultFor, s.FaultEvery, s.Healthy)
	p, err := makeAt(long, in, site)
	if err != nil || !p.HasFaults() || !s.HasDefaultLoad(site.System) {
		return s
	}
	faults, _ := p.AskedFaults() // the plan has checked them
	failovers := len(faults)
	if slices.ContainsFunc(faults, nemesis.Fault.ExpiresLeases) {
		failovers += 3 // it measures a lease, outlasts it, and kills the leader
	}
	s.Load = time.Duration(failovers)*(p.DeposeWithin+p.FaultEvery) + scheduleSlack
	s.UntilPlayed = true
	return s
}

// fitSchedule makes a run of the default length last as long as its schedule needs.
func fitSchedule(s Settings, in Deployment, site Site) Settings {
	endless := s
	endless.Load = 1 << 62
	if p, err := makeAt(endless, in, site); err == nil && p.Script != nil && s.HasDefaultLoad(site.System) {
		s.Load = (p.Script.Length() + p.Script.Patience() + 2*p.Healthy + scheduleSlack).Round(time.Second)
		for _, step := range p.Script {
			if step.Fault().Rolls() {
				s.Load += rollingRestartTimeout
			}
		}
		s.UntilPlayed = true
	}
	return s
}

// Usual returns the defaults of a system, with the times that follow from its timeouts.
func (s Settings) Usual(system systems.System) systems.Usual {
	usual := system.Describe().Usual
	usual.Takeover = max(usual.Takeover, workloadOf(system, s.Workload).Takeover)
	room := s.Load - 2*cmp.Or(s.Healthy, usual.Healthy)
	if s.FaultEvery != 0 {
		room = min(room, s.FaultEvery-2*cmp.Or(s.Healthy, usual.Healthy))
	}
	usual.FaultFor = max(usual.FaultFor, min(silenceThatLosesSession(usual.Session), room))
	return usual
}

// silenceThatLosesSession returns how long a node has to be silent to be sure of losing a session.
func silenceThatLosesSession(session time.Duration) time.Duration { return session * 3 / 2 }

// DeposeLimit returns the default of DeposeWithin.
func DeposeLimit(usual systems.Usual) time.Duration {
	return max(20*time.Second, 2*usual.FaultFor, silenceThatLosesSession(usual.Takeover))
}

// hasOpenLength reports whether Load is only an estimate. A schedule or an election lasts as long as its faults instead.
func (s Settings) hasOpenLength() bool { return s.Fitted && !s.LoadChosen && !s.UntilPlayed }

// StopsAtViolation reports whether the load ends as soon as the run is certain to fail.
func (p *Plan) StopsAtViolation() bool {
	return p.StopOnViolation || (p.EndsAtFailure && p.hasOpenLength())
}

// Repeats says whether the run goes on after Load, to repeat the faults that have missed their aim.
func (p *Plan) Repeats() runs.Repeats {
	switch {
	case p.Pace == nil, p.UntilPlayed, p.IsElection(), p.Site.Kind == systems.Simulator:
		return ""
	case p.hasOpenLength():
		return runs.RepeatsUpToLimit
	case p.LoadChosen:
		return runs.RepeatsWithoutTime
	}
	return ""
}

// Recorded returns the settings as run.json has them. Times that follow the cluster are zero.
func (p *Plan) Recorded() Settings {
	s := p.Settings
	if p.Pace != nil {
		s.FaultFor = 0
		s.FaultEvery = 0
		if !p.Pace.FixedRest {
			s.Healthy = 0
		}
	}
	return s
}
