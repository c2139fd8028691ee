package nemesis

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the descriptions of faults that "stalemate help faults" prints. Most faults combine
// an action with a target, as in kill-leader, so actions and targets are described separately.

// Entry is one line of the help on faults.
type Entry struct {
	// Name is the name of an action, of a target, or of a fault that has no target.
	Name string
	// About is the description. It may be empty.
	About string
	// Targets lists the targets that an action can be aimed at, or the targets within a role.
	Targets []string
}

// actionDescriptions say what an action does to a node ("it"), or what a fault without a target
// does.
var actionDescriptions = map[string]string{
	"isolate":    "partitions it from all other servers; clients still reach it; also called partition",
	"lose-store": "partitions it from ZooKeeper or the Sentinels",
	"lose-peers": "partitions it from all servers but ZooKeeper or the Sentinels",
	"pause":      "suspends its process; its connections stay open",
	"kill":       "kills it, and restarts it with the same data",
	"terminate":  "sends it SIGTERM, waits for its exit, and restarts it",
	"delete-pod": "deletes its pod, which Kubernetes replaces; needs --pods",

	RollingRestart: "terminates and restarts each node in turn, the leader last, and waits until each has caught up",

	"lose-controllers": "partitions it from the nodes with the role controller",
	"lose-brokers":     "partitions it from the nodes with the role broker",

	"cut-one-way": "keeps one node from sending, or from receiving",
	"halves":      "partitions a minority from the other nodes",
	"bridge":      "partitions two sides, which both reach one node between them",
	"slow-link":   "delays what the leader sends to one follower by --delay",
	"late-push":   "delays an update from Kafka's controller, so that later ones overtake it; between processes of kafka-zk, that needs --push-timeout 3s",

	"drop-updates":     "loses the updates from Kafka's controller to one broker: its pushes, or in KRaft the broker's fetches",
	"drop-all-updates": "loses the updates from Kafka's controller to all brokers",
	"reorder-updates":  "holds a few of the updates to one broker until it ends, and lets later ones pass",

	RecreateTopic:      "deletes the idle topics of a run of Kafka, and creates them again when it ends",
	ReassignPartitions: "moves the replicas of the run's partitions off one broker of Kafka",
	CancelReassignment: "starts to move the replicas off one broker of Kafka, and cancels that before the new ones are in sync",

	ExpireStandbys: "in an election, cuts off the waiting instances for longer than a lease, and then kills the leader",

	"reset-connections": "resets its connections with the other servers, twice a second",
	"hold-connections":  "delivers what it sends next only after it has reconnected and gone on",

	"power-loss":        "kills it, drops what it has not synced, and restarts it",
	"torn-power-loss":   "like power-loss, but keeps a part of its last write",
	"folder-power-loss": "like power-loss, and undoes unsynced creations, renames and deletions",
	"slow-disk":         "makes each of its syncs take longer",
	"stall-disk":        "blocks its syncs until the fault ends",
	"fail-disk":         "makes its syncs fail with EIO",
	"fill-disk":         "makes its writes fail with ENOSPC",
	"wipe-disk":         "kills it, and restarts it without its data",

	"clock-ahead":  "sets its clock forward",
	"clock-behind": "sets its clock back",
	"clock-slow":   "makes its clock run slower",
	"clock-fast":   "makes its clock run faster",

	"remove":          "removes it from the cluster, and adds it again",
	"replace":         "replaces it with a new member that has no data",
	"upgrade":         "restarts it in the version of --upgrade-to",
	"rolling-upgrade": "upgrades each node in turn to the version of --upgrade-to, and waits until each has caught up",
}

var targetDescriptions = map[Target]string{
	AtLeader:   "the leader; where keys have leaders, as Kafka's partitions do, --faults hits these and the controller in turn",
	AtNode:     "any one node",
	AtFollower: "any one node but the leader",
	AtMinority: "1 of 3 nodes, or 2 of 5",
	AtMajority: "2 of 3 nodes, or 3 of 5",
	AtAll:      "all nodes",
}

var roleDescriptions = map[systems.NodeRole]string{
	systems.Controller: "a node that can lead the cluster",
	systems.Broker:     "a node that serves partitions",
	systems.Store:      "a server of the cluster's ZooKeeper",
}

// About says what the fault does, whatever its target. It is empty for a fault that only one system
// has.
func (f Fault) About() string {
	return cmp.Or(actionDescriptions[f.name], actionDescriptions[f.Action()])
}

// Index returns an entry for each action among the faults, and for each fault without a target.
// It leaves out the targets that RoleIndex lists.
func Index(faults []Fault) (entries []Entry) {
	for _, f := range faults {
		if isInRoleIndex := f.role != "" || f.target == AtKeyLeader; isInRoleIndex {
			continue
		}
		// A fault without a target, or one that the system defines itself, is listed by its full name.
		if f.target == "" || f.Family() == Own {
			entries = append(entries, Entry{Name: f.name, About: actionDescriptions[f.name]})
			continue
		}
		// All other faults with the same action share one entry, which lists their targets.
		i := slices.IndexFunc(entries, func(e Entry) bool { return e.Name == f.Action() && e.Targets != nil })
		if i < 0 {
			i = len(entries)
			entries = append(entries, Entry{Name: f.Action(), About: actionDescriptions[f.Action()]})
		}
		entries[i].Targets = append(entries[i].Targets, string(f.target))
	}
	return entries
}

// TargetIndex returns an entry for each target that does not depend on roles such as broker.
func TargetIndex() []Entry {
	return xslices.ConvertAll(slices.Concat(usualTargets, furtherTargets), func(t target) Entry {
		return Entry{Name: string(t.name), About: targetDescriptions[t.name]}
	})
}

// RoleIndex returns an entry for each role, such as broker, that one of the faults is aimed at. It
// lists the targets within that role, such as broker-minority. The last entry is for the leader of
// a key, if one of the faults is aimed at that.
func RoleIndex(faults []Fault) (entries []Entry) {
	for _, role := range systems.NodeRoles() {
		var targets []string
		for _, f := range faults {
			if f.role == role && !slices.Contains(targets, string(f.target)) {
				targets = append(targets, string(f.target))
			}
		}
		if targets != nil {
			entries = append(entries, Entry{Name: string(role), About: roleDescriptions[role], Targets: without(targets, string(role))})
		}
	}
	if slices.ContainsFunc(faults, func(f Fault) bool { return f.target == AtKeyLeader }) {
		entries = append(entries, Entry{Name: string(AtKeyLeader), About: "the leader of the key that follows after a space, or else the node that leads most keys"})
	}
	return entries
}
