package histories

// Cluster is the process under which changes of the leader are recorded.
var Cluster = Process{Name: "cluster"}

// Term is one node's period as the leader. A history records its start as a "leads" event and, if
// the node was seen to give up the role, its end as a "resigns" event. The resignation may come
// after the successor's "leads". In between, both nodes believed that they were the leader.
type Term struct {
	Node string
	// Key is the key, log or shard that the node led, or Nil if it led the whole cluster.
	Key Value
	// Epoch is the system's number for the term, if it has one.
	Epoch Version
	// Began is when the node became the leader.
	Began Moment
	// Resigned is when the node gave up the role, or nil if that is not recorded.
	Resigned *Moment
	// Claimed is when the node last repeated its claim to this term, which may also be after the
	// successor's "leads". It is nil if that is not recorded.
	Claimed *Moment
}

// Moment is the time of a change that was noticed only later, for example by polling.
type Moment struct {
	// Earliest and Latest are bounds on the time of the change. Both are UnknownTime if the history
	// has no times.
	Earliest, Latest int64
	// Position is the index in the history of the event that reports the change.
	Position int32
}

// The names (Event.F) of the events about leaders, and the names of their fields in Event.Extra.
const (
	fLeads        = "leads"
	fClaims       = "claims"
	fResigns      = "resigns"
	fieldEpoch    = "epoch"
	fieldEarliest = "earliest"
)

// Leads returns the event which says that node has become the leader, at some time between earliest
// and the time of the event. If earliest is UnknownTime, it did so at the time of the event.
func Leads(node string, epoch Version, earliest int64) Event {
	e := termEvent(fLeads, node, earliest)
	if n, known := epoch.Get(); known {
		e.Extra = append(e.Extra, Field{fieldEpoch, Int(n)})
	}
	return e
}

// Resigns returns the event which says that node no longer considers itself the leader. earliest is
// as in Leads.
func Resigns(node string, earliest int64) Event { return termEvent(fResigns, node, earliest) }

// Claims returns the event which says that node still considers itself the leader, without a new
// election. earliest is when the node was asked, so it made the claim between then and the event.
func Claims(node string, earliest int64) Event { return termEvent(fClaims, node, earliest) }

func termEvent(f, node string, earliest int64) Event {
	e := Event{Process: Cluster, Type: Info, F: f, Node: node}
	if earliest != UnknownTime {
		e.Extra = []Field{{fieldEarliest, Int(earliest)}}
	}
	return e
}

// Terms returns the terms that the events record, in the order in which they began. events is
// usually History.Faults, which despite its name holds every event that is not from a client.
//
// A "leads" event begins no new term if its epoch is older than the newest one, or is the epoch
// that the node already has:
//
//	n1 leads in epoch 1
//	n2 leads in epoch 2
//	n1 leads in epoch 1    n1 has not noticed that it was deposed
//
// A "leads" event without an epoch begins no new term if the node is known to have considered
// itself the leader ever since its previous "leads".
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
