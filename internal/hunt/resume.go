package hunt

import (
	"cmp"
	"errors"
	"maps"
	"math/rand/v2"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

// The result of a command rests only on the runs that this command has made, because the servers may have changed since
// the last one in ways that a hunt cannot see. What earlier commands have left in the folder is used in two ways:
//
//   - Their findings are replayed, and count if they still show. See replay.go.
//   - Their coverage steers the search to the crash points that are left, unless something is known to have changed.

// loadOrCreateState goes on with the hunt in h.Dir, or begins a new one.
func (h *Hunt) loadOrCreateState() error {
	s, err := Read(h.Dir)
	switch {
	case errors.Is(err, errNoHunt):
		s = &State{Format: format, Subject: h.Subject, Seed: h.seedOrRandom(), Shards: []int{h.Shard}, Of: h.Shards, dir: h.Dir}
		h.Say("hunt %s, seed %d", h.Dir, s.Seed)
	case err != nil:
		return err
	case s.Subject.Target != h.Target:
		return refusedErrorf("%s holds a hunt of %s: choose another --out", h.Dir, s.Subject.Target)
	case !s.isShard(h.Shard, h.Shards):
		h.Say("going on with %s after %s", h.Dir, s.progress())
		s.beginRound(h.Shard, h.Shards)
		s.Seed = h.seedOrRandom()
	case h.Seed != 0 && h.Seed != s.Seed:
		return refusedErrorf("%s holds a hunt with the seed %d: use that seed, or another --out", h.Dir, s.Seed)
	default:
		h.Say("resuming %s after %s", h.Dir, s.progress())
		s.resumeRound()
	}
	if s.Finished {
		s.Finished = false
		s.Spent = 0
	}
	s.Started = h.now().UTC()
	s.whyOfSample = map[string]string{}
	s.replay = h.Replay
	h.state = s

	tested := testedRequirements(h.Required.Required())
	tested.add(h.Files)
	h.recordTested(tested)
	return s.save()
}

func (h *Hunt) seedOrRandom() int64 { return cmp.Or(h.Seed, 1+int64(rand.Uint32())) }

// progress counts the trials and the findings so far.
func (s *State) progress() string {
	total := s.Total()
	return english.Count(total.Trials.sum(), "trial") + " and " + english.Count(len(s.Findings), "finding")
}

// resumeRound prepares the state for another command of the same shard.
func (s *State) resumeRound() {
	s.Begun = max(s.Begun, s.Covered.Trials.sum())
	s.Resumed = new(sumOfCoverage(s.Resumed, &s.Covered))
	suspicion := s.Samples[suspected]
	s.setResultsAside()
	if suspicion != "" { // more trials that pass do not explain it
		s.setSampleRun(suspected, suspicion)
	}
}

// setResultsAside removes all that decides a result, and keeps the runs. The caller has saved s.Covered elsewhere.
func (s *State) setResultsAside() {
	s.Covered = Coverage{}
	s.addOldSamples(s.Samples)
	s.Samples = nil
	for _, f := range s.Findings {
		f.FirstRun = cmp.Or(f.FirstRun, f.Run)
		s.OldFindings = append(s.OldFindings, &OldFinding{Finding: *f, Subject: s.Subject})
	}
	s.Findings = nil
}

func (s *State) addOldSamples(samples map[string]string) {
	if s.OldSamples == nil {
		s.OldSamples = map[string]string{}
	}
	maps.Copy(s.OldSamples, samples)
}

// recordTested adds to the record of what is tested. If that shows a change, this command is the first of a new round.
func (h *Hunt) recordTested(tested Tested) {
	s := h.state
	if changes := s.differencesFrom(h.Subject, tested); len(changes) > 0 {
		h.Say("a new round begins, since this has changed: %s", strings.Join(changes, ", "))
		s.markEarlierCommandsOutdated()
	}
	s.Subject = h.Subject
	s.Tested.add(tested)
}

// markEarlierCommandsOutdated notes that they have tested something else.
func (s *State) markEarlierCommandsOutdated() {
	s.Outdated = new(sumOfCoverage(s.Outdated, s.Earlier, s.Resumed))
	s.Earlier = nil
	s.Resumed = nil
	s.Round = 0
	s.Spent = 0
	if s.Samples[suspected] == s.OldSamples[suspected] { // see resumeRound
		delete(s.Samples, suspected)
	}
	for _, f := range s.OldFindings {
		f.Changed = true
	}
}
