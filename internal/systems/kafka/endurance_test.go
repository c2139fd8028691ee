package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/nemesis"
)

// The environment says how long to watch each cluster, the seed of what is done to it, and the
// folder for logs and tables.
const (
	enduranceTime  = "STALEMATE_WATCH_ENDURANCE"
	enduranceSeed  = "STALEMATE_SEED"
	enduranceStore = "STALEMATE_ENDURANCE_STORE"
)

// The times are shorter than usual, so that more happens. They are in about the usual relation:
// with Kafka's defaults a broker is dead after 9 or 18 s, and an alarm is raised after 45 s.
const (
	deadAfter  = 5 * time.Second
	alarmAfter = 20 * time.Second
	shortly    = 8 * time.Second // the longest disturbance that must not raise an alarm
	// tolerance is how late the watch may be on a busy machine.
	tolerance = 15 * time.Second
)

// A broker that lags is found by what is lagging. If it is cut off, the rest of stale is right, too.
var (
	lagging = []watch.Kind{watch.Behind, watch.BehindInLog, watch.DeposedServes}
	stale   = append(slices.Clip(lagging), watch.WentBack, watch.GhostTopic, watch.MissingTopic)
)

// TestWatchEndures does to a cluster what happens in production, and sometimes breaks it. The
// watch must raise an alarm if, and only if, it is broken.
func TestWatchEndures(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	length, err := time.ParseDuration(cmp.Or(os.Getenv(enduranceTime), "1m"))
	must(t, err)
	for _, mode := range []Mode{KRaft, ZooKeeper} {
		t.Run(string(mode), func(t *testing.T) {
			e := newEndurance(t, string(mode))
			o := enduranceOptions(e, mode)
			o.Java = e.driftingJava(mode)
			c, err := Launch(t.Context(), o)
			must(t, err)
			e.run(c, func() { e.endure(length) })
		})
	}
	t.Run("upgrade", endureUpgrade)
}

func enduranceOptions(e *endurance, mode Mode) Options {
	return Options{Mode: mode, Dir: filepath.Join(e.dir, "nodes"), SessionTimeout: deadAfter, PushTimeout: 3 * time.Second}
}

// driftingJava returns a java command that gives each node another wrong clock whenever it
// starts: up to two minutes off, and up to 2 % too fast or too slow. Without libfaketime it
// returns "", which is the usual command.
func (e *endurance) driftingJava(mode Mode) string {
	libraries, _ := filepath.Glob("/usr/lib/*/faketime/libfaketimeMT.so.1") // the pattern is valid
	if len(libraries) == 0 {
		e.say("the clocks of the nodes do not drift; install libfaketime for that")
		return ""
	}
	in, err := Find(e.ctx, mode, "", "")
	must(e.t, err)
	const script = `#!/bin/sh
FAKETIME=$(LC_ALL=C awk -v seed=$$ 'BEGIN { srand(seed); printf "%%+d x%%.3f", 240*rand() - 120, 0.98 + 0.04*rand() }')
export FAKETIME LD_PRELOAD=%q
exec %q "$@"
`
	java := filepath.Join(e.dir, "java")
	must(e.t, os.WriteFile(java, fmt.Appendf(nil, script, libraries[0], in.Java), 0o755))
	e.say("the clocks of the nodes are wrong, and drift")
	return java
}

// endurance is a cluster that is watched while things are done to it.
type endurance struct {
	*Cluster
	t      *testing.T
	ctx    context.Context
	dir    string
	log    io.Writer
	rng    *rand.Rand
	ledger ledger
	client *kgo.Client
	admin  *kadm.Client
	// unwatch ends the present watch.
	unwatch func()
	// haunted is the broker with a ghost topic that stays, and ghost is why.
	haunted protocol.ID
	ghost   *cause
}

func newEndurance(t *testing.T, name string) *endurance {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv(enduranceSeed), "1"), 10, 64)
	must(t, err)
	dir := os.Getenv(enduranceStore)
	if dir == "" {
		dir = t.TempDir()
	}
	dir = filepath.Join(dir, "endurance-watch-"+name)
	must(t, errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)))
	f, err := os.Create(filepath.Join(dir, "watch.log"))
	must(t, err)
	t.Cleanup(func() { must(t, f.Close()) })
	return &endurance{t: t, ctx: t.Context(), dir: dir, log: io.MultiWriter(f, t.Output()), rng: rand.New(rand.NewPCG(seed, 0))}
}

