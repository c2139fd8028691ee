package crashimage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Request says which images a run is to save.
type Request struct {
	// PassOf returns at which pass of a point it is saved, from 1 on, or 0 for never. It is asked once for each point, and must not block.
	PassOf func(nemesis.CrashPoint) int
	// Kills and PowerLosses say which crashes get an image.
	Kills, PowerLosses bool
	// Unsynced is as in systems.Workload. These nodes get no image of a power loss, and a run saves no more images
	// once one of them has lost power.
	Unsynced []string
}

const (
	// MaxPoints limits the points of a run, for servers whose files have random names.
	MaxPoints = 1000
	// maxAttempts is how often a run tries to save a point. Its operation may fail each time, as the removal of a full folder does.
	maxAttempts = 3
	// copyTimeout limits the wait for the calls that are under way.
	copyTimeout = time.Second
	// A node lags if the other nodes have done so many operations on files since its last one.
	laggingOps = 20
)

// Saver saves the images of one run.
type Saver struct {
	request  Request
	cluster  systems.Cluster
	recorder *histories.Recorder

	// saving is held while the disks are. It is taken before mu.
	saving sync.Mutex

	// mu is taken by calls that a disk waits for, so it is never held during a copy.
	mu      sync.Mutex
	set     *Set
	points  map[nemesis.CrashPoint]*pointState
	ops     int // of all nodes so far
	nodes   map[string]progress
	leader  string
	stopped bool
}

type pointState struct {
	wantedPass int
	passes     map[string]int // by node
	// attempts counts how often it was to be saved in each situation. It is maxAttempts once that has succeeded.
	attempts map[Situation]int
}

// progress places a node's operations among those of all nodes.
type progress struct {
	// lastOp counts the operations of all nodes up to its last one.
	lastOp int
	// catchUpOps is for how many more of its own operations it counts as catching up.
	catchUpOps int
}

// NewSaver returns a saver for a cluster whose nodes have disks.
func NewSaver(r Request, source *Source, cluster systems.Cluster, recorder *histories.Recorder) *Saver {
	return &Saver{
		request:  r,
		cluster:  cluster,
		recorder: recorder,
		set:      &Set{Source: source, Passes: map[nemesis.CrashPoint]int{}},
		points:   map[nemesis.CrashPoint]*pointState{},
		nodes:    map[string]progress{},
	}
}

// Set returns the images. It must be called when no more points are reported.
func (s *Saver) Set() *Set { return s.set }

// Reached implements nemesis.Nemesis.Reached.
func (s *Saver) Reached(node string, point nemesis.CrashPoint) (whileStopped func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteOperation(node, point)
	if s.stopped || (s.points[point] == nil && len(s.points) == MaxPoints) {
		return nil
	}
	if s.points[point] == nil {
		s.points[point] = &pointState{wantedPass: s.request.PassOf(point), passes: map[string]int{}, attempts: map[Situation]int{}}
	}
	state := s.points[point]
	state.passes[node]++
	image := &Image{Source: s.set.Source, Node: node, Pass: state.passes[node]}
	s.set.Passes[point] = max(s.set.Passes[point], image.Pass)
	if state.wantedPass == 0 || image.Pass < state.wantedPass {
		return nil
	}
	image.Minority, image.Situation.PeerLags = s.chooseMinority(node)
	image.Situation.CatchesUp = s.nodes[node].catchUpOps > 0
	if state.attempts[image.Situation] >= maxAttempts {
		return nil
	}
	state.attempts[image.Situation]++
	return func() { s.save(image, point) }
}

func (s *Saver) noteOperation(node string, point nemesis.CrashPoint) {
	catchUpOps := s.nodes[node].catchUpOps - 1
	if s.lags(node) {
		catchUpOps = laggingOps
	}
	s.ops++
	s.nodes[node] = progress{s.ops, catchUpOps}
	if point.Role == string(nemesis.AtLeader) {
		s.leader = node
	}
}

func (s *Saver) lags(node string) bool { return s.ops-s.nodes[node].lastOp >= laggingOps }

// chooseMinority returns the nodes that a majority with node can do without, and whether one of the others lags.
// The leader is left out first, and a node that lags last.
func (s *Saver) chooseMinority(node string) (minority []string, peerLags bool) {
	peers := PeersOf(s.cluster, node)
	if len(peers) < 2 {
		return nil, false
	}
	freshness := func(peer string) int {
		if peer == s.leader && !s.lags(peer) {
			return s.ops
		}
		return s.nodes[peer].lastOp
	}
	slices.SortStableFunc(peers, func(a, b string) int { return freshness(b) - freshness(a) })
	return peers[:len(peers)/2], s.lags(peers[len(peers)-1])
}

