package runcheck

import (
	"errors"
	"io/fs"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// ExplainIncident adds what only a run knows to the incident of its verdict: the lines of the servers'
// logs, and why the system behaves so. files is the folder of the run. [Judge]
// has done this, so it is needed only after choosing another incident.
func ExplainIncident(info *runs.Info, files fs.FS, v *checker.Verdict) {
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

// failoverDescription returns what the system of a run says about the leader of a key, or with "" of the cluster.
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

// overlapBound names what bounds the worst overlap of a run, or is empty if none was measured.
func overlapBound(info *runs.Info, v *checker.Verdict) string {
	worst := v.WorstFailover()
	if worst == nil {
		return ""
	}
	return failoverDescription(info, worst.Key).Bound
}

// addLogQuotes sets the lines of the servers' logs that explain the incident. If a promise was broken
// without one, as by a lost write, they are about the first proof.
func addLogQuotes(files fs.FS, v *checker.Verdict) {
	var focus serverlog.Focus
	var hasTimes bool
	switch {
	case v.Incident != nil && v.Incident.IsOnlyStory() && v.Incident.Proof != nil:
		focus, hasTimes = serverlog.FocusOnProof(*v.Incident.Proof)
	case v.Incident != nil:
		focus, hasTimes = serverlog.FocusOn(v.Incident.Episode)
	case v.Answer() == checker.Violated && len(v.Anomalies) > 0:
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
		v.Warn(checker.CodeCausesUnchecked, "no line of the servers' logs is quoted: "+err.Error())
	}
}