func (e *endurance) say(format string, arguments ...any) {
	fmt.Fprintf(e.log, "%s %s\n", time.Now().Format("15:04:05.0"), fmt.Sprintf(format, arguments...))
}

// run watches a cluster while things are done to it, and then closes it and judges the watch.
func (e *endurance) run(c *Cluster, do func()) {
	e.Cluster = c
	defer func() { must(e.t, c.Close()) }()
	var err error
	e.client, err = kgo.NewClient(kgo.SeedBrokers(slices.Collect(maps.Values(c.addresses()))...), kgo.RequestRetries(2),
		kgo.RetryTimeout(askTimeout), kgo.RequestTimeoutOverhead(askTimeout), kgo.MetadataMinAge(100*time.Millisecond))
	must(e.t, err)
	defer e.client.Close()
	e.admin = kadm.NewClient(e.client)
	e.admin.SetTimeoutMillis(5000)
	e.ledger.begin("launch")
	e.watch()
	defer func() { e.unwatch() }()
	defer e.judge()
	do()
}

func (e *endurance) judge() {
	table := e.ledger.String()
	e.t.Logf("Kafka %s, alarms after %v:\n%s", e.installation.Version, alarmAfter, table)
	must(e.t, os.WriteFile(filepath.Join(e.dir, "table.md"), []byte(table), 0o644))
	for _, wrong := range e.ledger.wrong {
		e.t.Error(wrong)
	}
}

// watch begins to watch the cluster.
func (e *endurance) watch() {
	w, err := NewWatcher(e.ctx, WatchOptions{Bootstrap: slices.Collect(maps.Values(e.addresses())), PageAfter: alarmAfter})
	must(e.t, err)
	e.ledger.restarted()
	ctx, cancel := context.WithCancel(e.ctx)
	var story watch.Story
	var wg sync.WaitGroup
	wg.Go(func() {
		w.Run(ctx, func(s *watch.State) bool {
			for _, line := range story.Next(s) {
				e.say("  watch: %s", line)
			}
			for _, wrong := range e.ledger.take(time.Now(), s) {
				e.say("  WRONG: %s", wrong)
			}
			return false
		})
	})
	e.unwatch = func() {
		cancel()
		wg.Wait()
		must(e.t, w.Close())
	}
}

// settle waits until the watch sees nothing wrong but the problems that stay.
func (e *endurance) settle() {
	err := e.agree()
	if err == nil {
		return
	}
	e.ledger.note("the brokers do not agree again: %v", err)
	e.say("  WRONG: %v", err)
	for _, id := range e.options.BrokerIDs() { // so that the rest can continue
		must(e.t, e.restart(e.Members[string(id)], e.Start))
	}
	must(e.t, e.agree())
}

func (e *endurance) agree() error {
	e.ledger.look()
	ctx, cancel := context.WithTimeout(e.ctx, 3*time.Minute)
	defer cancel()
	return systems.Await(ctx, e, "the brokers to agree again", e.ledger.calm)
}

func (e *endurance) wait(d time.Duration) {
	select {
	case <-time.After(d):
	case <-e.ctx.Done():
	}
}

// between returns a random time.
func (e *endurance) between(least, most time.Duration) time.Duration {
	return least + time.Duration(e.rng.Int64N(int64(most-least)))
}

// An act is something that is done to the cluster.
type act struct {
	name string
	// gentle acts leave alone the broker with the ghost topic.
	gentle bool
	takes  time.Duration // at most, usually
	do     func(name string)
}

func (e *endurance) endure(length time.Duration) {
	end := time.Now().Add(length)
	acts := e.acts()
	for _, a := range acts {
		e.ledger.begin(a.name) // rows in this order
	}
	e.chores("topic deleted and made again", 5, e.remake)
	for time.Now().Before(end) {
		for _, i := range e.rng.Perm(len(acts)) {
			if e.options.Mode == ZooKeeper && e.ghost == nil && length > 2*ghostAlarm && time.Until(end) < ghostAlarm+time.Minute {
				e.haunt("ghost topic for 10 minutes", true)
			}
			if a := acts[i]; time.Until(end) > a.takes && (a.gentle || e.ghost == nil) {
				a.do(a.name)
				e.settle()
			}
		}
	}
	if e.ghost != nil {
		e.await(e.ghost, true, ghostAlarm+tolerance-time.Since(e.ghost.began))
	}
}