// PeersOf returns the other nodes that have the role of a node, or all others if it has none.
func PeersOf(c systems.Cluster, node string) []string {
	peers := c.Nodes()
	for _, role := range systems.NodeRoles() {
		if nodes := systems.NodesOf(c, role); slices.Contains(nodes, node) {
			peers = nodes
		}
	}
	return slices.DeleteFunc(slices.Clone(peers), func(peer string) bool { return peer == node })
}

// Servers returns all that an image has the files of: the nodes of a cluster, and the servers that they depend on.
func Servers(c systems.Cluster) []string {
	servers := systems.Breakable(c)
	if dependencies := c.Abilities().Dependencies; dependencies != nil {
		servers = append(servers, dependencies()...)
	}
	slices.Sort(servers)
	return slices.Compact(servers)
}

// save completes an image, and adds it for each crash that was requested.
func (s *Saver) save(image *Image, point nemesis.CrashPoint) {
	s.saving.Lock()
	defer s.saving.Unlock()
	own, err := s.copyCluster(image)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.set.Failure = err
		return
	}
	if s.stopped { // that has happened during the wait
		return
	}
	s.points[point].attempts[image.Situation] = maxAttempts
	if s.request.Kills {
		killed := *image
		killed.Crashes = []Crash{{CrashPoint: point}}
		s.set.add(&killed)
	}
	if s.request.PowerLosses && !slices.Contains(s.request.Unsynced, image.Node) {
		image.Crashes = []Crash{{CrashPoint: point, PowerLoss: true}}
		image.Loss = own.Loss
		image.Files = maps.Clone(image.Files)
		image.Files[image.Node] = own.PowerLost
		s.set.add(image)
	}
}

// SaveControl saves the cluster as it is, in place of an earlier control. No fault may be in force.
func (s *Saver) SaveControl() {
	s.saving.Lock()
	defer s.saving.Unlock()
	control := &Image{Source: s.set.Source}
	_, err := s.copyCluster(control)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil:
		s.set.Failure = err
	case !s.stopped:
		s.set.Control = control
	}
}

// copyCluster gives an image the files that a kill of all nodes would leave, and its position in the history. It
// returns the copy of the image's own node.
//
// All disks are stopped before the first is copied, so no file shows the effect of a message whose cause another file
// lacks. The history is held too. So each write that it has as acknowledged was acknowledged before the copy, and each
// write in the copy has its invocation there.
func (s *Saver) copyCluster(image *Image) (own systems.DiskCopy, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), copyTimeout)
	defer cancel()
	servers := Servers(s.cluster)
	for _, node := range servers {
		machine := systems.MachineOf(s.cluster, node)
		if systems.MachineAbilitiesOf(machine).CopyDisk == nil {
			return own, fmt.Errorf("%s has no simulated disk", node)
		}
		_, resume, err := machine.BreakDisk(systems.DiskFault{Off: true})
		if err != nil {
			return own, err
		}
		defer resume()
	}
	position, release := s.recorder.Hold()
	defer release()
	image.position = position
	image.Files = map[string]foldercopy.Folder{}
	installations := map[string]systems.Installation{}
	type result struct {
		systems.DiskCopy
		err error
	}
	copies := background.Map(servers, func(node string) (r result) {
		r.DiskCopy, r.err = systems.MachineOf(s.cluster, node).MachineAbilities().CopyDisk(ctx)
		return r
	})
	for i, node := range servers {
		c := copies[i].DiskCopy
		if err := copies[i].err; err != nil {
			return own, fmt.Errorf("the disk of %s cannot be copied: %w", node, err)
		}
		image.Files[node] = c.Killed
		installations[node] = c.Installation
		if node == image.Node {
			own = c
		}
	}
	s.set.Source.Installations = installations
	return own, nil
}

// BeforeFault must be called before each fault begins. After some faults, no more images are saved, since a crash of all
// nodes may then lose writes by design, or since a new cluster would not know what the fault has changed.
func (s *Saver) BeforeFault(f nemesis.Fault) {
	mayLoseWrites := f.Traits().Any(histories.Wipes) || (f.Traits().Any(histories.CutsPower) && len(s.request.Unsynced) > 0)
	isOrdinary := slices.Contains([]nemesis.Family{nemesis.Network, nemesis.Processes, nemesis.Disks}, f.Family())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = s.stopped || mayLoseWrites || !isOrdinary
}
