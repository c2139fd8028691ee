package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/stamped"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// maxClockWait limits the wait for the clock of a new machine. After it, only the arrival of a line tells its time.
const maxClockWait = 15 * time.Second

// logCopier appends what a server prints to its log, also after its restarts and in the pods that replace its own.
type logCopier struct {
	*node
	file *os.File
	// log writes to the file without secrets.
	log secrets.Writer
	// The file has the lines of this pod and container up to last.
	uid, container string
	last           stamped.Position
	// reported is the last container whose end an instance has been told of.
	reported string
	instance *stamped.Instance
	// clockOffset measures the clock of the pod's machine. It is nil unless the node is an instance.
	clockOffset *nodeclock.Meter
	machine     netip.Addr
}

func (n *node) newOutput(ctx context.Context) (*logCopier, error) {
	path := n.Log(n.name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	o := &logCopier{node: n, file: file, log: secrets.Writer{To: file, Hide: n.run.Hide.OrDefault()}, machine: n.currentPod().Status.HostIP}
	if n.isInstance() {
		if o.clockOffset, err = nodeclock.Start(ctx, filepath.Dir(path), n.readClock); err != nil {
			return nil, errors.Join(err, file.Close())
		}
		o.instance = stamped.NewInstance(n.name, n.adoption.Instances, o.clockOffset)
	}
	return o, nil
}

// readClock reads the clock of the machine that the node's present pod is on.
func (n *node) readClock(ctx context.Context) (clock.Moment, error) {
	network, _ := n.currentHelpers()
	if network.Client == nil || network.beside != n.currentPod().Metadata.UID {
		return clock.Moment{}, errors.New("the pod has no helper")
	}
	return network.ReadClock(ctx)
}

// followRestarts asks again whenever an answer ends, which it does with the container.
func (o *logCopier) followRestarts(ctx context.Context) {
	for ; ctx.Err() == nil; sleep.For(ctx, pollInterval) {
		if id := o.currentPod().statusOf(o.server.Name).ContainerID; id == "" || (id == o.container && o.runningContainerID() == "") {
			if id != "" && o.isInstance() && o.reported != id { // its last stream may have ended before it did
				o.catchUp(ctx)
			}
			o.reportEnd()
			continue
		}
		o.followToMachine(ctx)
		o.catchUp(ctx, "--follow")
		pollUntil(ctx, retryInterval, func() bool { return o.runningContainerID() != o.container })
	}
}

// followToMachine measures the clock again if the pod is now on another machine. The new pod's lines wait in its
// log until its helper has responded, since they cannot be dated before.
func (o *logCopier) followToMachine(ctx context.Context) {
	machine := o.currentPod().Status.HostIP
	if o.clockOffset == nil || machine == o.machine {
		return
	}
	o.machine = machine
	o.clockOffset.Reset()
	pollUntil(ctx, maxClockWait, func() bool { return o.clockOffset.Err() == nil })
}

func (n *node) isInstance() bool { return slices.Contains(n.adoption.Instances.Names, n.name) }

// reportEnd says once that the container has ended whose lines were copied last.
func (o *logCopier) reportEnd() {
	if o.isInstance() && o.reported != o.container {
		o.reported = o.container
		o.adoption.Instances.Ended(o.name)
	}
}

// catchUp appends the lines that the file lacks, first the lines of a container that has ended meanwhile.
func (o *logCopier) catchUp(ctx context.Context, flags ...string) {
	now := o.currentPod()
	s := now.statusOf(o.server.Name)
	if now.Metadata.UID != o.uid {
		o.uid = now.Metadata.UID
		o.last = stamped.Position{}
	}
	if s.ContainerID != o.container {
		if s.LastState.Terminated != nil && (o.container != "" || !o.isInstance()) {
			_ = o.copyNewLines(ctx, now, "--previous") // that log may be gone
		}
		o.reportEnd()
	}
	o.container = s.ContainerID
	_ = o.instance.Stream(func() error { return o.copyNewLines(ctx, now, flags...) }) // the next call asks for the same lines
}

func (o *logCopier) copyNewLines(ctx context.Context, of pod, flags ...string) error {
	since := fmt.Sprint("--since=", time.Since(o.began).Round(time.Second)+time.Second)
	if o.isInstance() { // it may have been elected long ago
		since = "--tail=-1"
	}
	if !o.last.Time.IsZero() {
		since = "--since-time=" + o.last.Time.Format(time.RFC3339)
	}
	args := append([]string{"logs", of.Metadata.Name, "--container=" + o.server.Name, "--timestamps", since}, flags...)
	return o.pods.kubectl.streamOutput(ctx, nil, stamped.NewWriter(o.log, &o.last, o.instance).CopyLines, args...)
}

// close copies the rest. followRestarts must have returned.
func (o *logCopier) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), exitNoticeTimeout)
	defer cancel()
	o.catchUp(ctx)
	return errors.Join(o.clockOffset.Close(), o.file.Close())
}
