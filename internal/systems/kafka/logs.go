package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Messages are the settings of clients that send and poll messages, with Kafka's names and
// defaults, except for the isolation level.
type Messages struct {
	// Acks is 0, 1 or all.
	Acks string
	// Idempotence (enable.idempotence) and Transactions are true, false, or empty for what
	// the other settings allow: a producer with Acks other than all can have neither.
	Idempotence, Transactions string
	// Isolation is read_committed or read_uncommitted.
	Isolation string
}

// complete fills in what depends on other settings.
func (m *Messages) complete() error {
	m.Acks, m.Isolation = cmp.Or(m.Acks, "all"), cmp.Or(m.Isolation, "read_committed")
	for _, s := range []struct {
		name      string
		to        *string
		needs     bool
		needsWhat string
	}{
		{"--enable-idempotence", &m.Idempotence, m.Acks == "all", "--acks all"},
		{"--transactions", &m.Transactions, m.Acks == "all" && m.Idempotence != "false", "--enable-idempotence true"},
	} {
		switch {
		case *s.to == "":
			*s.to = fmt.Sprint(s.needs)
		case *s.to == "true" && !s.needs:
			return fmt.Errorf("%s true needs %s, as with any client of Kafka", s.name, s.needsWhat)
		}
	}
	return nil
}

// messaging returns the workload on messages, and what Kafka's documentation promises with
// these settings.
// With acks 0 or 1, a leader that fails may lose acknowledged messages. Without idempotence, a retry may write a
// message twice. An unclean election may even put two messages at one offset.
func (o Options) messaging() systems.Workload {
	o.Dir = "."
	o, _ = o.withDefaults() // Check reports what is wrong with them
	p := systems.Path{Name: "poll", Promise: "ordered-lag"}
	switch {
	case o.UncleanElection == "true":
		// Ordered lag stays required, since a user who tests this wants to know whether it held.
	case o.Messages.Idempotence == "true" && (o.Messages.Isolation == "read_committed" || o.Messages.Transactions == "false"):
		p.Promise = "exactly-once"
	case o.Messages.Acks == "all":
		p.Promise = "at-least-once"
	}
	return systems.Workload{Name: "log", Model: "log", Paths: []systems.Path{p}, KeyLeaders: true}
}

