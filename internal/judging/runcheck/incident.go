package runcheck

import (
	"errors"
	"io/fs"

	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A verdict's incident is the one episode (period) of wrong answers that reports explain in detail. The
// checker finds it in the history alone. This file adds the explanations that only a run can give.

// ExplainIncident adds the relevant lines of the servers' logs to v's incident. If the incident is
// about a deposed leader, it also adds the system's own explanation of why that can happen. files
// is the run's folder. [Judge] already does this, so call it only after choosing another incident.
func ExplainIncident(info *runs.Info, files fs.FS, v *verdicts.Verdict) {
	addLogQuotes(files, v)
	incident := v.Incident
	if incident == nil {
		return
	}
	incident.Quotes = v.Quotes
	if incident.DeposedLeader {
		incident.Why = failoverDescription(info, incident.Key).Why
	}
}

// failoverDescription returns how the run's system describes its own failovers: for the leader of a
// key, or for the leader of the cluster if key is "". It is empty unless the system is built in.
func failoverDescription(info *runs.Info, key string) systems.Failover {
	s := Named(info.System)
	switch {
	case s == nil:
		return systems.Failover{}
	case key == "":
		return s.Describe().Failover
	}
	return s.Describe().KeyFailover
}

// overlapBound names what limits the time in which an old and a new leader both act, for the run's
// worst failover. It returns "" if no failover was measured.
func overlapBound(info *runs.Info, v *verdicts.Verdict) string {
	worst := v.WorstFailover()
	if worst == nil {
		return ""
	}
	return failoverDescription(info, worst.Key).Bound
}

// addLogQuotes sets v.Quotes to the lines of the servers' logs that explain the incident. If there
// is a violation but no incident, as with a lost write, it quotes the lines around the first
// anomaly.
func addLogQuotes(files fs.FS, v *verdicts.Verdict) {
	var focus serverlog.Focus // the part of the logs to quote from
	var hasTimes bool
	switch {
	case v.Incident != nil && v.Incident.IsOnlyStory() && v.Incident.Proof != nil:
		// This divergence has no period of contradictory reads. Its times cover a single operation,
		// so use the operations of the anomaly that proves it.
		focus, hasTimes = serverlog.FocusOnProof(*v.Incident.Proof)
	case v.Incident != nil:
		focus, hasTimes = serverlog.FocusOn(v.Incident.Episode)
	case v.Answer() == verdicts.Violated && len(v.Anomalies) > 0:
		focus, hasTimes = serverlog.FocusOnProof(v.Anomalies[0])
	}
	if !hasTimes {
		return
	}
	quotes, err := serverlog.In(files, "").Quotes([]serverlog.Focus{focus})
	switch {
	case err == nil:
		v.Quotes = quotes[0]
	case !errors.Is(err, fs.ErrNotExist):
		v.Warn(verdicts.CodeCausesUnchecked, "no line of the servers' logs is quoted: "+err.Error())
	}
}
