package forensics

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// Judge judges the facts of some files. The facts of one file must be in its order; files
// may be in any order. If nothing can be judged, the error is ErrNothing.
// It may overwrite the list of facts, which is too large to copy.
func Judge(facts []kafkalogs.Fact, files []kafkalogs.Reading) (*Report, error) {
	files, unrecognized := withoutUnrecognized(files)
	a := newAnalysis(files)
	a.unrecognized = unrecognized
	servers := factsOfServers(facts)
	facts = inOrder(distinct(facts))
	addMissingDetails(facts)
	hasKafka := slices.ContainsFunc(facts, evidence) || hasSeveralCopies(facts)
	if !hasKafka && servers == nil {
		if slices.ContainsFunc(facts, func(f kafkalogs.Fact) bool { return f.Kind == logfact.Saved }) {
			a.left = append(a.left, insteadOfOneCopy)
		}
		return &a.report, a.nothingToJudge(files)
	}
	if servers != nil {
		a.checkEnsemble(servers, files)
	}
	if !hasKafka {
		return a.finish(), nil
	}
	a.comparedOfEnsemble = a.report.compared()
	var unnamed []*kafkalogs.Fact
	a.timelines, unnamed = timelinesOf(facts, files)
	a.listBlindSpots(facts)
	a.laggingBrokers()
	a.reportTruncations(facts, unnamed)
	a.warnOfUnregistered()
	a.tellOfLostContact()
	a.idMismatches(facts)
	for _, t := range a.timelines {
		t.facts = nil // they are about to move
	}
	facts = slices.DeleteFunc(facts, func(f kafkalogs.Fact) bool { return ofReplication(f.Kind) || f.Kind == logfact.IDMismatch })

	sorted, moved := byClock(facts)
	if len(moved) == 0 {
		return a.judge(sorted), nil
	}
	unsorted := a.clone()
	a.note("times fall in %s, so each node's lines were sorted by its own clock", some(moved))
	if r := a.judge(sorted); r.Verdict == Divergent {
		if other := unsorted.judge(facts); other.Verdict != Divergent {
			other.withDoubt(fmt.Sprintf("times fall in %s, and only the order of the times shows a divergence (%s); unless a clock was set back, sort the lines",
				some(moved), r.Findings[0].Text))
			return other, nil
		}
	}
	return &a.report, nil
}

// nothingToJudge returns ErrNothing, with the reasons and what to bring instead.
func (a *analysis) nothingToJudge(files []kafkalogs.Reading) error {
	if slices.ContainsFunc(files, func(f kafkalogs.Reading) bool { return f.ZooKeeper }) {
		a.left = append(a.left, insteadOfZooKeeper)
	}
	if advice := insteadOfClients(files); advice != "" {
		a.left = append(a.left, advice)
	}
	if a.left != nil {
		return fmt.Errorf("%w\n%s", ErrNothing, strings.Join(a.left, "\n"))
	}
	if slices.ContainsFunc(files, func(f kafkalogs.Reading) bool { return f.LastTime != "" }) {
		return linesMissing{}
	}
	return ErrNothing
}

// clone returns an analysis that goes on independently. No cluster may have been judged yet.
func (a *analysis) clone() *analysis {
	c := *a
	c.report.Reservations = slices.Clone(a.report.Reservations)
	c.findings = slices.Clone(a.findings)
	c.report.Doubts = slices.Clone(a.report.Doubts)
	c.report.NotChecked = slices.Clone(a.report.NotChecked)
	c.report.Counts = map[Kind]int{}
	c.report.Compared = maps.Clone(a.report.Compared)
	c.report.Differences = slices.Clone(a.report.Differences)
	c.report.Input = slices.Clone(a.report.Input)
	c.report.Warnings = slices.Clone(a.report.Warnings)
	return &c
}