func (e *endurance) acts() []act {
	all := []act{
		{"leader moved or partition reassigned", true, 0, func(name string) { e.chores(name, 15, e.moveLeader, e.reassign) }},
		{"topic deleted and made again", true, 0, func(name string) { e.chores(name, 5, e.remake) }},
		{"partition added", true, 0, func(name string) { e.chores(name, 5, e.grow) }},
		{"broker restarted, one after the other", true, time.Minute, e.rollingRestart},
		{"controller or ZooKeeper server restarted", true, time.Minute, e.restartControllers},
		{"node killed and started again", false, 30 * time.Second, func(name string) { e.disturb(name, "kill", shortly) }},
		{"node paused for up to 8 s", false, 30 * time.Second, func(name string) { e.disturb(name, "pause", shortly) }},
		{"links cut for up to 8 s", false, 30 * time.Second, func(name string) {
			e.disturb(name, "isolate,lose,cut-one-way,halves,bridge", shortly)
		}},
		{"slow link for up to 30 s", true, 40 * time.Second, func(name string) { e.disturb(name, "slow-link", 30*time.Second) }},
		{"watch restarted while a broker restarts", false, 30 * time.Second, e.restartWatch},
		{"broker cut off from the controller", false, 75 * time.Second, func(name string) { e.cutOff(name, false) }},
		{"broker cut off before the watch starts", false, 75 * time.Second, func(name string) { e.cutOff(name, true) }},
	}
	if e.options.Mode == ZooKeeper {
		all = append(all, act{"partition moved away from a broker that was cut off", false, 75 * time.Second, e.depose},
			act{"late push", false, 75 * time.Second, e.pushLate},
			act{"ghost topic", false, 75 * time.Second, func(name string) { e.haunt(name, false) }})
	}
	return all
}

// A chore is what administrators do on an ordinary day.
type chore func(context.Context, *rand.Rand) error

// chores does some, one after the other.
func (e *endurance) chores(name string, times int, of ...chore) {
	r := e.ledger.begin(name)
	e.say("%s", name)
	for range times {
		if err := of[e.rng.IntN(len(of))](e.ctx, e.rng); err != nil {
			e.say("  refused: %v", err)
			continue
		}
		e.ledger.done(r)
		e.wait(e.between(0, time.Second))
	}
}

// meanwhile does chores until do returns. With ZooKeeper, a broker that is away would keep topics
// that are deleted and partitions that are moved to others: see haunt and depose.
func (e *endurance) meanwhile(do func()) {
	of := []chore{e.moveLeader}
	if e.options.Mode == KRaft {
		of = append(of, e.reassign, e.remake, e.grow)
	}
	ctx, cancel := context.WithCancel(e.ctx)
	rng := rand.New(rand.NewPCG(e.rng.Uint64(), 0))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() {
		for ctx.Err() == nil {
			_ = of[rng.IntN(len(of))](ctx, rng) // refused while the controller is away
			select {
			case <-ctx.Done():
			case <-time.After(time.Duration(rng.Int64N(int64(time.Second)))):
			}
		}
	})
	do()
}

// moveLeader makes another broker the leader of a partition.
func (e *endurance) moveLeader(ctx context.Context, rng *rand.Rand) error {
	p, leader := rng.Int32N(int32(e.options.Partitions)), rng.Int32N(int32(e.options.Brokers))+1
	if err := e.assign(ctx, Topic, p, e.options.replicasFrom(leader)); err != nil {
		return err
	}
	r, err := e.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{Topic: {p: {}}})
	if err == nil && !errors.Is(r[Topic][p].Err, kerr.ElectionNotNeeded) {
		err = r[Topic][p].Err
	}
	return err
}

// reassign moves a partition to other brokers.
func (e *endurance) reassign(ctx context.Context, rng *rand.Rand) error {
	brokers := rng.Perm(e.options.Brokers)
	return e.assign(ctx, anyTopic(rng), 0, []int32{int32(brokers[0]) + 1, int32(brokers[1]) + 1})
}

func (e *endurance) assign(ctx context.Context, topic string, p int32, to []int32) error {
	r, err := e.admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{topic: {p: to}})
	return errors.Join(err, r.Error())
}

// anyTopic returns one of the topics that come and go.
func anyTopic(rng *rand.Rand) string { return fmt.Sprint("topic", rng.IntN(3)) }

