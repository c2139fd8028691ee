package experiment

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/places/ssh"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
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
	// StopOnViolation ends Load soon after the run is certain to fail, by its promises and by Required.
	StopOnViolation bool
	// Read has the read paths, separated by commas, or all. Rate, Keys and Timeout
	// apply to registers: operations per second over all clients; the number of
	// registers; and how long a client waits for an answer. Think applies to other
	// workloads: the mean time between two operations of a client.
	Read           string
	Rate           float64
	Keys           int
	Timeout, Think time.Duration
	// WriteOnce makes writers take the registers in turn, so that none is overwritten until all were written.
	WriteOnce bool
	// Require takes the place of the promises of the read paths. A cache in the client keeps its own, unless
	// Read names it.
	Require string

	// Faults are the kinds of faults to inject, as in nemesis.Parse: one in each
	// period FaultEvery, for FaultFor, with the system left alone for Healthy
	// before and after it; 0 means the default for the system's settings. Delay is
	// the delay of a slow link. For most systems, New sets Faults to [systems.DefaultFaults].
	Faults                               string
	FaultEvery, FaultFor, Healthy, Delay time.Duration
	// Trouble names faults that aim at one way in which Kafka or a toy diverges, such as write-then-crash. Only
	// the simulator has the default, storm. A run is undecided unless the trouble's moment comes.
	// Schedule, or Faults other than the default, take the place of the trouble's own faults there.
	// The trouble last-replica also needs the settings of the topic that [Experiment.AdjustToGiven] gives it.
	Trouble string
	// Seed determines all random choices.
	Seed int64

	// Store is the folder in which runs are kept, Name the run's folder in it.
	Store, Name string
	// CheckTimeout limits the check that follows; 0 means the checker's default.
	CheckTimeout time.Duration
	// Engine decides linearizability in that check; empty means auto.
	Engine verdicts.Engine

	// DeposeWithin makes a fault that is aimed at the leader last until a successor has
	// acknowledged writes, but no longer than this. If it is 0, it has a default unless
	// FaultFor is set.
	DeposeWithin time.Duration
	// RestartWithin is how long a node may take to serve again after a fault has ended it. 0 means 30 s, or
	// twice as long as the cluster took to start if that is longer.
	RestartWithin time.Duration
	// FaultsAtOnce is how many faults overlap in each period; 0 means 1.
	FaultsAtOnce int
	// Schedule is a file with faults, as in nemesis.ParseScript. It takes the place of Faults.
	Schedule string
	// CrashImage is the file of a hunt's crash image. The nodes then start from it, in place of the load and the faults.
	CrashImage string
	// SpareClients is how many more clients of each kind wait at each node, to send operations
	// while the leader changes.
	SpareClients int

	// Compose is a Compose file, or Containers are running containers, whose nodes are used and
	// broken. Place is then taken to be Connected. Services, if set, are the services that are nodes.
	// Names are separated by commas. Compose may have several files, one on each line.
	Compose, Services, Containers string
	// ProjectName, Profiles and EnvFiles are what Compose takes as --project-name, --profile and
	// --env-file. The last two have a line for each value.
	ProjectName, Profiles, EnvFiles string

	// Pods are pods of Kubernetes, whose nodes are used and broken as those of Containers are. It has a line
	// for each word of kubernetes.Choice, which also explains the other three.
	Pods, Namespace, Context, HelperImage string

	// SSH has hosts that ssh reaches, separated by commas, whose nodes are used and broken likewise. StartCommand starts
	// a killed server there, unless that is a unit of systemd.
	SSH, StartCommand string

	// Confirmed allows faults on nodes that the run did not start, as --yes does: see [Experiment.Harm]. It is
	// no setting, so neither an experiment file nor a stored run can give it.
	Confirmed bool

	// SimulateFaults makes the simulator play Faults beside Trouble; otherwise it ignores them. It always
	// ignores Schedule, FaultsAtOnce and SpareClients. It refuses faults that it cannot play.
	SimulateFaults bool
	// SkipPreflight omits the checks that precede the load of an experiment file: see own.Preflight.
	SkipPreflight bool
	// Required, if not nil, is kept with the run, and decides its final answer together with the promises. If it
	// limits overlaps or judges by work, each fault lasts until that can be decided, unless FaultFor or Schedule is set.
	Required *runs.Required

	given      givenSettings
	recovery   *crashimage.Recovery // takes the place of CrashImage
	pods       *kubernetes.Pods     // once they were found
	hosts      *ssh.Hosts           // nil unless several runs share the connections
	clientPort int                  // at which those nodes listen, if a file says so
	promises   *promises            // if a file gives other ones than the system
	fitted     bool                 // Load is what the faults need, and grows if the cluster turns out to be slower
	// optionalFaults is set if nobody has asked for Faults, so that containers that cannot have them run without.
	optionalFaults bool
	endsAtFailure  bool // as in plan.Settings
	isSeedOpen     bool // a simulation may use a later seed than Seed
	untilPlayed    bool // Load is only a limit: clients stop soon after the schedule has ended
	// heldFaults is runs.Info.HoldsFaults of the run that is repeated, or nil. The settings cannot tell that, because
	// run.json has a value for FaultFor even if the user gave none.
	heldFaults *bool
}