// evidence reports whether a fact says more than how to understand other facts.
func evidence(f kafkalogs.Fact) bool {
	switch f.Kind {
	case kafkalogs.Joined, kafkalogs.Following, kafkalogs.Resigned, kafkalogs.Opened, kafkalogs.Accepted,
		kafkalogs.Leading, kafkalogs.LogCreated, kafkalogs.FetcherRemoved, kafkalogs.Disconnected, kafkalogs.Registered,
		logfact.Started, logfact.Stopped, logfact.ReplicasStopped, logfact.NotTruncated, logfact.Saved, logfact.FormerLeader:
		return hasMismatch(&f)
	}
	return true
}

// newAnalysis begins a report with what is known of the files.
func newAnalysis(files []kafkalogs.Reading) *analysis {
	a := &analysis{report: Report{Counts: map[Kind]int{}, Compared: map[Kind]int{}}, transcripts: map[string]*logfact.Transcript{}}
	a.isServerLog = map[string]bool{}
	a.reportTranscripts(files)
	unsupported := map[string][]string{} // places, by what to bring instead
	notes, told := map[string][]string{}, map[string]bool{}
	for _, f := range files {
		a.report.Files = append(a.report.Files, File{f.File, f.Lines, f.Facts, f.Others, f.Cut})
		if f.Cut {
			a.doubt("%s is compressed and ends too early: what it held after line %d is missing", f.File, f.Lines)
		}
		if f.Advice != "" {
			unsupported[f.Advice] = append(unsupported[f.Advice], fmt.Sprintf("%s:%d", f.File, f.Unread))
			continue
		}
		if f.Unread > 0 {
			a.unread = append(a.unread, fmt.Sprintf("%s:%d", f.File, f.Unread))
		}
		if f.ZooKeeper {
			f.Skipped = "it is the log of a ZooKeeper server"
		}
		if f.Client != nil {
			f.Skipped = "it is the log of a producer or consumer"
		}
		note := "read as " + f.Layout
		if f.Skipped != "" || f.Facts == 0 && f.Lines > 0 {
			note = "skipped, as " + cmp.Or(f.Skipped, "no line is about leadership")
		} else if f.Layout == "" {
			continue
		}
		notes[note], told[note] = append(notes[note], f.File), f.Skipped != ""
	}
	for _, note := range slices.Sorted(maps.Keys(notes)) {
		a.note("%s: %s", note, some(notes[note]))
		if told[note] {
			a.left = append(a.left, note+": "+some(notes[note]))
		}
	}
	for _, advice := range slices.Sorted(maps.Keys(unsupported)) {
		text := "at " + some(unsupported[advice]) + ", " + advice
		a.left = append(a.left, text)
		a.doubt("%s", text)
	}
	if a.unread != nil {
		a.left = append(a.left, "damaged or in an unknown layout: "+some(a.unread)+"; bring whole lines, with their times")
	}
	return a
}

// judge judges facts in the given order.
func (a *analysis) judge(facts []kafkalogs.Fact) *Report {
	for _, ofOneID := range a.byClusterID(facts) {
		for _, part := range a.splitByCluster(ofOneID) {
			a.cluster(part)
		}
	}
	if a.report.compared() == a.comparedOfEnsemble && a.unread == nil {
		a.doubt("%s", joinClauses(cmp.Or(a.unmatched, "no two lines of Kafka tell of the same thing, so nothing could be compared"), a.wanted))
	}
	return a.finish()
}

// cluster judges the facts of one cluster.
func (a *analysis) cluster(facts []kafkalogs.Fact) {
	a.seen, a.observers, a.inOrder, a.anew = map[string]map[int32]*kafkalogs.Fact{}, map[string]*observer{}, nil, map[string]bool{}
	a.ends = map[string][]*kafkalogs.Fact{}
	a.plainNames = map[string]string{}
	a.firstLogged = map[epochOf]string{}
	a.versions = map[version]*kafkalogs.Fact{}
	saved, dumps := savedIn(facts)
	dumpSet := a.compareOffsets(dumps)
	facts = dumpSet.withoutTails(facts)
	a.reassigned = reassignmentsIn(facts)
	a.staleLeaders(facts)
	unclean := loggedUncleanElections(facts) // before partitions are renamed
	a.byTopicID(facts)
	a.recreated(facts)
	a.firstLives(facts)
	for i := range facts {
		a.look(&facts[i])
	}
	a.elections(facts)
	a.deposedControllers(facts)
	a.uncleanElections(facts, unclean)
	a.forks()
	a.compareReplayedRecords(facts)
	comparison := a.compareMetadata(facts, saved, dumpSet)
	a.lost(facts)
	a.reportLaggingObservers(comparison.unreceivedChanges())
	a.reportDifferences(comparison)
	a.summarize()
}