// remake deletes a topic, if it exists, and creates it with another number of partitions.
func (e *endurance) remake(ctx context.Context, rng *rand.Rand) error {
	name, partitions := anyTopic(rng), rng.Int32N(4)+1
	if _, err := e.admin.DeleteTopics(ctx, name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return systems.Await(ctx, e, name+" to be created", func() error { // while it is deleted, it still exists
		_, err := e.admin.CreateTopic(ctx, partitions, 2, nil, name)
		return err
	})
}

// grow adds a partition to a topic.
func (e *endurance) grow(ctx context.Context, rng *rand.Rand) error {
	r, err := e.admin.CreatePartitions(ctx, 1, anyTopic(rng))
	return errors.Join(err, r.Error())
}

// restart ends a node as an administrator would, and starts it again.
func (e *endurance) restart(n *places.Node, start func(context.Context, string) error) error {
	ctx, cancel := context.WithTimeout(e.ctx, 30*time.Second)
	defer cancel()
	return errors.Join(n.Terminate(ctx), start(e.ctx, n.Name))
}

func (e *endurance) rollingRestart(name string) {
	r := e.ledger.begin(name)
	e.meanwhile(func() {
		for _, id := range e.options.BrokerIDs() {
			if id != e.haunted {
				e.say("%s: %s", name, id)
				c := e.ledger.because(&cause{broker: id.Number(), also: lagging})
				must(e.t, e.restart(e.Members[string(id)], e.Start))
				e.settle()
				e.ledger.over(c)
				e.ledger.done(r)
			}
		}
	})
}

func (e *endurance) restartControllers(name string) {
	r := e.ledger.begin(name)
	c := e.ledger.because(&cause{also: lagging}) // brokers find the new controller one after the other
	defer e.ledger.over(c)
	e.meanwhile(func() {
		each := func(n *places.Node, start func(context.Context, string) error) {
			e.say("%s: %s", name, n.Name)
			must(e.t, e.restart(n, start))
			e.ledger.done(r)
			e.wait(e.between(0, 3*time.Second))
		}
		if e.store != nil {
			for _, server := range e.store.Nodes() {
				each(e.store.Members[server], e.store.Start)
			}
			return
		}
		for _, id := range e.options.ControllerIDs() {
			each(e.Members[string(id)], e.Start)
		}
	})
	e.settle()
}

// disturb injects one of some faults for a while.
func (e *endurance) disturb(name, faults string, most time.Duration) {
	r := e.ledger.begin(name)
	all, err := nemesis.Parse(faults, nemesis.Settings{Delay: e.between(50*time.Millisecond, 150*time.Millisecond)})
	must(e.t, err)
	all = slices.DeleteFunc(all, func(f nemesis.Fault) bool { return f.Available(systems.ShapeOf(e)) != nil })
	d, err := all[e.rng.IntN(len(all))].Plan(e.ctx, e, e.rng)
	must(e.t, err)
	if slices.Contains(d.Targets, string(e.haunted)) {
		return
	}
	e.say("%s: %s", name, d.What)
	c := e.ledger.because(&cause{also: stale})
	defer e.ledger.over(c)
	e.meanwhile(func() {
		must(e.t, d.Begin(e.ctx))
		e.wait(e.between(most/4, most))
		e.say("  it is over")
		must(e.t, d.End(e.ctx))
	})
	e.settle()
	e.ledger.done(r)
}

func (e *endurance) restartWatch(name string) {
	r := e.ledger.begin(name)
	c := e.ledger.because(&cause{also: lagging})
	defer e.ledger.over(c)
	e.say("%s", name)
	e.meanwhile(func() {
		restarted, id := make(chan error), e.anybody()
		go func() { restarted <- e.restart(e.Members[string(id)], e.Start) }()
		e.wait(e.between(0, 8*time.Second))
		e.unwatch()
		e.watch()
		must(e.t, <-restarted)
	})
	e.settle()
	e.ledger.done(r)
}

func (e *endurance) anybody() protocol.ID {
	return e.options.BrokerIDs()[e.rng.IntN(e.options.Brokers)]
}

// notController returns the controller, and a broker that is not.
func (e *endurance) notController() (controller, other protocol.ID) {
	name, err := e.Leader(e.ctx)
	must(e.t, err)
	for other = e.anybody(); string(other) == name; {
		other = e.anybody()
	}
	return protocol.ID(name), other
}

// await waits until the watch has reported a problem.
func (e *endurance) await(c *cause, alarm bool, atMost time.Duration) {
	for end := time.Now().Add(atMost); ; e.wait(100 * time.Millisecond) {
		found, alarmed := e.ledger.reported(c)
		if found && (alarmed || !alarm) {
			return
		}
		if time.Now().After(end) || e.ctx.Err() != nil {
			e.ledger.missed(c, fmt.Sprintf("after %v, found: %v, alarm: %v", atMost, found, alarmed))
			e.say("  MISSED")
			return
		}
	}
}

// cutOff cuts the links between a broker and the controller, or all nodes, until there is an
// alarm. If late, the watch only starts when the other brokers have newer leaders.
func (e *endurance) cutOff(name string, late bool) {
	r := e.ledger.begin(name)
	controller, victim := e.notController()
	from := append(e.Nodes(), e.Dependencies()...)
	if e.rng.IntN(2) == 0 {
		from = []string{string(controller)}
		if e.options.Mode == KRaft { // any controller may be the next one
			from = nil
			for _, id := range e.options.ControllerIDs() {
				from = append(from, string(id))
			}
		}
	}
	e.say("%s: %s from %v", name, victim, from)
	d := nemesis.Between(e, []string{string(victim)}, from, true, systems.Links.Cut)
	c := e.ledger.because(&cause{broker: victim.Number(), finds: lagging, also: stale, problem: true})
	defer e.ledger.over(c)
	e.meanwhile(func() {
		if late {
			e.unwatch()
		}
		must(e.t, d.Begin(e.ctx))
		if late {
			e.wait(2 * deadAfter)
			e.watch()
			e.ledger.since(c)
		}
		e.await(c, true, 2*deadAfter+alarmAfter+tolerance)
		must(e.t, d.End(e.ctx))
	})
	e.say("  it is over")
	e.settle()
	e.ledger.done(r)
}

// ask asks a broker about a partition.
func (e *endurance) ask(id protocol.ID, topic string, n int32) (p kmsg.MetadataResponseTopicPartition, err error) {
	r := newRequests(e.addresses(), nil, "admin")
	defer r.Close()
	a, err := (&broker{r, id, askTimeout}).metadataOf(e.ctx, topic)
	if err != nil {
		return p, err
	}
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			if p.Partition == n {
				return p, nil
			}
		}
	}
	return p, errUnlisted
}

