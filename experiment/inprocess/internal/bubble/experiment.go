package bubble

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/nemesis"
)

// experiment is a store with the settings of one run.
type experiment struct {
	store *virtual.System
	plan.Settings
	conditions    virtual.Conditions
	skipPreflight bool
	// date is the day on which the clock of the seeded runtime starts.
	date       string
	earlyCrash string
	// failOnFirstStart is only accepted here. The hunt acts on it.
	failOnFirstStart bool
	// moves is after how many recoveries a schedule ends, or 0.
	moves                            int
	invariantInterval, leadsInterval time.Duration
}

// newExperiment returns the default experiment on a copy of a store, changed by flags.
func newExperiment(store virtual.System, flags []lab.Flag) (*experiment, error) {
	d := store.Describe()
	usual := d.Usual
	x := &experiment{
		store: &store, date: usualDate.Value, invariantInterval: 10 * time.Millisecond,
		Settings: plan.Settings{
			Options: load.Options{
				Workload: d.Workloads[0].Name, Clients: usual.Clients, SpareClients: 2, Read: "all", Rate: usual.Rate,
				Keys: usual.Keys, Settle: usual.Settle, Timeout: usual.Timeout, Seed: 1,
			},
			Load: usual.Load, Faults: usual.Faults, FaultsAtOnce: 1, Delay: nemesis.DefaultDelay,
		},
		conditions: virtual.Conditions{
			Conditions: memnet.Conditions{Latency: 5 * time.Millisecond, LateBy: time.Second},
			SyncTime:   time.Millisecond, PreemptFor: 100 * time.Millisecond,
		},
	}
	settings := x.allSettings()
	for _, f := range flags {
		if _, ok := lab.Find(settings, f.Name); !ok {
			names := xslices.ConvertAll(settings, func(s systems.Setting) string { return s.Name })
			return nil, fmt.Errorf("no setting %q; %s", f.Name, suggest.Among(f.Name, names))
		}
	}
	if err := lab.Apply(settings, flags); err != nil {
		return nil, err
	}
	_, err := x.parseDate()
	return x, err
}

// usualDate is tomorrow. A certificate that was made today is valid then.
var usualDate = lab.Flag{Name: "date", Value: time.Now().UTC().AddDate(0, 0, 1).Format(time.DateOnly)}

var usualHandshakes = lab.Flag{Name: "quick-handshakes", Value: "false"}

func (x *experiment) parseDate() (time.Time, error) {
	day, err := time.Parse(time.DateOnly, x.date)
	if err != nil || day.Year() < 2000 || day.Year() > 2099 {
		return day, fmt.Errorf("the date %q: expected one of this century, such as 2030-01-31", x.date)
	}
	return day, nil
}

// allSettings returns the settings that every place has, followed by the settings of virtual time.
func (x *experiment) allSettings() []systems.Setting {
	c := &x.conditions
	return append(x.Named(), []systems.Setting{
		{Name: "date", To: &x.date},
		{Name: "skip-preflight", To: &x.skipPreflight},
		{Name: "invariant-every", To: &x.invariantInterval},

		{Name: "leads-every", To: &x.leadsInterval},
		{Name: lab.MovesSetting, To: &x.moves},
		{Name: lab.FirstStartSetting, To: &x.earlyCrash},
		{Name: lab.FailOnFirstStartSetting, To: &x.failOnFirstStart},

		{Name: "latency", To: &c.Latency},
		{Name: "late", To: &c.Late},
		{Name: "late-by", To: &c.LateBy},
		{Name: "loss", To: &c.Loss},
		{Name: "duplicates", To: &c.Duplicates},
		{Name: "preempt", To: &c.Preempt},
		{Name: "preempt-for", To: &c.PreemptFor},
		{Name: "sync-time", To: &c.SyncTime},
		{Name: "calm-after", To: &c.CalmAfter},
		{Name: usualHandshakes.Name, To: &c.QuickHandshakes},
		{Name: "ports", To: &c.Ports},
	}...)
}

// huntChoices returns what a hunt varies, for a store whose failover takes some time. Small loads are the most
// likely, since a trial costs as much as its operations.
func (x *experiment) huntChoices(failover time.Duration, overwrites bool) []systems.Choice {
	times := func(setting string, shares ...float64) systems.Choice {
		c := systems.Choice{Setting: setting}
		for _, share := range shares {
			c.Values = append(c.Values, roundToOneDigit(time.Duration(share*float64(failover))).String())
		}
		return c
	}
	rates := systems.Choice{Setting: "rate"}
	for _, operations := range []float64{10, 10, 20, 40, 100} { // in the time of a failover
		rates.Values = append(rates.Values, fmt.Sprintf("%.0f", max(1, operations/roundToOneDigit(failover).Seconds())))
	}
	all := []systems.Choice{
		rates,
		systems.OneOf("keys", "2", "5", "10", "30"),
		systems.OneOf("clients", "1", "1", "2", "4"),
		systems.OneOf("spare-clients", "0", "1"),
		times("op-timeout", 0.5, 1, 1, 4),
		times("latency", 0.02, 0.05, 0.05, 0.1),
		times("sync-time", 0.002, 0.01, 0.05),
		systems.OneOf("late", "0", "0.03", "0.2", "0.5"),
		times("late-by", 0.3, 1, 4),
		systems.OneOf("loss", "0", "0.03", "0.2", "0.4"),
		systems.OneOf("duplicates", "0", "0.03", "0.3"),
		systems.OneOf("preempt", "0", "0", "0.003", "0.03", "0.2"),
		times("preempt-for", 0.05, 0.3, 2),
		systems.OneOf(usualHandshakes.Name, "false", "true", "true"),
		systems.OneOf("calm-after", "5s"),
	}
	if x.store.Patterns != (rolelines.Patterns{}) { // a leader that is held up before it prints would seem to lead on
		all = slices.DeleteFunc(all, func(c systems.Choice) bool { return c.Setting == "preempt" })
	}
	if len(x.store.Programs) > 0 && x.store.Claims { // each question then costs as much as an operation
		all = append(all, times("leads-every", 0.2, 1, 1, 1))
	}
	if overwrites {
		all = append(all, systems.OneOf("write-once", "", "true"))
	}
	return all
}

// roundToOneDigit rounds a time to one digit, so that a hunt draws from few values.
func roundToOneDigit(d time.Duration) time.Duration {
	unit := time.Microsecond
	for d >= 10*unit {
		unit *= 10
	}
	return d.Round(unit)
}

// checkedPlan checks the experiment. supervisor may be nil unless it is going to run.
func (x *experiment) checkedPlan(supervisor virtual.Supervisor) (*plan.Plan, virtual.Deployment, error) {
	in := virtual.Deployment{
		System: x.store, Conditions: x.conditions, Seed: x.Seed, Supervisor: supervisor,
		InvariantInterval: x.invariantInterval, LeadsInterval: x.leadsInterval, EarlyCrash: x.earlyCrash,
	}
	settings := x.Settings
	if settings.HasDefaultLoad(x.store) {
		settings = plan.Fit(settings, in)
	}
	p, err := plan.Make(settings, in)
	return p, in, err
}

// runInfo returns what run.json says about a plan of the experiment.
func (x experiment) runInfo(name string, p *plan.Plan) runs.Info {
	x.Settings = p.Recorded()
	values := map[string]string{}
	for _, s := range x.allSettings() {
		if s.To != &x.Seed {
			values[s.Name] = s.String()
		}
	}
	return p.RunInfo(name, values)
}