// analysis is the state of a judgement.
type analysis struct {
	report Report
	// timelines has what each broker logged about itself.
	timelines map[int32]*brokerTimeline
	// servers names the server of each answer of ZooKeeper.
	servers map[*kafkalogs.Server]string
	// seen holds every leader epoch that is known of each partition, with one fact that
	// names its leader.
	seen map[string]map[int32]*kafkalogs.Fact
	// firstLogged has the time of the first line about each leader epoch. Saved output has no such times.
	firstLogged map[epochOf]string
	// versions holds a fact with the ISR for each version of a partition's state.
	versions  map[version]*kafkalogs.Fact
	observers map[string]*observer
	inOrder   []*observer // in order of appearance
	// anew holds the partitions that were deleted and created again, so that their epochs
	// do not show what is newer.
	anew map[string]bool
	// reassigned is the result of reassignmentsIn.
	reassigned map[replicaEpoch]bool
	// plainNames has the former name of each partition that byTopicID renamed.
	plainNames map[string]string
	// ends holds the facts that show this.
	ends map[string][]*kafkalogs.Fact
	// comparedOfEnsemble is how many of the comparisons are about ZooKeeper's servers, and so say nothing of Kafka.
	comparedOfEnsemble int
	// unmatched says what is known if nothing could be compared, and wanted what to add then.
	unmatched, wanted string

	findings []Finding
	unread   []string // places of lines that were not understood
	left     []string // why files may have had no facts

	// transcripts has the transcript of each file with saved output, by file name. unrecognized names the files in a folder
	// whose format was not recognized.
	transcripts  map[string]*logfact.Transcript
	unrecognized []string
	// isServerLog has the files that are logs of servers, and so were not meant to have a saved answer.
	isServerLog map[string]bool
}

// version names one state of a partition. Each change of the ISR makes a new one.
type version struct {
	partition                           string
	leader, leaderEpoch, partitionEpoch int32
}

// observer is a node's cache, roles or decisions: its state of each partition, change by
// change.
type observer struct {
	name    string
	state   map[string]*kafkalogs.Fact // the newest of each partition
	changes []change
	// command is the newest controller that it obeyed.
	command *kafkalogs.Fact
	// batch is the current request; ordered is set if changes are known to belong to
	// requests, so that their order is meaningful.
	batch   string
	ordered bool
}

// change is one partition's step in one request.
type change struct {
	before, after *kafkalogs.Fact // before is nil if there was nothing
	batch         string
}

// distinct drops the lines that were read before: from the same file, or from a copy of it.
// They would look like a node that repeats its past. It also drops the facts about ZooKeeper's servers.
func distinct(facts []kafkalogs.Fact) []kafkalogs.Fact {
	type line struct {
		kind                  kafkalogs.Kind
		node, leader, epoch   int32
		time, text, partition string
	}
	type place struct{ line, part int }
	last := map[string]place{} // of each file
	// Earlier facts are found by the hash of their line, since a map of whole lines would be half as large as the facts.
	earlier := make(map[uint64]int32, len(facts))
	seed := maphash.MakeSeed()
	lineOf := func(f *kafkalogs.Fact) line {
		return line{f.Kind, f.Node, f.State.Leader, f.State.LeaderEpoch, f.Time, f.Text, f.Partition}
	}
	kept := facts[:0]
	for i := range facts {
		f := &facts[i]
		before, hasEarlier := last[f.File]
		isReadAgain := hasEarlier && cmp.Or(f.Line-before.line, f.Part-before.part) <= 0
		if f.Server != nil || isReadAgain {
			continue
		}
		last[f.File] = place{f.Line, f.Part}
		if f.Node != kafkalogs.Unknown && f.Time != "" { // otherwise other nodes may write the same
			hash := maphash.Comparable(seed, lineOf(f))
			if at, isKnown := earlier[hash]; isKnown && lineOf(&kept[at]) == lineOf(f) {
				continue
			}
			earlier[hash] = int32(len(kept))
		}
		kept = append(kept, *f)
	}
	return kept
}