var errUnlisted = errors.New("the broker does not list it")

// until waits for something that a broker has to say about the first partition of a topic.
func (e *endurance) until(what string, id protocol.ID, topic string, is func(kmsg.MetadataResponseTopicPartition, error) bool) {
	ctx, cancel := context.WithTimeout(e.ctx, time.Minute)
	defer cancel()
	must(e.t, systems.Await(ctx, e, what, func() error {
		if p, err := e.ask(id, topic, 0); !is(p, err) {
			return fmt.Errorf("%s says %+v, %w", id, p, err)
		}
		return nil
	}))
}

// pushLate holds back a push of the controller until a newer one has arrived.
func (e *endurance) pushLate(name string) {
	r := e.ledger.begin(name)
	controller, victim := e.notController()
	e.say("%s: to %s", name, victim)
	c := e.ledger.because(&cause{broker: victim.Number(), finds: []watch.Kind{watch.WentBack}, also: stale, problem: true})
	defer e.ledger.over(c)
	const held = 8 * time.Second
	must(e.t, e.HoldPush(string(victim), held))
	began := time.Now()
	p := e.rng.Int32N(int32(e.options.Partitions))
	for n := int32(0); time.Since(began) < held-2*time.Second; n++ { // the controller gives up meanwhile, and continues
		_ = e.assign(e.ctx, Topic, p, e.options.replicasFrom(n%3+1))
		_, _ = e.admin.ElectLeaders(e.ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{Topic: {p: {}}})
		e.wait(time.Second)
	}
	// Whether the old push wins is up to Kafka. What the broker itself says decides.
	for time.Since(began) < held+tolerance {
		newest, err := e.ask(controller, Topic, p)
		old, err2 := e.ask(victim, Topic, p)
		if errors.Join(err, err2) == nil && old.LeaderEpoch < newest.LeaderEpoch && time.Since(began) > held {
			e.ledger.since(c)
			e.say("  %s went back from epoch %d to %d", victim, newest.LeaderEpoch, old.LeaderEpoch)
			e.await(c, true, tolerance+10*time.Second)
			e.ledger.done(r)
			break
		}
		e.wait(50 * time.Millisecond)
	}
	for p := range int32(e.options.Partitions) { // new epochs heal it
		for range 2 {
			_ = e.moveLeader(e.ctx, e.rng)
		}
		_ = e.assign(e.ctx, Topic, p, e.options.replicasFrom(p%3+1))
	}
	e.settle()
}

