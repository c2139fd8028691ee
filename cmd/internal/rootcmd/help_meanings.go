package rootcmd

import "github.com/stalemate-io/stalemate/internal/verdicts"

// This file has the one-line descriptions for the help pages "levels", "guards" and "models", which
// help_names.go formats.

// The endings of the descriptions of the "strong-session-" and "strong-" variants of an isolation
// level.
const (
	withClientOrder = ", and keeps the order of each client."
	withRealTime    = ", and agrees with real time."
)

// LevelMeanings says what each consistency level requires.
var LevelMeanings = map[verdicts.Level]string{
	verdicts.Linearizable:      "One order of all operations agrees with real time, so no read is stale.",
	verdicts.OrderedLag:        "Reads may be old, but all move forward through one order of the writes.",
	verdicts.MonotonicReads:    "No client reads an older value after a newer one.",
	verdicts.ReadYourWrites:    "After a write, a client reads that write or a newer one.",
	verdicts.MonotonicWrites:   "A client's writes take effect in the order in which it made them.",
	verdicts.WritesFollowReads: "A client's write takes effect after the writes that it had read.",
	verdicts.Sequential:        "One order of all operations keeps each client's order, but may ignore real time.",
	verdicts.CausalConvergent:  "Like causal, and all clients agree on the order of the writes.",
	verdicts.Causal:            "No read misses a write that its client has made or seen, directly or through others.",
	verdicts.Eventual:          "The final reads agree.",
	verdicts.None:              "Nothing is required.",

	verdicts.StrictSerializable:         "Like serializable" + withRealTime,
	"strong-session-serializable":       "Like serializable" + withClientOrder,
	verdicts.Serializable:               "One order of all transactions explains all reads.",
	verdicts.RepeatableRead:             "The same as serializable, since these transactions read by key.",
	"strong-snapshot-isolation":         "Like snapshot-isolation" + withRealTime,
	"strong-session-snapshot-isolation": "Like snapshot-isolation" + withClientOrder,
	verdicts.SnapshotIsolation:          "Each transaction reads one snapshot, and no two concurrent ones write the same key.",
	"strong-prefix-consistent":          "Like prefix-consistent" + withRealTime,
	"strong-session-prefix-consistent":  "Like prefix-consistent" + withClientOrder,
	verdicts.PrefixConsistent:           "Each transaction sees a prefix of one order of commits.",
	verdicts.StrongSessionReadAtomic:    "Like read-atomic" + withClientOrder,
	verdicts.ReadAtomic:                 "The writes of a transaction are visible all together or not at all.",
	"strong-read-committed":             "Like read-committed" + withRealTime,
	"strong-session-read-committed":     "Like read-committed" + withClientOrder,
	verdicts.ReadCommitted:              "Only committed values are read, and one order of commits exists.",
	"strong-read-uncommitted":           "Like read-uncommitted" + withRealTime,
	"strong-session-read-uncommitted":   "Like read-uncommitted" + withClientOrder,
	verdicts.ReadUncommitted:            "Transactions do not overwrite each other in a cycle.",

	verdicts.ExactlyOnce: "Each acknowledged message is delivered once, and no uncommitted one is. A log must also keep the order of the sends, but a queue need not.",
	verdicts.AtLeastOnce: "No acknowledged message is lost, and no consumer skips one.",
	verdicts.AtMostOnce:  "No message is in a log twice, and no consumer receives one twice.",
}

// orderedLagOfMessages replaces the description of ordered-lag for histories of messages. The usual
// one says that reads only move forward, but a consumer may seek back to an earlier offset.
const orderedLagOfMessages = "Everyone who polls an offset gets the same message, and a client had sent it."

// GuardMeanings describes each guard: a protection that can be switched on or off in the two toys.
// The first block is for push, and the second for kraft.
var GuardMeanings = map[string]string{
	"controller-epoch-gate":  "A broker refuses a controller that is older than the newest one it has seen.",
	"controller-epoch-check": "A deposed controller cannot write to ZooKeeper.",
	"conditional-writes":     "A partition's state is replaced only by a writer that has seen it.",
	"leader-epoch-check":     "A broker ignores a late push that would give it an older role.",
	"resend-on-failover":     "A new controller pushes all of its state to all brokers.",
	"resend-until-answered":  "The controller repeats a push until the broker answers.",
	"announce-brokers-first": "A new controller says which brokers are alive before it says who leads.",
	"broker-epoch":           "Requests from before a broker's restart are refused.",
	"isr-only-election":      "Only a replica that is in sync becomes a partition's leader.",
	"fetch-leader-epoch":     "A partition's leader refuses requests with another leader epoch than its own.",
	"epoch-truncation":       "A follower cuts its log where its epochs differ from the leader's.",

	"pre-vote":                 "A controller asks whether it could win before it starts an election.",
	"check-quorum":             "The active controller resigns if no majority fetches from it.",
	"vote-durability":          "A controller writes its vote to disk before it answers.",
	"fsync-before-ack":         "A record of the metadata log counts only once it is on disk.",
	"truncation-on-divergence": "A controller removes records that the active one does not have.",
	"hw-own-epoch":             "Records of earlier epochs are committed only with one of the current epoch.",
	"quorum-confirm":           "A quorum read waits until a majority has confirmed the active controller.",
	"self-fencing":             "A broker stops serving when no controller answers its heartbeats.",
	"data-flush":               "A partition's records count as replicated only once they are on disk.",
	"tie-break":                "Of two controllers that time out together, only one stands for election.",
}

// ModelMeanings describes each data model that --model accepts.
var ModelMeanings = map[string]string{
	"register":           "A value that is read and written.",
	"cas-register":       "A register with compare-and-set.",
	"versioned-register": "A register whose version grows by one with each change.",
	"leadership":         "The leader of each partition, with its epoch.",
	"mutex":              "A lock.",
	"counter":            "A sum to which clients add.",
	"set":                "Elements that are added, and read all at once.",
	"queue":              "A queue that returns its oldest element.",
	"unordered-queue":    "A queue that returns any element.",
	"priority-queue":     "A queue that returns its smallest element.",
	"stack":              "A queue that returns its newest element.",
	"key-value":          "A register with appends and deletes.",
	"registers":          "Transactions on registers whose values may repeat.",
	"fenced-lock":        "A lock whose tokens only grow.",
	"ack-queue":          "A queue that delivers a message until it is acknowledged.",
	"bank":               "Accounts, and transfers between them.",
	"list-append":        "Transactions that append to lists.",
	"rw-register":        "Transactions that write each value once.",
	"log":                "Messages with offsets, as in Kafka.",
	"message-queue":      "Messages without offsets, whose deliveries are counted.",
	"unique-ids":         "A generator that never returns an id twice.",
	"coordination":       "Znodes, sessions, watches and an election, as in ZooKeeper.",
}