// inOrder sorts files of one node by their own clock; the facts of one file keep their
// order. This puts rotated logs together.
func inOrder(facts []kafkalogs.Fact) []kafkalogs.Fact {
	first := map[string]string{}
	for i := range facts {
		f := &facts[i]
		if _, ok := first[f.File]; !ok && f.Time != "" {
			first[f.File] = f.Time
		}
	}
	order := xslices.Indexes(len(facts))
	var runs [][]int // of one file each
	for from, to := 0, 0; from < len(facts); from = to {
		for to < len(facts) && facts[to].File == facts[from].File {
			to++
		}
		runs = append(runs, order[from:to])
	}
	slices.SortStableFunc(runs, func(a, b []int) int {
		x, y := facts[a[0]].File, facts[b[0]].File
		return cmp.Or(cmp.Compare(first[x], first[y]), cmp.Compare(x, y))
	})
	xslices.Permute(facts, slices.Concat(runs...))
	return facts
}

// recreated records partitions whose epochs started over: dropped by a broker, deleted by
// a controller, or created by one that already had them.
func (a *analysis) recreated(facts []kafkalogs.Fact) {
	had, served := map[replica]bool{}, map[replica]bool{}
	for i := range facts {
		f := &facts[i]
		switch k := (replica{f.Node, f.Partition}); {
		case f.Kind == kafkalogs.Role && f.State.Leader != kafkalogs.LeaderDuringDelete:
			if f.New && served[k] && f.TopicID == "" {
				a.anew[f.Partition], a.ends[f.Partition] = true, append(a.ends[f.Partition], f)
			}
			served[k] = served[k] || f.State.LeaderEpoch > 0
		case f.Kind == kafkalogs.Dropped, f.State.Leader == kafkalogs.LeaderDuringDelete,
			had[k] && (f.Kind == kafkalogs.Created || f.New && f.Kind != kafkalogs.Replayed):
			a.anew[f.Partition], a.ends[f.Partition] = true, append(a.ends[f.Partition], f)
		case f.Kind == kafkalogs.Decided:
			had[k] = true
		}
	}
}

// look processes one fact.
func (a *analysis) look(f *kafkalogs.Fact) {
	switch f.Kind {
	case kafkalogs.Decided, kafkalogs.SentRole, kafkalogs.SentCache, kafkalogs.Received, kafkalogs.Cached, kafkalogs.Role:
		a.epoch(f)
	case kafkalogs.Fenced:
		a.find(Fenced, "", fmt.Sprintf("%s refused a request of controller %s: %s", nodeName(f.Node), id(f.Controller), f.Why), f)
	case kafkalogs.Refused:
		a.find(Refused, f.Partition, fmt.Sprintf("%s refused a state of %s: %s", nodeName(f.Node), f.Partition, f.Why), f)
	}
	o := a.observer(f)
	if o == nil {
		return
	}
	switch f.Kind {
	case kafkalogs.Handling:
		o.batch, o.ordered = fmt.Sprint(f.Controller, "/", f.Correlation), true
		return
	case kafkalogs.Cached:
		o.batch, o.ordered = fmt.Sprint(f.Controller, "/", f.ControllerEpoch, "/", f.Correlation), true
	case kafkalogs.Dropped:
		delete(o.state, f.Partition)
	}
	a.obeyed(o, f)
	if f.Partition != "" && f.State.LeaderEpoch != kafkalogs.Unknown {
		a.step(o, f)
	}
}

