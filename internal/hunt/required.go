package hunt

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A finding may be one only because of a flag or a policy. So a play of it requires what its trial required.

// PolicyBeside returns the file in which the policy of a finding is kept, given the file of its schedule.
func PolicyBeside(schedule string) string {
	return strings.TrimSuffix(schedule, filepath.Ext(schedule)) + ".policy.yaml"
}

// policyText returns the content of the finding's policy, or "" if it had none.
func (f *Finding) policyText() string {
	if f.Required == nil {
		return ""
	}
	return f.Required.PolicyText
}

// policySection returns the policy for the finding's report, or "".
func (f *Finding) policySection() string {
	if f.policyText() == "" {
		return ""
	}
	return markdownSection("Policy, as "+PolicyBeside(runs.ScheduleFile), f.policyText())
}

// requiringFlags returns the flags of run for the requirements of a finding whose files are in dir.
func (f *Finding) requiringFlags(dir string) (flags []Flag) {
	r := f.Required
	if r == nil {
		return nil
	}
	ofWholeHunt := func(name string) bool { return verdicts.About(name) == verdicts.AboutUntested }
	if conditions := slices.DeleteFunc(slices.Clone(r.FailOn), ofWholeHunt); len(conditions) > 0 {
		flags = append(flags, Flag{Name: "fail-on", Value: strings.Join(conditions, ",")})
	}
	if len(r.Allow) > 0 {
		flags = append(flags, Flag{Name: "allow", Value: strings.Join(r.Allow, ",")})
	}
	if r.MaxOverlap > 0 {
		flags = append(flags, Flag{Name: "max-overlap", Value: r.MaxOverlap.String()})
	}
	if r.ByWork {
		flags = append(flags, Flag{Name: "by-work", Value: "true"})
	}
	if r.MaxOutage > 0 {
		flags = append(flags, Flag{Name: "max-outage", Value: r.MaxOutage.String()})
	}
	if r.PolicyText != "" {
		flags = append(flags, Flag{Name: "policy", Value: PolicyBeside(filepath.Join(dir, runs.ScheduleFile))})
	} else if r.Policy != "" { // it was declined
		flags = append(flags, Flag{Name: "policy", Value: r.Policy})
	}
	return flags
}