// Logs returns the partitions of the topic.
func (c *Cluster) Logs(ctx context.Context, _ string, _ int) (systems.Logs, error) {
	if c.options.Needs.Stopped { // the data that the nodes get has the coordinators
		return c.watch(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	err := groupCoordinator.awaitExists(ctx, c, c.request)
	if err == nil && c.options.Messages.Transactions == "true" {
		err = transactionCoordinator.awaitExists(ctx, c, c.request)
	}
	if err != nil {
		return nil, err
	}
	return c.watch(), nil
}

// watch returns the partitions, with connections for asking which brokers lead them.
func (c *Cluster) watch() *logs {
	return newLogs(&logs{topic: Topic, count: c.options.Partitions, brokers: c.options.BrokerIDs(), at: c.addresses(), settings: c.options.Messages})
}

// logs are the partitions of a topic, as Kafka's clients use them.
type logs struct {
	topic    string
	prefix   string // of the names of groups and transactions
	count    int
	brokers  []protocol.ID
	at       map[protocol.ID]string // where clients reach the brokers
	access   *Access                // nil for brokers that require nothing
	settings Messages
	noGroups bool // the cluster has no coordinator for them
	watching *leaderWatch
	askers   roleConnections
	closing  sync.WaitGroup // of clients

	mu sync.Mutex
	// names are the names of producers with transactions whose clients are closed. A new
	// client takes one of them, as a restarted program does: Kafka then aborts what the old
	// one has left.
	names []string
	named int
}

// newLogs adds the connections for asking who leads.
func newLogs(l *logs) *logs {
	l.watching = newLeaderWatch(l)
	return l
}

func (l *logs) Count() int      { return l.count }
func (l *logs) Nodes() []string { return protocol.Names(l.brokers) }

// Close ends the connections.
func (l *logs) Close() error {
	l.closing.Wait()
	l.askers.close()
	return l.watching.close()
}

// Leaders asks all brokers, and uses the answers with the newest leader epoch.
func (l *logs) Leaders(ctx context.Context) (nodes []string, err error) {
	leaders, err := l.watching.currentLeaders(ctx)
	for _, leader := range leaders {
		nodes = append(nodes, leader.Node)
	}
	return nodes, err
}

func brokerName(id int32) string { return fmt.Sprint("b", id) }

const (
	// requestTimeout is how long a client waits for a fast broker before it tries another way, and
	// aliveTimeout the silence after which a member is removed from its group: the least that
	// Kafka's brokers accept.
	requestTimeout = 3 * time.Second
	aliveTimeout   = 6 * time.Second
	// openTransaction is how long a transaction may stay open. As long as it is open, clients
	// that read only committed messages cannot read on.
	openTransaction = 10 * time.Second
	// mostPolled is the maximum number of messages that a poll returns.
	mostPolled = 500
)

// Open returns a client of the role. Like Kafka's usual clients, it finds the right broker and
// retries by itself.
func (l *logs) Open(ctx context.Context, node string, role systems.Role) (systems.Messenger, error) {
	set := &l.settings
	if role == systems.Transactor && set.Transactions != "true" {
		return nil, fmt.Errorf("transactions are off: %w", errors.ErrUnsupported)
	}
	if role == systems.GroupMember && l.noGroups {
		return nil, fmt.Errorf("the cluster has no groups: %w", errors.ErrUnsupported)
	}
	m := &messenger{logs: l, acks: set.Acks != "0"}
	seeds := []string{l.at[protocol.ID(node)]}
	for _, id := range l.brokers {
		if string(id) != node {
			seeds = append(seeds, l.at[id])
		}
	}
	patience := l.access.scaleTimeout(requestTimeout)
	options := append(l.access.options(patience),
		kgo.SeedBrokers(seeds...), kgo.ClientID(string(role)), kgo.WithHooks(m),
		kgo.MetadataMinAge(250*time.Millisecond), kgo.MetadataMaxAge(requestTimeout),
		kgo.RequestTimeoutOverhead(patience),
		kgo.ProducerLinger(0), kgo.ProduceRequestTimeout(patience), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchMaxWait(systems.PollFor),
	)
	if set.Isolation == "read_committed" {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if role == systems.Sender || role == systems.Transactor {
		options = append(options, kgo.RequiredAcks(map[string]kgo.Acks{"0": kgo.NoAck(), "1": kgo.LeaderAck(), "all": kgo.AllISRAcks()}[set.Acks]))
		if set.Idempotence != "true" {
			options = append(options, kgo.DisableIdempotentWrite(), kgo.MaxProduceRequestsInflightPerBroker(5)) // like Kafka's own
		}
	}
	switch role {
	case systems.Reader:
		from := map[int32]kgo.Offset{}
		for p := range l.Count() {
			from[int32(p)] = kgo.NewOffset().AtStart()
		}
		options = append(options, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{l.topic: from}))
	case systems.GroupMember, systems.Transactor:
		options = append(options, kgo.ConsumeTopics(l.topic), kgo.ConsumerGroup(l.group(role)),
			kgo.SessionTimeout(aliveTimeout), kgo.RebalanceTimeout(aliveTimeout), kgo.HeartbeatInterval(aliveTimeout/6),
			kgo.OnPartitionsAssigned(m.given), kgo.OnPartitionsRevoked(m.taken), kgo.OnPartitionsLost(m.given))
	}
	var err error
	if role != systems.Transactor {
		m.client, err = kgo.NewClient(options...)
		return m, err
	}
	m.name = l.takeName()
	m.session, err = kgo.NewGroupTransactSession(append(options, kgo.WithLogger(&m.abort), kgo.TransactionalID(m.name), kgo.TransactionTimeout(openTransaction))...)
	if err != nil {
		return nil, err
	}
	m.client = m.session.Client()
	return m, nil
}

// group returns the name of the group of all clients of a role.
func (l *logs) group(role systems.Role) string { return l.prefix + string(role) + "s" }

func (l *logs) takeName() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.names); n > 0 {
		name := l.names[n-1]
		l.names = l.names[:n-1]
		return name
	}
	l.named++
	return fmt.Sprint(l.prefix, "transactor-", l.named)
}

// messenger is a Kafka client.
type messenger struct {
	logs    *logs
	client  *kgo.Client
	session *kgo.GroupTransactSession // with transactions
	name    string                    // in its transactions
	acks    bool                      // whether the leader answers
	wrote   atomic.Int32              // the broker to which messages were sent last
	abort   abortLog

	mu    sync.Mutex
	moved []int
}

// OnBrokerWrite implements kgo.HookBrokerWrite.
func (m *messenger) OnBrokerWrite(to kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	const produce = 0
	if key == produce && err == nil {
		m.wrote.Store(to.NodeID)
	}
}

// given records partitions that moved to or from this member.
func (m *messenger) given(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range partitions[m.logs.topic] {
		m.moved = append(m.moved, int(p))
	}
}

// taken also commits how far the member has read, since the next member continues
// there.
func (m *messenger) taken(ctx context.Context, client *kgo.Client, partitions map[string][]int32) {
	m.given(ctx, client, partitions)
	if m.session == nil {
		_ = client.CommitUncommittedOffsets(ctx) // else messages are polled again, as in any group
	}
}

