package histories

// Cluster is the process under which changes of the leader are recorded.
var Cluster = Process{Name: "cluster"}

// Term is the time in which one node led. A history records it as an event "leads" and, if
// the node was seen to give up its role, an event "resigns". That may come after the
// successor's "leads": in between, two nodes took themselves for the leader.
type Term struct {
	Node string
	// Key is the key, log or shard that it led; Nil if it led the cluster.
	Key Value
	// Epoch is the system's number for the term, if it has one.
	Epoch Version
	// Began is when it took over. Resigned is when it gave up its role; nil if that is not
	// recorded.
	Began    Moment
	Resigned *Moment
	// Claimed is when the node last repeated its claim to this term, which may also be after the
	// successor's "leads". It is nil if that is not recorded.
	Claimed *Moment
}

// Moment is when something happened that was noticed only later.
type Moment struct {
	// Earliest and Latest are bounds on its time; UnknownTime if the history has no times.
	Earliest, Latest int64
	// Position is that of the event that reports it.
	Position int32
}

const (
	fLeads        = "leads"
	fClaims       = "claims"
	fResigns      = "resigns"
	fieldEpoch    = "epoch"
	fieldEarliest = "earliest"
)

// Leads returns the event that says that a node has become the leader, at some time from
// earliest on. With UnknownTime, it did so at the time of the event.
func Leads(node string, epoch Version, earliest int64) Event {
	e := termEvent(fLeads, node, earliest)
	if n, known := epoch.Get(); known {
		e.Extra = append(e.Extra, Field{fieldEpoch, Int(n)})
	}
	return e
}

// Resigns returns the event that says that a node no longer takes itself for the leader.
// earliest is as in Leads.
func Resigns(node string, earliest int64) Event { return termEvent(fResigns, node, earliest) }

// Claims returns the event that says that a node takes itself for the leader, without a new election.
// It said so at some time from earliest on, which is when it was asked.
func Claims(node string, earliest int64) Event { return termEvent(fClaims, node, earliest) }

func termEvent(f, node string, earliest int64) Event {
	e := Event{Process: Cluster, Type: Info, F: f, Node: node}
	if earliest != UnknownTime {
		e.Extra = []Field{{fieldEarliest, Int(earliest)}}
	}
	return e
}

// Terms returns the terms that events such as those of History.Faults record, in the order
// in which they began. An event "leads" begins no term if its epoch is older than the newest one, or
// if it repeats the node's own:
//
//	n1 leads in epoch 1
//	n2 leads in epoch 2
//	n1 leads in epoch 1    n1 has not noticed that it was deposed
//
// Without an epoch, it begins none if the node is known to have kept its role since its last one.
func Terms(events []Event) (terms []Term) {
	var reports []RoleReport
	for i := range events {
		if r, ok := parseRoleReport(&events[i]); ok {
			reports = append(reports, r)
		}
	}
	markRepeatedClaims(reports, func() []FaultSpan { return FaultSpans(events) })
	return buildTerms(reports)
}
