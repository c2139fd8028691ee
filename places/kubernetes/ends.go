package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/crash"
	"github.com/stalemate-io/stalemate/places/local"
)

// ends is what a node knows about the ends of its server. Each has one of four causes: a fault, a liveness
// probe, a deletion by somebody else, or a crash. Only the last is held against the system.
type ends struct {
	// explained has the ids of the containers and the UIDs of the pods whose end needs no more attention.
	explained map[string]bool
	last      pod // as it was at the last look
	// hit is true if the last fault that was to end the server found it well. down is true from then until
	// Start has returned.
	hit, down bool
	// crashes counts since the last such fault, and died describes the latest.
	crashes int
	died    error
}

// mostCrashes is after how many crashes a server is given up that restarts after a fault. A broker of Kafka
// exits while its old session with ZooKeeper lasts, and the kubelet starts it after 0, 10 and 30 seconds.
const mostCrashes = 3

// endsBefore returns the state of a node at the beginning of a run, for which earlier ends do not count.
func endsBefore(now pod, server container) ends {
	e := ends{explained: map[string]bool{}, last: now}
	e.news(now, server)
	return e
}

// news returns what has ended since the last look, and was not expected.
func (e *ends) news(now pod, server container) (deleted bool, ended []*termination) {
	if old := e.last.Metadata.UID; (now.isDeleted() || now.Metadata.UID != old) && !e.explained[old] {
		e.explained[old] = true
		deleted = true
	}
	e.last = now
	s := now.statusOf(server.Name)
	for _, t := range []*termination{s.LastState.Terminated, s.State.Terminated} {
		if t != nil && t.ContainerID != "" && !e.explained[t.ContainerID] && !e.explained[now.Metadata.UID] {
			e.explained[t.ContainerID] = true
			ended = append(ended, t)
		}
	}
	return deleted, ended
}

// followEnds finds the cause of each end of the server, until ctx is over.
func (n *node) followEnds(ctx context.Context) {
	for ; ctx.Err() == nil; sleep(ctx, lookEvery) {
		now := n.pod()
		n.mu.Lock()
		deleted, ended := n.ends.news(now, n.server)
		n.mu.Unlock()
		back := now.comeback(n.server)
		if deleted {
			n.report("outside-deletion", "the pod of "+n.name+" was deleted or evicted by somebody else", histories.Restarts, back.DeleteWipes)
		}
		for _, t := range ended {
			if n.server.isProbed() && byProbe(t, n.server, n.killings(ctx, now)) {
				n.report("liveness-restart", n.name+" was restarted by Kubernetes, since its liveness probe failed", histories.Restarts|histories.Kills, back.KillWipes)
				continue
			}
			died := n.describeCrash(ctx, t)
			n.mu.Lock()
			n.ends.crashes++
			n.ends.died = died
			n.mu.Unlock()
		}
	}
}

// killings lists the events with which the kubelet has announced that it ends a container of a pod.
func (n *node) killings(ctx context.Context, of pod) []event {
	all, _ := get[list[event]](ctx, n.pods.kubectl, "events?fieldSelector=reason=Killing,involvedObject.uid="+of.Metadata.UID) // see byProbe
	return all.Items
}

// outOfMemory is the reason of a container that the kernel has killed.
const outOfMemory = "OOMKilled"

// byProbe reports whether the kubelet has ended a server that has a probe. It drops events when a pod has
// many, so its signals count too: no server sends SIGKILL or SIGTERM to itself.
func byProbe(t *termination, server container, killings []event) bool {
	const killed, terminated = 128 + 9, 128 + 15
	announced := slices.ContainsFunc(killings, func(e event) bool {
		return e.InvolvedObject.FieldPath == "spec.containers{"+server.Name+"}" && e.LastTimestamp.After(t.StartedAt)
	})
	return t.Reason != outOfMemory && (announced || t.ExitCode == killed || t.ExitCode == terminated)
}

// Observe makes record the function that is told what Kubernetes, or another of its users, does to a node. Nil ends that.
func (a *Adopted) Observe(record func(histories.Fault)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.observer = record
}

func (n *node) report(name, what string, traits histories.Traits, wipes bool) {
	if wipes {
		traits |= histories.Wipes
	}
	n.warn(what)
	n.Adopted.mu.Lock()
	defer n.Adopted.mu.Unlock()
	if n.observer != nil {
		n.observer(histories.Fault{Name: name, Targets: []string{n.name}, What: what, Traits: traits})
	}
}

// shownTail is the number of lines of a log that an error shows.
const shownTail = 12

func (n *node) describeCrash(ctx context.Context, t *termination) error {
	var out []byte
	for asked := ""; ; { // until no restart came between the question and its answer
		now := n.pod()
		id := now.statusOf(n.server.Name).ContainerID
		if id == asked {
			break
		}
		asked = id
		out, _ = n.pods.kubectl.output(ctx, nil, "logs", now.Metadata.Name, "--container="+n.server.Name, "--tail=1000", fmt.Sprint("--previous=", id != t.ContainerID))
	}
	lines := strings.Split(strings.TrimRight(string(out), "\n"), "\n")
	return &local.DiedError{
		Node: n.name, Exit: errors.New(t.String()), Log: n.Log(n.name),
		Line: crash.Line(string(out), t.ExitCode), Tail: strings.Join(lines[max(0, len(lines)-shownTail):], "\n"),
	}
}

// Died reports the servers that have crashed, also if Kubernetes has started them again.
func (a *Adopted) Died() (err error) {
	for _, name := range a.cluster.Members() {
		err = errors.Join(err, a.all[name].died())
	}
	return err
}

func (n *node) died() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ends.down && n.ends.crashes < mostCrashes {
		return nil
	}
	return n.ends.died
}