// depose cuts off a broker while a partition that it leads is moved to the others. With ZooKeeper
// it serves the partition until it is restarted, and loses what clients write to it.
func (e *endurance) depose(name string) {
	r := e.ledger.begin(name)
	controller, victim := e.notController()
	e.say("%s: %s", name, victim)
	replicas := []int32{victim.Number(), controller.Number(), 6 - victim.Number() - controller.Number()} // of three brokers
	leads := func(want int32) func(kmsg.MetadataResponseTopicPartition, error) bool {
		return func(p kmsg.MetadataResponseTopicPartition, err error) bool { return err == nil && p.Leader == want }
	}
	must(e.t, e.assign(e.ctx, Topic, 0, replicas[:2]))
	e.until("the partition to be led by "+string(victim), controller, Topic, func(p kmsg.MetadataResponseTopicPartition, err error) bool {
		_, _ = e.admin.ElectLeaders(e.ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{Topic: {0: {}}})
		return leads(victim.Number())(p, err) && len(p.Replicas) == 2
	})
	e.settle()
	c := e.ledger.because(&cause{broker: victim.Number(), finds: []watch.Kind{watch.DeposedServes}, also: stale, problem: true})
	defer e.ledger.over(c)
	must(e.t, e.onLinks(systems.Links.Cut, victim))
	e.until("another leader", controller, Topic, leads(controller.Number()))
	e.ledger.since(c)
	must(e.t, e.assign(e.ctx, Topic, 0, replicas[1:]))
	e.until("the partition to be moved away", controller, Topic, func(p kmsg.MetadataResponseTopicPartition, err error) bool {
		return err == nil && !slices.Contains(p.Replicas, victim.Number())
	})
	must(e.t, e.onLinks(systems.Links.Heal, victim))
	e.wait(5 * time.Second)
	client := e.Client("x1")
	defer client.Close()
	a, err := client.Call(e.ctx, victim, &protocol.ProduceRequest{Partition: protocol.Partition{Topic: Topic}, Value: 1}, askTimeout)
	if err != nil || a.(*protocol.ProduceResponse).Error != protocol.None {
		e.say("  it does not serve the partition: %+v, %v", a, err)
		return
	}
	e.say("  it has accepted a message for the partition")
	e.await(c, true, alarmAfter+tolerance)
	e.ledger.done(r)
	must(e.t, e.restart(e.Members[string(victim)], e.Start))
	e.settle()
}

// ghostAlarm is the time after which the watch raises an alarm about topics.
const ghostAlarm = 10 * time.Minute

// haunt pauses a broker while a topic is deleted of which it has no replica. With ZooKeeper, it
// lists the topic until it is restarted.
func (e *endurance) haunt(name string, stays bool) {
	r := e.ledger.begin(name)
	victim := e.anybody()
	topic := fmt.Sprint("ghost", e.rng.Uint32())
	make, remove := madeAndRemoved(topic, victim.Number()%int32(e.options.Brokers)+1)
	e.say("%s: %s on %s", name, topic, victim)
	lists := func(_ kmsg.MetadataResponseTopicPartition, err error) bool { return err == nil }
	lacks := func(_ kmsg.MetadataResponseTopicPartition, err error) bool { return errors.Is(err, errUnlisted) }
	_, err := e.request(e.ctx, make)
	must(e.t, err)
	e.until("the topic to be known", victim, topic, lists)
	c := e.ledger.because(&cause{broker: victim.Number(), finds: []watch.Kind{watch.GhostTopic}, also: stale, problem: true})
	must(e.t, e.Pause(e.ctx, string(victim)))
	e.wait(3 * deadAfter) // until it counts as dead
	_, err = e.request(e.ctx, remove)
	must(e.t, err)
	for _, id := range e.options.BrokerIDs() {
		if id != victim {
			e.until("the topic to be deleted", id, topic, lacks)
		}
	}
	e.wait(time.Second)
	must(e.t, e.Resume(e.ctx, string(victim)))
	e.ledger.since(c)
	e.wait(5 * time.Second)
	if _, err := e.ask(victim, topic, 0); err != nil {
		e.say("  there is no ghost: %v", err)
		e.ledger.over(c)
		return
	}
	e.await(c, false, 10*time.Second+tolerance)
	e.ledger.done(r)
	if stays {
		e.haunted, e.ghost = victim, c
		return
	}
	must(e.t, e.restart(e.Members[string(victim)], e.Start))
	e.settle()
	e.ledger.over(c)
}
