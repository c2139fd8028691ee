package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	_ "github.com/stalemate-io/stalemate/internal/experiment" // registers the systems, whose known symptoms do not count
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// anomalyPattern matches a promise that one of these kinds of anomalies broke.
func anomalyPattern(kinds ...string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(` + strings.Join(kinds, "|") + `)$`)
}

// classifyRun reports whether a run shows the bug's symptom, and whether it has only known behaviour.
// The symptom is sought in the anomalies that broke a promise, and in the logs of nodes that
// crashed or did not restart.
func (b bug) classifyRun(run string) (shown, onlyKnown bool, err error) {
	v, err := jsonl.ReadOne[verdicts.Verdict](filepath.Join(run, runs.VerdictFile))
	if err != nil {
		return false, false, err
	}
	if b.warning != "" {
		return v.Warns(b.warning), false, nil
	}
	if b.differs != "" {
		return differsIn(v.Metadata, b.differs), false, nil
	}
	if b.breaks != "" {
		return v.Final != nil && slices.ContainsFunc(v.Final.Requirements, func(r verdicts.Requirement) bool {
			return r.About == b.breaks && r.Answer == verdicts.Violated
		}), false, nil
	}
	var promises *policy.Policy
	ruling := promises.Judge(&v, b.system, time.Now())
	var wrong strings.Builder
	if v.Tested != nil {
		for _, node := range v.Tested.NotRestarted {
			fmt.Fprintln(&wrong, node.Log)
		}
		for _, crash := range v.Tested.Crashes {
			fmt.Fprintln(&wrong, crash.Line)
		}
	}
	for _, f := range ruling.Findings {
		if f.Answer != verdicts.Violated {
			continue
		}
		for _, kind := range f.Kinds {
			fmt.Fprintln(&wrong, kind)
		}
		if f.Reads != nil {
			for _, a := range f.Reads.Anomalies {
				fmt.Fprintln(&wrong, a.Text)
			}
		}
	}
	news := slices.DeleteFunc(hunt.Symptoms(b.system, &v, ruling, false), func(s hunt.Symptom) bool { return s.Known })
	other := b.unless != nil && b.unless.MatchString(wrong.String())
	return len(news) > 0 && !other && b.symptom.MatchString(wrong.String()), len(news) == 0, nil
}

// differsIn reports whether a run ended with a lasting difference in one field of Kafka's metadata.
func differsIn(metadata *kafkameta.Settled, field kafkameta.Field) bool {
	return metadata != nil && slices.ContainsFunc(metadata.Differences, func(d kafkameta.Difference) bool { return d.Item.Field == field })
}
