// Package crashimage saves the states that crashes would leave, while a run goes on. A later run recovers from each.
//
// A bug of recovery often needs a crash between two operations on files, such as a rename and the next sync. A crash at
// a random time rarely falls there, and a rare crash point is hard to reach a second time. So the disks are held for
// a moment when a node passes a point, and are copied. ALICE and PACE also build crashed states from one recorded run
// (Pillai et al., OSDI 2014; Alagappan et al., OSDI 2016).
//
// An image is what a real crash leaves if all nodes are killed at that moment, and one of them may also lose power.
package crashimage

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Image is the state of a cluster after a crash.
type Image struct {
	Source *Source `json:"source"`
	// Node is the node that was at the point.
	Node string `json:"node"`
	// Crashes has the crashes that leave exactly these files. The first names the image. A control has none: see Set.ControlFor.
	Crashes []Crash `json:"crashes"`
	// Pass says how often Node had passed the point of the first crash, with this time.
	Pass int `json:"pass"`
	// Loss says what Node has lost, if the first crash is a power loss.
	Loss histories.DiskLoss `json:"loss,omitzero"`
	// Minority has the nodes that are left out if only a majority is started. They are the most likely to
	// repair Node. It is empty if the cluster is too small for that.
	Minority  []string  `json:"minority,omitempty"`
	Situation Situation `json:"-"`
	// Files has the data of each node.
	Files map[string]foldercopy.Folder `json:"files"`
	// History has what the clients had done by then.
	History []histories.Event `json:"-"`

	// position counts the events of the run before the image.
	position int
}

// Situation tells apart the moments at which a node passes the same point. For example, it may write a snapshot of its
// own, or one that it got from the leader. A run saves each point once in each situation.
type Situation struct {
	// CatchesUp is set for the first operations of a node that was far behind.
	CatchesUp bool
	// PeerLags is set if another node of the majority is far behind, so that some writes depend on this node alone.
	PeerLags bool
}

// Source is what the images of one run share.
type Source struct {
	System   string `json:"system"`
	Workload string `json:"workload"`
	// KeysName is the name that the run's keys have in the system.
	KeysName string `json:"keys_name"`
	// StartTook is how long the cluster took for its first start.
	StartTook     time.Duration                   `json:"start_took_ns"`
	Identity      *systems.Identity               `json:"identity"`
	Installations map[string]systems.Installation `json:"installations"`
	// Secrets are those of the run.
	Secrets secrets.Mask `json:"-"`
}

// Recovery is an image, and the way in which a cluster is started from it.
type Recovery struct {
	*Image
	// MajorityFirst leaves out the Minority until Node has led, written and restarted. Otherwise all nodes start at once.
	MajorityFirst bool `json:"majority_first"`
}

// WithOtherPorts returns the recovery for a cluster with ports of its own, which the caller must release. It works only
// if the servers keep no addresses in their files.
func (r Recovery) WithOtherPorts() Recovery {
	image, source := *r.Image, *r.Source
	source.Identity = source.Identity.WithOtherPorts()
	image.Source = &source
	r.Image = &image
	return r
}

func (i *Image) hasFilesOf(other *Image) bool {
	return i.Node == other.Node && maps.EqualFunc(i.Files, other.Files, foldercopy.Folder.Equal)
}

// A Crash is a kill or a power loss at a crash point.
type Crash struct {
	nemesis.CrashPoint
	PowerLoss bool `json:"power_loss"`
}

var pastTenses = map[systems.FileOpKind]string{
	systems.FileSync:     "synced",
	systems.FileRename:   "renamed",
	systems.FileTruncate: "truncated",
	systems.FileRemove:   "removed",
	systems.ProcessStart: "started",
}

// String returns a clause such as "a follower lost power after it synced epoch.tmp and renamed epoch.tmp".
func (c Crash) String() string {
	who := "a " + c.Role
	switch c.Role {
	case "*":
		who = "a node"
	case string(nemesis.AtLeader):
		who = "the leader"
	}
	return who + " " + c.Predicate()
}

// Predicate is like String without the node.
func (c Crash) Predicate() string {
	what := "was killed"
	if c.PowerLoss {
		what = "lost power"
	}
	previous := strings.TrimSpace(pastTenses[c.Previous.Kind] + " " + c.Previous.Name)
	if c.Op.Kind == systems.FileSync {
		return fmt.Sprintf("%s after it %s, just before a sync of %s", what, previous, c.Op.Name)
	}
	return fmt.Sprintf("%s after it %s and %s %s", what, previous, pastTenses[c.Op.Kind], c.Op.Name)
}
