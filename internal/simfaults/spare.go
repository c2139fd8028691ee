package simfaults

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// spareMoveInterval is the time between two moves of a spare client.
const spareMoveInterval = 50 * time.Millisecond

// spareClient is a client that moves leaders of partitions at a new controller. The ordinary clients may
// all wait for the old one until it has resigned, and so it would never miss a change.
type spareClient struct {
	cluster      *toys.Cluster
	acknowledged bool // a move has succeeded
	stopped      bool
}

// joinCluster adds the client to the cluster.
func (s *spareClient) joinCluster(id node.ID) error {
	return s.cluster.AddClient(node.Client(protocol.Client{ID: id, Start: s.moveLeaders}))
}

func (s *spareClient) moveLeaders(env protocol.Env) {
	k := s.cluster
	client := leadership.NewPerformer(leadership.Options{Controllers: k.Controllers}, spareRecording{k.Recording(), s})
	client.Boot(env)
	var move func()
	pause := func() { env.After(spareMoveInterval, move) }
	move = func() {
		switch active := k.Active(); {
		case s.stopped:
		case active == "":
			pause()
		default:
			partition := k.Partitions[env.Rand().IntN(len(k.Partitions))]
			broker := k.Brokers[env.Rand().IntN(len(k.Brokers))]
			client.Do(leadership.Op{Do: leadership.Elect, Node: active, Partition: partition, Brokers: []int32{broker.Number()}}, pause)
		}
	}
	move()
}

// spareRecording tells a spare client of its successes.
type spareRecording struct {
	leadership.Recording
	of *spareClient
}

func (r spareRecording) OK(result histories.Event) {
	r.of.acknowledged = true
	r.Recording.OK(result)
}
