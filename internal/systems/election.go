package systems

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// ElectionWorkload names the workload of an application that elects its leader. It has no clients. The run only
// looks at the nodes, which are the application's instances: see ClusterAbilities.RoleSigns.
const ElectionWorkload = "election"

// RoleSign shows that an instance did something at some moment from Since until now.
type RoleSign struct {
	Kind  RoleSignKind
	Since time.Time
	// Token is the fencing token of work, if it has one.
	Token histories.Version
	// Until, unless it is zero, takes the place of now.
	Until time.Time
	// Exited is set if the instance is Following because its process has ended.
	Exited bool
}

// RoleSignKind is what an instance did.
type RoleSignKind int

// The kinds of signs.
const (
	Following RoleSignKind = iota // it did not take itself for the leader, or did not run
	Leading
	Working // as leader
)

// Instances tells a place that some of the user's containers or pods are the instances of an application.
type Instances struct {
	// Names are the instances. It is no crash if they exit, as many do when they lose the lead. Their logs also have
	// what they printed before the run.
	Names []string
	// Ended is called when the process of an instance has ended. Its log then has all lines of that process, and none
	// of the next.
	Ended func(name string)
	// Printed, if not nil, gets each line of an instance. The engine received the line between two times of this
	// machine's clock.
	Printed func(name, line string, from, to time.Time)
	// Asked, if not nil, is called before the place asks for the lines that it lacks, and for all further ones. answered
	// is called when that stream ends, with whether it had all lines up to the question.
	Asked func(name string) (answered func(isComplete bool))
	// Polled, if not nil, is called when Printed has been given all lines that the engine had at some time. A place
	// polls instead of calling Asked if its engine's timestamps are too coarse.
	Polled func(name string, completeUntil time.Time)
	// StartWithin is for how long instances that the place starts may keep exiting, as they do without their store.
	StartWithin time.Duration
	// APIServer, if not empty, is a name under which the API server of Kubernetes gets links from the pods.
	APIServer string
}