// Do implements systems.Messenger.
func (m *messenger) Do(ctx context.Context, poll bool, send []systems.Message) (d systems.Delivery) {
	d.Type = histories.OK
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		d.Moved, m.moved = m.moved, nil
	}()
	if m.session != nil {
		if err := m.session.Begin(); err != nil {
			return systems.Delivery{Type: histories.Info, Err: fmt.Errorf("beginning the transaction: %w", err)} // the client is unusable now
		}
	}
	if poll {
		if d.Polled, d.Err = m.poll(ctx); d.Err != nil {
			d.Type = histories.Fail
		}
	}
	if len(send) > 0 {
		d.Sent, d.Err = m.send(ctx, send)
		d.Type = histories.OK
		if d.Err != nil {
			d.Type = histories.Info // even a refusal may follow an earlier try without an answer
		}
		if m.session == nil && !slices.ContainsFunc(send, func(s systems.Message) bool { return s.Log != send[0].Log }) {
			d.Node = brokerName(m.wrote.Load())
		}
	}
	if m.session != nil {
		d = m.end(ctx, d)
	}
	return d
}

// abortLog notes that a session has chosen to abort, which only its log tells. End also reports
// "not committed" after a commit that the coordinator did not confirm, and may have done.
type abortLog struct{ chosen atomic.Bool }

func (*abortLog) Level() kgo.LogLevel { return kgo.LogLevelInfo }

func (a *abortLog) Log(_ kgo.LogLevel, _ string, pairs ...any) {
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i] == "will_try_commit" {
			a.chosen.Store(pairs[i+1] == false)
		}
	}
}

// end ends a transaction, and commits it if all messages were sent.
func (m *messenger) end(ctx context.Context, d systems.Delivery) systems.Delivery {
	type result struct {
		committed bool
		err       error
	}
	m.abort.chosen.Store(false)
	commit := d.Type == histories.OK
	ended := make(chan result, 1)
	go func() {
		committed, err := m.session.End(ctx, kgo.TransactionEndTry(commit))
		ended <- result{committed, err}
	}()
	var committed bool
	var err error
	select {
	case r := <-ended:
		committed, err = r.committed, r.err
	case <-ctx.Done(): // the session sometimes ignores ctx
		err = protocol.ErrTimeout
	}
	switch {
	case err != nil:
		d.Type, d.Err = histories.Info, fmt.Errorf("ending the transaction: %w", err)
	case committed:
		d.Type = histories.OK
	case commit && !m.abort.chosen.Load():
		d.Type, d.Err = histories.Info, errors.New("the coordinator did not confirm the commit")
	default:
		d.Type = histories.Fail
		if d.Err == nil {
			d.Err = errors.New("aborted because the consumer group was rebalanced")
		}
	}
	return d
}

// poll returns the next messages.
func (m *messenger) poll(ctx context.Context) (polled []systems.Message, err error) {
	ctx, cancel := context.WithTimeout(ctx, systems.PollFor)
	defer cancel()
	fetches := m.client.PollRecords(ctx, mostPolled)
	fetches.EachError(func(_ string, _ int32, e error) {
		if !errors.Is(e, context.DeadlineExceeded) {
			err = errors.Join(err, e)
		}
	})
	fetches.EachRecord(func(r *kgo.Record) {
		value, e := strconv.ParseInt(string(r.Value), 10, 64)
		err = errors.Join(err, e)
		polled = append(polled, systems.Message{Log: int(r.Partition), Value: value, Offset: histories.At(r.Offset)})
	})
	return polled, err
}

// send sends messages in order, without waiting for one before the next, and returns those
// that were acknowledged before ctx is over. The client continues to try to send the others.
func (m *messenger) send(ctx context.Context, messages []systems.Message) (sent []systems.Message, err error) {
	type result struct {
		of  int
		at  int64
		err error
	}
	results := make(chan result, len(messages))
	for i, message := range messages {
		r := &kgo.Record{Topic: m.logs.topic, Partition: int32(message.Log), Value: strconv.AppendInt(nil, message.Value, 10)}
		m.client.Produce(context.WithoutCancel(ctx), r, func(r *kgo.Record, err error) { results <- result{i, r.Offset, err} })
	}
	for range messages {
		select {
		case r := <-results:
			if r.err != nil {
				err = errors.Join(err, r.err)
				continue
			}
			message := messages[r.of]
			if m.acks {
				message.Offset = histories.At(r.at)
			}
			sent = append(sent, message)
		case <-ctx.Done():
			return sent, errors.Join(err, protocol.ErrTimeout)
		}
	}
	return sent, err
}

// Close leaves the group and ends the client. What takes longer, such as the end of a
// transaction whose coordinator does not answer, continues until the logs are closed.
func (m *messenger) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	closed := make(chan struct{})
	m.logs.closing.Go(func() {
		defer cancel()
		_ = m.client.LeaveGroupContext(ctx) // a silent group drops the member by itself
		m.client.CloseAllowingRebalance()
		close(closed)
	})
	if m.name != "" {
		m.logs.mu.Lock()
		m.logs.names = append(m.logs.names, m.name)
		m.logs.mu.Unlock()
	}
	select {
	case <-closed:
	case <-ctx.Done():
	}
	return nil
}