// observer returns the observer that a fact belongs to, or nil if there is none.
func (a *analysis) observer(f *kafkalogs.Fact) *observer {
	var name string
	switch f.Kind {
	case kafkalogs.Cached, kafkalogs.Dropped, kafkalogs.Commanded:
		name = nodeName(f.Node) + "'s metadata cache"
	case kafkalogs.Role, kafkalogs.Handling:
		name = nodeName(f.Node) + "'s roles"
	case kafkalogs.Decided:
		switch {
		case f.Detail != nil && f.Detail.Dump != nil:
			name = "metadata log " + f.Detail.Place
		case f.Detail != nil:
			name = "ZooKeeper in " + f.Detail.Place
		case f.Controller != kafkalogs.Unknown:
			name = "controller " + id(f.Controller)
		default:
			name = "ZooKeeper in " + f.File
		}
	default:
		return nil
	}
	o := a.observers[name]
	if o == nil {
		o = &observer{name: name, state: map[string]*kafkalogs.Fact{}}
		a.observers[name] = o
		a.inOrder = append(a.inOrder, o)
	}
	return o
}

// epoch compares the leader of an epoch with what other facts say about it.
func (a *analysis) epoch(f *kafkalogs.Fact) {
	epochs := a.seen[f.Partition]
	if epochs == nil {
		epochs = map[int32]*kafkalogs.Fact{}
		a.seen[f.Partition] = epochs
	}
	a.noteTimeOfEpoch(f)
	other := epochs[f.State.LeaderEpoch]
	switch {
	case other == nil || other.State.Leader == kafkalogs.Unknown:
		epochs[f.State.LeaderEpoch] = f
	case f.State.Leader == kafkalogs.Unknown || a.anew[f.Partition]:
	case f.State.Leader < 0 || f.State.Leader == other.State.Leader:
		a.compared(Conflict)
	case other.State.Leader < 0: // later facts are compared with the one that names a leader
		a.compared(Conflict)
		epochs[f.State.LeaderEpoch] = f
	default:
		a.compared(Conflict)
		a.find(Conflict, f.Partition, twoLeaders(other, f), other, f)
	}
	a.isr(f)
}

// isr compares the ISR in a fact with that of other facts about the same version. The ISR
// changes within a leader epoch, so only the partition epoch makes two of them comparable.
func (a *analysis) isr(f *kafkalogs.Fact) {
	if f.State.ISR == nil || f.State.PartitionEpoch < 0 || f.State.Leader < 0 || a.anew[f.Partition] {
		return
	}
	v := version{f.Partition, f.State.Leader, f.State.LeaderEpoch, f.State.PartitionEpoch}
	other := a.versions[v]
	if other == nil {
		a.versions[v] = f
	} else if !slices.Equal(other.State.ISR, f.State.ISR) && !slices.Equal(sortedISR(other), sortedISR(f)) {
		a.find(Conflict, f.Partition, fmt.Sprintf("%s has two ISRs in leader epoch %d and partition epoch %d: %v and %v",
			f.Partition, v.leaderEpoch, v.partitionEpoch, other.State.ISR, f.State.ISR), other, f)
	}
}

func sortedISR(f *kafkalogs.Fact) []int32 { return slices.Sorted(slices.Values(f.State.ISR)) }

// obeyed compares the controller that a node obeys with those it obeyed before.
func (a *analysis) obeyed(o *observer, f *kafkalogs.Fact) {
	if f.Kind == kafkalogs.Decided || f.ControllerEpoch == kafkalogs.Unknown {
		return
	}
	if c := o.command; c != nil {
		a.compared(Zombie)
		if f.ControllerEpoch < c.ControllerEpoch {
			a.find(Zombie, f.Partition, fmt.Sprintf("%s obeyed controller %s of epoch %d after controller %s of epoch %d", o.name, id(f.Controller), f.ControllerEpoch, id(c.Controller), c.ControllerEpoch), c, f)
			return
		}
	}
	o.command = f
}

