package experiment

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
)

// Experiment describes what is done to which system. New fills in the defaults.
type Experiment struct {
	System   systems.System
	Place    systems.Place
	Workload string // one of the system's

	// Clients work for Load. Then the system has at most Settle to settle, before
	// everything is read once more.
	Clients      int
	Load, Settle time.Duration
	// StopOnViolation ends Load soon after clients saw a broken promise.
	StopOnViolation bool
	// Read, Rate, Keys and Timeout apply to registers: the read paths, separated by
	// commas, or all; operations per second over all clients; the number of
	// registers; and how long a client waits for an answer. Think applies to other
	// workloads: the mean time between two operations of a client.
	Read           string
	Rate           float64
	Keys           int
	Timeout, Think time.Duration

	// Faults are the kinds of faults to inject, as in nemesis.Parse: one in each
	// period FaultEvery, for FaultFor, with the system left alone for Healthy
	// before and after it; 0 means the default for the system's settings. Delay is
	// the delay of a slow link.
	Faults                               string
	FaultEvery, FaultFor, Healthy, Delay time.Duration
	// Trouble is what happens in the simulator, whose faults reach further.
	Trouble string
	// Seed determines all random choices.
	Seed int64

	// Store is the folder in which runs are kept, Name the run's folder in it.
	Store, Name string
	// CheckTimeout limits the check that follows; 0 means the checker's default.
	CheckTimeout time.Duration
	// Engine decides linearizability in that check; empty means auto.
	Engine checker.Engine

	// DeposeWithin makes a fault that is aimed at the leader last until a successor has
	// acknowledged writes, but no longer than this. If it is 0, it has a default unless
	// FaultFor is set.
	DeposeWithin time.Duration
	// FaultsAtOnce is how many faults overlap in each period; 0 means 1.
	FaultsAtOnce int
	// Schedule is a file with faults, as in nemesis.ParseScript. It takes the place of Faults.
	Schedule string
	// SpareClients is how many more clients of each kind wait at each node, to send operations
	// while the leader changes.
	SpareClients int

	untilPlayed bool // Load is only a limit: clients stop soon after the schedule has ended
}

// noTrouble is the Trouble of a simulated run in which nothing breaks.
const noTrouble = "none"

// New returns the default experiment on a system.
func New(s systems.System) Experiment {
	d := s.Describe()
	x := Experiment{
		System: s, Place: d.Places[0], Workload: d.Workloads[0].Name,
		Clients: d.Usual.Clients, Load: d.Usual.Load, Settle: d.Usual.Settle, Think: cmp.Or(d.Usual.Think, 100*time.Millisecond),
		Read: "all", Rate: cmp.Or(d.Usual.Rate, 400), Keys: cmp.Or(d.Usual.Keys, 5), Timeout: cmp.Or(d.Usual.Timeout, 5*time.Second),
		Faults: d.Usual.Faults, FaultsAtOnce: 1, SpareClients: 3, Delay: nemesis.DefaultDelay, Trouble: "storm", Seed: 1, Store: "store",
	}
	if d.Usual.AnySeed {
		x.Seed = int64(rand.Uint32())
	}
	return x
}

// placeTexts describes the places.
var placeTexts = map[systems.Place]string{
	systems.Simulator:  "sim",
	systems.Processes:  "local (processes on this machine)",
	systems.Containers: "docker (containers)",
	systems.Connected:  "connect (an existing cluster)",
}

// Settings lists what can be set, the system's own settings last.
func (x *Experiment) Settings() []systems.Setting {
	d := x.System.Describe()
	var on, onText, does []string
	for _, p := range d.Places {
		on, onText = append(on, string(p)), append(onText, placeTexts[p])
	}
	for _, w := range d.Workloads {
		does = append(does, w.Name)
	}
	real := slices.DeleteFunc(slices.Clone(d.Places), func(p systems.Place) bool { return p == systems.Simulator })
	all := []systems.Setting{
		{Name: "on", To: &x.Place, Of: on, Usage: "where to run: " + systems.Either(onText)},
		{Name: "time", To: &x.Load, Usage: "how long clients run"},
		{Name: "settle", To: &x.Settle, Usage: "time allowed for nodes to agree again before the final reads"},
		{Name: "stop-on-violation", To: &x.StopOnViolation, Places: real, Usage: "stop soon after clients saw a broken promise"},
		{Name: "seed", To: &x.Seed, Usage: "seed for operations, keys, and the times and targets of faults", Unsaid: d.Usual.AnySeed},
	}
	if len(does) > 1 {
		all = append(all, systems.Setting{Name: "workload", To: &x.Workload, Of: does, Usage: "what clients do: " + systems.Either(workloadTexts(does))})
	}
	return slices.Concat(all, x.faultSettings(d), workloadNamed(does[0]).settings(x), x.System.Settings())
}