// givenSettings records which fields were set through Settings, by a flag or by a file. The value
// cannot show that if it equals the default. Go code may also assign a field directly, so a value
// other than the default counts as given too.
type givenSettings struct {
	place, workload, load, settle, stopOnViolation, seed, skipPreflight         bool
	clients, spareClients, read, require, rate, keys, timeout, think, writeOnce bool
	faults, trouble, schedule, crashImage, faultsAtOnce                         bool
	faultEvery, faultFor, healthy, delay, deposeWithin, restartWithin           bool
	compose, services, containers, projectName, profiles, envFiles              bool
	pods, namespace, context, helperImage, ssh, startCommand                    bool
}

// New returns the default experiment on a system.
func New(s systems.System) Experiment {
	d := s.Describe()
	x := Experiment{
		System: s, Place: d.Places[0], Workload: d.Workloads[0].Name,
		Clients: d.Usual.Clients, Load: d.Usual.Load, Settle: d.Usual.Settle, Think: cmp.Or(d.Usual.Think, 100*time.Millisecond),
		Read: "all", Rate: cmp.Or(d.Usual.Rate, 400), Keys: cmp.Or(d.Usual.Keys, 5), Timeout: cmp.Or(d.Usual.Timeout, 5*time.Second),
		Faults: d.Usual.Faults, FaultsAtOnce: 1, SpareClients: 3, Delay: nemesis.DefaultDelay, Trouble: simulator.UsualTrouble, Seed: 1, Store: "store",
	}
	if d.Usual.AnySeed {
		x.Seed = int64(rand.Uint32())
	}
	return x
}

// placeTexts describes the places.
var placeTexts = map[systems.Place]string{
	systems.Simulator:  "sim (the simulator)",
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
	seed := "seed for the operations and the faults"
	if d.Usual.AnySeed {
		seed += " (default: random)"
	}
	isSimulated := slices.Contains(d.Places, systems.Simulator)
	if isSimulated {
		seed += " (default: 1, or in the simulator the first that triggers the race of the trouble)"
	}
	all := []systems.Setting{
		{Name: "on", Group: systems.GroupCluster, Usual: true, To: &x.Place, Given: &x.given.place, Of: on, Usage: "where to run: " + systems.Either(onText)},
		{Name: "time", Group: systems.GroupLoad, Usual: true, To: &x.Load, Given: &x.given.load, Usage: "how long clients run"},
		{Name: "settle", Group: systems.GroupLoad, To: &x.Settle, Given: &x.given.settle, Usage: "how long nodes may take to agree again before the final reads"},
		{Name: "stop-on-violation", Group: systems.GroupLoad, To: &x.StopOnViolation, Given: &x.given.stopOnViolation, Places: real, Unsaid: true, Usage: "stop soon after the run is certain to fail (default: yes without --time, --schedule and --trouble)"},
		{Name: "seed", Group: systems.GroupLoad, To: &x.Seed, Given: &x.given.seed, Usage: seed, Unsaid: d.Usual.AnySeed || isSimulated},
	}
	if len(does) > 1 {
		all = append(all, systems.Setting{Name: "workload", Group: systems.GroupLoad, Usual: true, To: &x.Workload, Given: &x.given.workload, Of: does, Usage: "what clients do: " + systems.Either(workloadTexts(does))})
	}
	ofWorkload := x.workloadSettings(does[0])
	for i := range ofWorkload {
		ofWorkload[i].Group = systems.GroupLoad
		ofWorkload[i].Usual = ofWorkload[i].To != &x.WriteOnce && ofWorkload[i].To != &x.Require
	}
	return slices.Concat(all, x.adoptionSettings(), x.podSettings(), x.sshSettings(), x.faultSettings(d), ofWorkload, x.preflightSettings(), x.System.Settings())
}