// step moves an observer to the state in a fact.
func (a *analysis) step(o *observer, f *kafkalogs.Fact) {
	before := o.state[f.Partition]
	if before != nil && !a.anew[f.Partition] {
		a.compared(Regress)
		if f.State.LeaderEpoch < before.State.LeaderEpoch {
			a.find(Regress, f.Partition, fmt.Sprintf("%s went back from leader epoch %d of %s (%s) to %d (%s)",
				o.name, before.State.LeaderEpoch, f.Partition, leader(before), f.State.LeaderEpoch, leader(f)), before, f)
		}
	}
	if before == nil || before.State.LeaderEpoch != f.State.LeaderEpoch {
		o.changes = append(o.changes, change{before, f, o.batch})
	}
	o.state[f.Partition] = f
}

// elections compares who was elected in each epoch.
func (a *analysis) elections(facts []kafkalogs.Fact) {
	byQuorum := map[bool]map[int32]*kafkalogs.Fact{false: {}, true: {}}
	for i := range facts {
		f := &facts[i]
		if f.Kind != kafkalogs.Elected {
			continue
		}
		elected := byQuorum[f.OfQuorum]
		other := elected[f.ControllerEpoch]
		if other == nil {
			elected[f.ControllerEpoch] = f
			continue
		}
		a.compared(Conflict)
		if other.Controller != f.Controller {
			a.find(Conflict, "", fmt.Sprintf("epoch %d has two controllers: %d and %d", f.ControllerEpoch, other.Controller, f.Controller), other, f)
		}
	}
}

// lost looks for states that were sent to a broker's cache but not received, although
// something that the same controller sent later was: a controller's requests to a broker
// arrive in order.
func (a *analysis) lost(facts []kafkalogs.Fact) {
	type key struct {
		broker            int32
		partition         string
		epoch, controller int32
	}
	got := map[key]bool{}
	heard := map[int32]bool{}
	for i := range facts {
		if f := &facts[i]; f.Kind == kafkalogs.Cached {
			got[key{f.Node, f.Partition, f.State.LeaderEpoch, f.ControllerEpoch}] = true
			heard[f.Node] = true
		} else if f.Kind == kafkalogs.Dropped {
			got[key{f.Node, f.Partition, kafkalogs.Unknown, f.ControllerEpoch}] = true
		}
	}
	type stream struct {
		broker, controller, epoch int32
	}
	later := map[stream]bool{}
	var found []Finding
	for _, f := range slices.Backward(facts) {
		if f.Kind != kafkalogs.SentCache {
			continue
		}
		for _, to := range f.To {
			if !heard[to] {
				continue
			}
			a.compared(Lost)
			s := stream{to, f.Controller, f.ControllerEpoch}
			switch {
			case got[key{to, f.Partition, f.State.LeaderEpoch, f.ControllerEpoch}]:
				later[s] = true
			case f.State.Leader == kafkalogs.LeaderDuringDelete && got[key{to, f.Partition, kafkalogs.Unknown, f.ControllerEpoch}]:
			case later[s]:
				found = append(found, newFinding(Lost, f.Partition, fmt.Sprintf("controller %s sent leader epoch %d of %s (%s) to broker %d, which never cached it, though it did what was sent later",
					id(f.Controller), f.State.LeaderEpoch, f.Partition, leader(&f), to), &f))
			}
		}
	}
	slices.Reverse(found)
	a.findings = append(a.findings, found...)
}

func (a *analysis) find(k Kind, partition, text string, facts ...*kafkalogs.Fact) {
	a.findings = append(a.findings, newFinding(k, partition, text, facts...))
}

func newFinding(k Kind, partition, text string, facts ...*kafkalogs.Fact) Finding {
	f := Finding{Kind: k, Partition: partition, Summary: text, Text: text}
	for _, fact := range facts {
		f.Lines = append(f.Lines, quote(fact))
	}
	return f
}

// withDetails returns a finding whose text goes on after its summary.
func (f Finding) withDetails(format string, args ...any) Finding {
	f.Text += fmt.Sprintf(format, args...)
	return f
}

