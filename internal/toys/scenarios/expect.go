package scenarios

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// checkExpectation compares the verdict with the expected one. The first call checks the history.
func (p *player) checkExpectation(ctx context.Context, s Step) error {
	if p.verdict == nil {
		if err := p.checkHistory(ctx); err != nil {
			return err
		}
	}
	if s.Verb == "cause" {
		for _, v := range p.verdictsByPath() {
			for _, a := range v.Anomalies {
				if strings.HasPrefix(a.Cause, s.Text) {
					return nil
				}
			}
		}
		return fmt.Errorf("expected an anomaly with the cause %q, found none", s.Text)
	}
	v := p.verdictsByPath()[s.Words[0]]
	if v == nil {
		return fmt.Errorf("no read used the path %s", s.Words[0])
	}
	fmt.Fprintf(p.out, "\n  verdict on path %s: %s", s.Words[0], strings.ReplaceAll(string(v.Class), "-", " "))
	found := slices.DeleteFunc(slices.Clone(s.Words[2:]), func(kind string) bool { return v.AnomalyCounts[verdicts.Kind(kind)] == 0 })
	if len(found) > 0 {
		fmt.Fprintf(p.out, " (%s)", strings.Join(found, ", "))
	}
	fmt.Fprintln(p.out)
	if a := selectAnomaly(v, found); a != nil {
		text := fmt.Sprintf("%s (%s): %s.", a.Kind.Title(), a.Kind, a.Text)
		if a.Cause != "" {
			text += " Cause: " + a.Cause + "."
		}
		wrap(p.out, "    ", text)
	}
	if string(v.Class) != s.Words[1] {
		return fmt.Errorf("path %s is %s, expected %s", s.Words[0], v.Class, s.Words[1])
	}
	for _, kind := range s.Words[2:] {
		if v.AnomalyCounts[verdicts.Kind(kind)] == 0 {
			return fmt.Errorf("expected the anomaly %s on the path %s, found %v", kind, s.Words[0], v.AnomalyCounts)
		}
	}
	return nil
}

// selectAnomaly returns an anomaly of the first kind that is named, or else the gravest. It is nil if there is none.
func selectAnomaly(v *verdicts.PathResult, named []string) (gravest *verdicts.Anomaly) {
	for i := range v.Anomalies {
		switch a := &v.Anomalies[i]; {
		case len(named) > 0 && a.Kind != verdicts.Kind(named[0]):
		case len(named) == 0 && !a.Kind.Divergent() && a.Kind != verdicts.KindStale: // consequences of stale reads
		case gravest == nil || a.Kind.Graver(gravest.Kind) < 0:
			gravest = a
		}
	}
	return gravest
}

func (p *player) verdictsByPath() map[string]*verdicts.PathResult {
	if len(p.verdict.Paths) > 0 {
		return p.verdict.Paths
	}
	return map[string]*verdicts.PathResult{p.path: &p.verdict.PathResult}
}

func (p *player) checkHistory(ctx context.Context) error {
	events, err := p.stage.end()
	if err != nil {
		return err
	}
	trace, err := p.stage.trace()
	if err != nil {
		return err
	}
	var truth []protocol.Change
	if p.act.Subject != ofTopics {
		if truth, _, err = p.stage.truth(); err != nil {
			return err
		}
	}
	if p.act.Subject == ofLeaders {
		events = leadership.Merge(events, truth)
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		return err
	}
	if p.verdict, err = runcheck.JudgeHistory(ctx, &p.info, h, nil, checker.Options{}); err != nil {
		return err
	}
	p.events = events
	switch p.act.Subject {
	case ofTopics:
		toys.ExplainTopics(p.act.System, p.verdict, trace)
	case ofData:
		toys.ExplainData(p.verdict, truth)
	default:
		toys.Explain(p.act.System, p.verdict, trace, truth)
	}
	return nil
}