// faultSettings returns the settings of what breaks: faults where nodes are real and
// ours, trouble in the simulator.
func (x *Experiment) faultSettings(d systems.Description) []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	own := x.ownFaults()
	if own != nil {
		ours = d.Places
	}
	if slices.Equal(d.Places, []systems.Place{systems.Connected}) && own == nil {
		return nil // the nodes always belong to somebody else
	}
	var names []string
	var faults []nemesis.Fault
	for _, f := range nemesis.Catalog(nemesis.Settings{Own: own}) {
		if slices.ContainsFunc(d.Places, func(p systems.Place) bool { return f.Available(systems.ShapeIn(x.System, p)) == nil }) {
			faults, names = append(faults, f), append(names, f.Name())
		}
	}
	usage := "faults to inject; this system supports none"
	if len(names) > 0 {
		usage = "faults to inject: " + nemesis.Summary(faults) +
			", separated by commas, or none; kill selects kill-leader and kill-node, and so on"
	}
	all := []systems.Setting{
		{Name: "faults", To: &x.Faults, Places: ours, Usage: usage, Such: names},
		{Name: "fault-every", To: &x.FaultEvery, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "interval between faults (default: as soon as the cluster has recovered from a failover, else twice the time of a fault and of recovery)"},
		{Name: "fault-for", To: &x.FaultFor, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "how long a fault lasts (default: for the leader until a successor has acknowledged writes, else at most " + d.Usual.FaultFor.String() + ")"},
		{Name: "depose-within", To: &x.DeposeWithin, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "how long a fault aimed at the leader waits at most for a successor (default: " + deposeLimit(d.Usual).String() + ", or not at all with --fault-for)"},
		{Name: "delay", To: &x.Delay, Places: ours, Beside: "faults", Usage: "delay of a slow link"},
		{Name: "fault-rest", To: &x.Healthy, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "how long the cluster is left alone before and after each fault (default: " + d.Usual.Healthy.String() + ", or less if its failovers are quick)"},
		{Name: "faults-at-once", To: &x.FaultsAtOnce, Places: ours, Beside: "faults", Usage: "how many faults overlap"},
		{Name: "spare-clients", To: &x.SpareClients, Places: ours,
			Usage: "more writers for each node, and readers for each node and path, that work only while the leader changes"},
		{Name: "schedule", To: &x.Schedule, Places: ours, Usage: "`file` with the faults to inject and their times, such as the " + ScheduleFile + " of a run"},
	}
	if !slices.Contains(d.Places, systems.Simulator) {
		return all
	}
	all[0].Instead = "trouble"
	return append(all, systems.Setting{
		Name: "trouble", To: &x.Trouble, Places: []systems.Place{systems.Simulator}, Instead: "faults",
		Usage: "trouble to simulate: none, " + strings.Join(troubles(), ", "),
	})
}

// ownFaults returns the faults that only this system has.
func (x *Experiment) ownFaults() []nemesis.Fault {
	if s, ok := x.System.(interface{ OwnFaults() []nemesis.Fault }); ok {
		return s.OwnFaults()
	}
	return nil
}

// troubles names what can happen in the simulator.
func troubles() (names []string) {
	for _, f := range toys.Families() {
		names = append(names, f.Name)
	}
	return names
}

// effective returns the settings that have an effect, as run.json holds them.
func (x *Experiment) effective() map[string]string {
	values := map[string]string{}
	for _, s := range x.Settings() {
		elsewhere := s.To == &x.Place || s.To == &x.Seed // in run.json
		if !elsewhere && (s.Places == nil || slices.Contains(s.Places, x.Place)) {
			values[s.Name] = s.String()
		}
	}
	return values
}

// name returns the run's name. If the system can also be simulated, the name includes
// the place, since runs are compared with others of the same name.
func (x *Experiment) name() string {
	d := x.System.Describe()
	switch {
	case x.Name != "":
		return x.Name
	case x.Place == systems.Simulator:
		return d.Name + "-" + x.Trouble
	case slices.Contains(d.Places, systems.Simulator):
		return d.Name + "-" + string(x.Place)
	case x.Workload != d.Workloads[0].Name:
		return d.Name + "-" + x.Workload
	}
	return d.Name
}