// reserve adds something that the reader must know beside the answer.
func (a *analysis) reserve(format string, args ...any) {
	a.report.Reservations = append(a.report.Reservations, fmt.Sprintf(format, args...))
}

// compared counts the comparisons that a check made.
func (a *analysis) compared(k Kind) { a.report.Compared[k]++ }

// doubt makes the verdict undecided, unless a divergence is certain.
func (a *analysis) doubt(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); len(a.report.Doubts) < MaxFindings && !slices.Contains(a.report.Doubts, text) {
		a.report.Doubts = append(a.report.Doubts, text)
	}
}

func (a *analysis) warn(format string, args ...any) {
	a.report.Warnings = append(a.report.Warnings, fmt.Sprintf(format, args...))
}

func (a *analysis) note(format string, args ...any) {
	a.report.Input = append(a.report.Input, fmt.Sprintf(format, args...))
}

// summarize adds the observers of a cluster to the report, and what was not judged.
func (a *analysis) summarize() {
	r := &a.report
	if n := len(a.anew); n > 0 {
		a.warn("not judged, since deleted or created anew, so that epochs do not tell what is newer: %s", some(slices.Sorted(maps.Keys(a.anew))))
	}
	for _, o := range xslices.ValuesByKey(a.observers) {
		if len(o.changes) == 0 {
			continue
		}
		if i := slices.IndexFunc(r.Observers, func(known Observer) bool { return known.Name == o.name }); i >= 0 {
			r.Observers[i].Partitions += len(o.state)
			r.Observers[i].Changes += len(o.changes)
			continue
		}
		r.Observers = append(r.Observers, Observer{o.name, len(o.state), len(o.changes)})
	}
}

// finish sorts the findings and returns the report with its verdict.
func (a *analysis) finish() *Report {
	r := &a.report
	r.Verdict = OneOrder
	slices.SortStableFunc(a.findings, stillLeadingFirst)
	a.findings = withConcernsFirst(a.findings)
	for _, k := range kinds {
		for _, f := range a.findings {
			if f.Kind != k {
				continue
			}
			if r.Counts[k]++; r.Counts[k] <= MaxFindings {
				r.Findings = append(r.Findings, f)
			}
		}
	}
	if len(a.unread) > 0 {
		a.doubt("lines about leadership are damaged or in an unknown layout, and may hide a divergence; correct or remove them: %s", some(a.unread))
	}
	if r.Counts[Differ] > 0 && r.Doubts == nil {
		a.doubt("nodes answered differently, and without leader epochs nothing tells whether one of them was only late")
	}
	switch {
	case r.Divergences() > 0:
		r.Verdict = Divergent
	case r.Doubts != nil:
		r.Verdict = Undecided
		r.Because = r.Doubts[0]
	case r.Counts[Deposed]+r.Counts[Lost]+r.Counts[Behind] > 0:
		r.Verdict = OrderedLag
	}
	slices.SortStableFunc(r.Differences, kafkameta.CompareDifferences)
	if len(r.Differences) > 0 {
		r.Remedies = []string{kafkameta.NoSafeRemedy}
	}
	r.setSummaryAndReason()
	r.Incident = incidentOf(r.Findings)
	return r
}

func nodeName(node int32) string {
	if node == kafkalogs.Unknown {
		return "a broker"
	}
	return fmt.Sprintf("broker %d", node)
}

func id(n int32) string {
	if n == kafkalogs.Unknown {
		return "(unnamed)"
	}
	return fmt.Sprint(n)
}

// leader describes who leads according to a fact.
func leader(f *kafkalogs.Fact) string {
	switch l := f.State.Leader; l {
	case kafkalogs.Unknown:
		return "leader not told"
	case kafkalogs.NoLeader:
		return "no leader"
	case kafkalogs.LeaderDuringDelete:
		return "being deleted"
	default:
		return fmt.Sprintf("leader %d", l)
	}
}

// some lists a few names.
func some(names []string) string {
	const most = 5
	if len(names) > most {
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", len(names)-most)
	}
	return strings.Join(names, ", ")
}
