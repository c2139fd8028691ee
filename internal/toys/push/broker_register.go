package push

import (
	"bytes"
	"errors"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// register creates the broker's ephemeral node, whose czxid becomes its broker epoch. If
// the node of a previous session still exists, it waits until the store removes that.
func (b *Broker) register() {
	path := brokerPath(b.id)
	host := string(b.env.Self())
	const port = 9092
	data := brokerNode{
		Version: 5, Host: host, Port: port, Endpoints: []string{"PLAINTEXT://" + host + ":" + strconv.Itoa(port)},
		JMXPort: -1, Timestamp: strconv.FormatUint(b.env.Rand().Uint64(), 10),
	}.encode()
	b.registerAs(path, data)
}

func (b *Broker) registerAs(path string, data []byte) {
	create := node.StoreOp{Kind: node.Create, Path: path, Data: data, Ephemeral: true}
	b.session.multiOnce([]node.StoreOp{create}, func(stats []node.Stat, err error) {
		switch {
		case err == nil:
			b.registered(stats[0].Czxid)
		case errors.Is(err, node.ErrNodeExists), errors.Is(err, node.ErrSession):
			b.findRegistration(path, data)
		default: // a parent is missing
			b.session.again(func() { b.session.ensure(topLevelPaths, func() { b.registerAs(path, data) }) })
		}
	})
}

// findRegistration finds out who created the existing registration: this session, if the
// answer was lost, or a previous one.
func (b *Broker) findRegistration(path string, data []byte) {
	retry := func() { b.registerAs(path, data) }
	left := false // handled already, by the watch or by the answer
	b.session.get(path, func() {
		if !left {
			left = true
			retry()
		}
	}, func(stat node.Stat, found []byte, err error) {
		switch {
		case left:
		case err == nil && bytes.Equal(found, data):
			left = true
			b.registered(stat.Czxid)
		case err != nil:
			left = true
			b.session.again(retry)
		}
	})
}

func (b *Broker) registered(epoch int64) {
	b.epoch = epoch
	b.env.Trace(node.Trace{What: TraceRegistered, Leader: protocol.NoLeader, Version: epoch})
	waiting := b.waiting
	b.waiting = nil
	for _, serve := range waiting {
		serve()
	}
}

// shutdown stops the broker cleanly. It asks the controller to move its leaderships, until
// the controller answers. Then it removes its registration, answers, and does nothing more
// until the next boot.
func (b *Broker) shutdown(reply func(node.Message)) {
	request := &ControlledShutdownRequest{Broker: b.id, BrokerEpoch: b.epoch}
	again := func() { b.env.After(b.cfg.RetryBackoff, func() { b.shutdown(reply) }) }
	controller := protocol.Node(b.cache.controller)
	if controller == "" {
		again()
		return
	}
	b.env.Call(controller, request, b.cfg.RequestTimeout, func(m node.Message, err error) {
		answer, ok := m.(*ControlledShutdownResponse)
		if err != nil || !ok || answer.Error != protocol.None {
			again()
			return
		}
		remove := node.StoreOp{Kind: node.Delete, Path: brokerPath(b.id), Version: node.AnyVersion}
		b.session.multi([]node.StoreOp{remove}, func([]node.Stat, error) {
			b.stopped = true
			reply(&ShutdownResponse{Remaining: answer.Remaining})
		})
	})
}