// faultSettings returns the settings of what breaks: faults where nodes are ours, and
// trouble in the simulator.
func (x *Experiment) faultSettings(d systems.Description) []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	own := nemesis.OwnFaultsOf(x.System)
	if own != nil {
		ours = d.Places
	}
	adopts := x.canAdopt()
	if x.fileInPods() != nil || x.fileOnHosts() != nil {
		ours = d.Places
	} else if slices.Equal(d.Places, []systems.Place{systems.Connected}) && own == nil && !adopts {
		return nil // the nodes always belong to somebody else
	}
	shapes := Shapes(x.System)
	isPossible := func(f nemesis.Fault) bool {
		return slices.ContainsFunc(shapes, func(s systems.Shape) bool { return f.Available(s) == nil })
	}
	names := xslices.ConvertAll(xslices.Filter(nemesis.Catalog(nemesis.Settings{Own: own}), isPossible), nemesis.Fault.Name)
	usage := faultsUsage(d.Name, names, own)
	hasDefaultFaults := x.Faults == systems.DefaultFaults
	if hasDefaultFaults && len(names) > 0 {
		usage += " (default: isolate-leader if stalemate starts the cluster and can cut off its leader)"
	}
	all := []systems.Setting{
		{Name: "faults", Usual: true, To: &x.Faults, Given: &x.given.faults, Places: ours, Usage: usage, Such: names, Unsaid: hasDefaultFaults},
		{Name: "fault-every", To: &x.FaultEvery, Given: &x.given.faultEvery, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "time from one fault to the next (default: depends on how fast the cluster recovers)"},
		{Name: "fault-for", To: &x.FaultFor, Given: &x.given.faultFor, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "how long a fault lasts (default: at the leader, until a new leader acknowledges writes; elsewhere, at most " + d.Usual.FaultFor.String() + "; longer if --max-overlap or --by-work needs it)"},
		{Name: "depose-within", To: &x.DeposeWithin, Given: &x.given.deposeWithin, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "how long a fault at the leader waits for a new leader (default: " + plan.DeposeLimit(d.Usual).String() + "; no wait with --fault-for)"},
		{Name: "restart-within", To: &x.RestartWithin, Given: &x.given.restartWithin, Places: ours, Unsaid: true,
			Usage: "how long a node may take to serve again after a kill (default: " + nemesis.DefaultRestartWithin.String() + ", or twice as long as the start took)"},
		{Name: "delay", To: &x.Delay, Given: &x.given.delay, Places: ours, Beside: "faults", Usage: "delay that the fault slow-link adds"},
		{Name: "fault-rest", To: &x.Healthy, Given: &x.given.healthy, Places: ours, Beside: "faults", Unsaid: true,
			Usage: "how long the cluster is left alone before and after each fault (default: " + d.Usual.Healthy.String() + ", or less if its failovers are quick)"},
		{Name: "faults-at-once", To: &x.FaultsAtOnce, Given: &x.given.faultsAtOnce, Places: ours, Beside: "faults", Usage: "how many faults may overlap"},
		{Name: "spare-clients", To: &x.SpareClients, Given: &x.given.spareClients, Places: ours,
			Usage: "extra clients for each node and read path, which work only during a leader election"},
		{Name: "schedule", Usual: true, To: &x.Schedule, Given: &x.given.schedule, Places: ours, Usage: "`file` with the faults to inject and their times, such as the " + runs.ScheduleFile + " of a run"},
	}
	for i := range all {
		if all[i].Group = systems.GroupFaults; adopts {
			all[i].Unless = systems.HostSettings()
		}
	}
	simulated := slices.Contains(d.Places, systems.Simulator)
	for i, s := range all {
		if simulated && s.To != &x.FaultsAtOnce && s.To != &x.SpareClients && s.To != &x.Schedule && s.To != &x.RestartWithin {
			all[i].Places = append([]systems.Place{systems.Simulator}, ours...)
		}
	}
	return slices.Concat(all, x.crashImageSettings(d), x.troubleSettings(d, all[0]))
}

// faultsUsage describes the setting faults of a system that can have the named faults.
func faultsUsage(system string, names []string, own []nemesis.Fault) string {
	if len(names) == 0 {
		return "faults to inject; this system supports none"
	}
	usage := "faults to inject, separated by commas, or none; "
	if Named(system) != nil {
		return usage + `see "stalemate help faults ` + system + `"`
	}
	if len(own) > 0 {
		usage += "this system's own are " + nemesis.Summary(own) + "; "
	}
	return usage + `see "stalemate help faults"`
}

// effective returns the settings that have an effect, as run.json holds them.
func (x *Experiment) effective() map[string]string {
	values := map[string]string{}
	for _, s := range x.Settings() {
		elsewhere := s.To == &x.Place || s.To == &x.Seed // in run.json
		if x.Place == systems.Simulator && !x.SimulateFaults && s.Group == systems.GroupFaults && s.To != &x.Trouble {
			continue
		}
		if s.To == &x.Trouble && x.Place != systems.Simulator && !x.hasRealTrouble() {
			continue
		}
		if s.To == &x.Read && x.Read == "all" && x.hasBrokers() { // as in their runs from before they had this setting
			continue
		}
		if s.To == &x.StartCommand { // a run keeps no command of an experiment file
			continue
		}
		isOnlyKeptIfSet := s.To == &x.CrashImage || s.To == &x.SSH
		if isOnlyKeptIfSet && s.String() == "" {
			continue
		}
		if (s.To == &x.RestartWithin && x.RestartWithin == 0) || (s.To == &x.Require && x.Require == "") {
			continue
		}
		if !elsewhere && (s.Places == nil || slices.Contains(s.Places, x.Place) || s.Unless != nil && x.Adopts()) {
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
	case x.Place == systems.Simulator && x.SimulateFaults:
		return d.Name + "-faults"
	case x.Place == systems.Simulator:
		return d.Name + "-" + x.Trouble
	case slices.Contains(d.Places, systems.Simulator):
		return d.Name + "-" + string(x.Place)
	case x.hasRealTrouble():
		return d.Name + "-" + x.Trouble
	case x.Workload != d.Workloads[0].Name && x.Workload != d.Workloads[0].Extends:
		return d.Name + "-" + x.Workload
	}
	return d.Name
}
