package scenarios

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/data"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// The size of every scenario's cluster.
const (
	controllerCount = 3
	brokerCount     = 3
	partitionCount  = 2
)

// seed is that of every act.
const seed = 1

func (a *Act) settings() processes.Settings {
	return processes.Settings{
		System: a.System, Controllers: controllerCount, Brokers: brokerCount, Partitions: partitionCount, Off: a.Off, On: a.On,
	}
}

type player struct {
	act     *Act
	out     *strings.Builder
	stage   stage
	first   node.ID // the controller that was active at the start
	rec     leadership.Recording
	lanes   lanes
	info    runs.Info
	events  []histories.Event // the whole history, once there is a verdict
	verdict *verdicts.Verdict
	path    string // of the last read; used if the verdict has no separate paths
}

func (p *player) play(ctx context.Context, on func() (stage, error)) (err error) {
	fmt.Fprintf(p.out, "\n-- %s --\n", p.act.title())
	if p.stage, err = on(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.stage.close()) }()
	p.rec, p.first = p.stage.recording(), p.stage.active()
	if p.lanes, err = newLanes(p.stage, p.act.settings().IDs()); err != nil {
		return err
	}
	for _, s := range p.act.Steps[1:] {
		err := p.step(ctx, s)
		if errors.Is(err, errOnlySimulated) {
			wrap(p.out, "  ", "(The rest is skipped: "+err.Error()+".)")
			return nil
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", s.Line, err)
		}
	}
	return nil
}

func (p *player) step(ctx context.Context, s Step) error {
	switch s.Verb {
	case "say":
		if err := p.lanes.flush(p.out); err != nil {
			return err
		}
		fmt.Fprintln(p.out)
		p.lanes.heads = false
		wrap(p.out, "", s.Text)
	case "fault":
		fmt.Fprintf(p.out, "  ! %s\n", s.Text)
		return p.stage.fault(s)
	case "run":
		if err := p.stage.wait(s.Span); err != nil {
			return err
		}
		return p.lanes.flush(p.out)
	case "elect":
		return p.elect(s)
	case "ask":
		return p.ask(s.Partitions[0], s.Brokers...)
	case "leader", "quorum":
		from := p.named(s.Words[1])
		text, err := p.read(from, s.Partitions[0], protocol.ReadPath(s.Verb))
		if err := errors.Join(err, p.lanes.flush(p.out)); err != nil {
			return err
		}
		fmt.Fprintf(p.out, "  ? %s, path %s: who leads %s? %s\n", from, s.Verb, s.Partitions[0], text)
	case "produce":
		return p.produce(s)
	case "fetch":
		return p.fetch(s)
	case "create", "delete":
		return p.changeTopic(s)
	case "describe":
		return p.describe(s.Topic, s.Brokers...)
	case "final":
		p.stage.record(leadership.FinalReads())
		if s.Topic != "" {
			return p.describe(s.Topic)
		}
		for _, q := range s.Partitions {
			if err := p.ask(q); err != nil {
				return err
			}
		}
	case "expect", "cause":
		return p.checkExpectation(ctx, s)
	}
	return nil
}

// named returns the node behind a name or a role.
func (p *player) named(name string) node.ID {
	switch name {
	case roleActive:
		return p.stage.active()
	case roleFirst:
		return p.first
	}
	return node.ID(name)
}

const noAnswer = "no answer"

// call sends a request to a node as a client does, and records it. The function read
// returns an answer's error code, its text for the story, and its event for the history.
func (p *player) call(to node.ID, request node.Message, timeout time.Duration, e histories.Event,
	read func(node.Message) (protocol.Code, string, histories.Event)) (text string, err error) {
	harmless := e.F == "read" // a write that fails may still take effect
	if harmless {
		p.path = e.Path
	}
	p.rec.Invoke(e)
	err = p.stage.call(to, request, timeout, func(m node.Message, err error) {
		text = noAnswer
		if err == nil {
			code, said, done := read(m)
			if code == protocol.None {
				text = said
				p.rec.OK(done)
				return
			}
			text, err = string(code), errors.New(string(code))
			_, admin := m.(*protocol.AdminResponse)
			harmless = harmless || admin && code != protocol.RequestTimedOut // the request was refused
		}
		if harmless {
			p.rec.Fail(err.Error())
		} else {
			p.rec.Info(err.Error())
		}
	})
	return text, err
}

func (p *player) elect(s Step) error {
	to := p.named(roleActive)
	if len(s.Words) == 4 {
		to = p.named(s.Words[3])
	}
	q := s.Partitions[0]
	text, err := p.call(to, &protocol.ElectLeadersRequest{Partition: q, Target: s.Broker}, time.Second, leadership.Move(q, leadership.Elect, s.Broker),
		func(m node.Message) (protocol.Code, string, histories.Event) {
			a := m.(*protocol.AdminResponse)
			return a.Error, "done: " + leadership.Text(a.Leader, a.LeaderEpoch), leads(a.Leader, a.LeaderEpoch)
		})
	fmt.Fprintf(p.out, "  > a client asks %s to make b%d lead %s: %s\n", to, s.Broker, q, text)
	return errors.Join(err, p.lanes.flush(p.out))
}

// each asks the given brokers a question, or all of them, and writes their answers.
func (p *player) each(of []int32, question string, read func(node.ID) (string, error)) error {
	var answers []string
	for _, b := range p.act.settings().BrokerIDs() {
		if len(of) > 0 && !slices.Contains(of, b.Number()) {
			continue
		}
		text, err := read(b)
		if err != nil {
			return err
		}
		if text == noAnswer {
			text = "nothing"
		}
		answers = append(answers, fmt.Sprintf("%s says %s", b, text))
	}
	if err := p.lanes.flush(p.out); err != nil {
		return err
	}
	fmt.Fprintf(p.out, "  ? %s %s", question, strings.Join(answers, ", "))
	return nil
}

// ask asks brokers who leads a partition.
func (p *player) ask(q protocol.Partition, of ...int32) error {
	err := p.each(of, fmt.Sprintf("who leads %s?", q), func(b node.ID) (string, error) { return p.read(b, q, protocol.ReadBroker) })
	if err != nil {
		return err
	}
	if all, known, err := p.stage.truth(); known {
		truth := "none"
		for _, c := range all {
			if c.Partition == q && err == nil {
				truth = leadership.Text(c.Leader, c.Epoch)
			}
		}
		fmt.Fprintf(p.out, " (committed: %s)", truth)
	}
	fmt.Fprintln(p.out)
	return nil
}

func (p *player) read(from node.ID, q protocol.Partition, path protocol.ReadPath) (text string, err error) {
	return p.call(from, &protocol.MetadataRequest{Partition: q, Path: path}, time.Second,
		histories.Event{F: "read", Key: histories.String(q.String()), Node: string(from), Path: string(path)},
		func(m node.Message) (protocol.Code, string, histories.Event) {
			a := m.(*protocol.MetadataResponse)
			return a.Error, leadership.Text(a.Leader, a.LeaderEpoch), leads(a.Leader, a.LeaderEpoch)
		})
}

func leads(leader, epoch int32) histories.Event {
	return histories.Event{Value: leadership.Value(leader, epoch), Version: histories.At(int64(epoch))}
}

// produce appends a value at a broker and waits for all in-sync replicas.
func (p *player) produce(s Step) error {
	q, to := s.Partitions[0], node.ID(s.Words[1])
	text, err := p.call(to, &protocol.ProduceRequest{Partition: q, Value: s.Value, AcksAll: true, LeaderEpoch: -1}, time.Second,
		histories.Event{F: "write", Key: histories.String(q.String()), Value: histories.Int(s.Value), Node: string(to)},
		func(m node.Message) (protocol.Code, string, histories.Event) {
			a := m.(*protocol.ProduceResponse)
			return a.Error, fmt.Sprintf("done, at offset %d", a.Offset), histories.Event{Value: histories.Int(s.Value), Version: histories.At(a.Offset)}
		})
	if err := errors.Join(err, p.lanes.flush(p.out)); err != nil {
		return err
	}
	fmt.Fprintf(p.out, "  > a client produces %d to %s at %s: %s\n", s.Value, q, to, text)
	return nil
}

// fetch asks a broker for the latest value.
func (p *player) fetch(s Step) error {
	q, from := s.Partitions[0], node.ID(s.Words[1])
	text, err := p.call(from, &protocol.FetchRequest{Partition: q, Offset: protocol.LatestOffset, LeaderEpoch: -1}, time.Second,
		histories.Event{F: "read", Key: histories.String(q.String()), Node: string(from), Path: protocol.FetchPath},
		func(m node.Message) (protocol.Code, string, histories.Event) {
			a := m.(*protocol.FetchResponse)
			if a.Error != protocol.None {
				return a.Error, "", histories.Event{}
			}
			latest := data.Latest(a)
			return protocol.None, fmt.Sprintf("%s, high watermark %d", latest.Value, a.HighWatermark), latest
		})
	if err := errors.Join(err, p.lanes.flush(p.out)); err != nil {
		return err
	}
	fmt.Fprintf(p.out, "  ? a client fetches the latest of %s at %s: %s\n", q, from, text)
	return nil
}
