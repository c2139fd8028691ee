package histories

// This file parses the events that say who is the leader: "leads", "claims" and "resigns". Each
// becomes a RoleReport, and buildTerms combines the reports into the leaders' terms of office.

// RoleReport is what one event "leads", "claims" or "resigns" says about a node.
type RoleReport struct {
	Kind RoleReportKind
	Node string
	// Key is the key, log or shard whose leadership is meant, or Nil for the whole cluster.
	Key Value
	// Epoch is the system's number for the term, if the event has one.
	Epoch Version
	At    Moment
	// Dated is set if the event has the field "earliest", a lower bound on when the change
	// happened. Otherwise both bounds of At are the time of the event.
	Dated bool
	// Repeated is set for a "leads" event that only repeats an earlier claim, and so is a
	// ClaimReport.
	Repeated bool
	// Exited is set if the node resigned because its process ended. See Exits.
	Exited bool
}

// RoleReportKind says what the node did.
type RoleReportKind uint8

// The kinds of reports.
const (
	ElectionReport    RoleReportKind = iota // the node began a term
	ClaimReport                             // the node said that it is the leader, without a new election
	ResignationReport                       // the node stopped considering itself the leader
)

// roleReportKinds maps Event.F to the kind of report. markRepeatedClaims later turns some of the
// elections into claims.
var roleReportKinds = map[string]RoleReportKind{fLeads: ElectionReport, fClaims: ClaimReport, fResigns: ResignationReport}

// roleHolder identifies a node as the leader of one key, or of the whole cluster if key is Nil.
type roleHolder struct {
	node string
	key  Value
}

func (r *RoleReport) holder() roleHolder { return roleHolder{r.Node, r.Key} }

// parseRoleReport converts one event, without regard to the events around it. ok is false if the
// event is not about a node's role.
func parseRoleReport(e *Event) (r RoleReport, ok bool) {
	kind, ok := roleReportKinds[e.F]
	if !ok || e.Node == "" {
		return r, false
	}
	r = RoleReport{Kind: kind, Node: e.Node, Key: e.Key, Epoch: e.numberField(fieldEpoch)}
	r.At, r.Dated = e.reportedMoment()
	r.Exited = e.extraField(fieldExited) == Bool(true)
	return r, true
}

// reportedMoment returns bounds on when the change that e reports really happened. An event is
// recorded only when the change is noticed. Its field "earliest" gives a lower bound, and "late_ns"
// moves the upper bound back from the event's time. dated reports whether e has "earliest".
func (e *Event) reportedMoment() (_ Moment, dated bool) {
	at := Moment{e.Time, e.Time, int32(e.Index)}
	earliest, dated := integer(e.extraField(fieldEarliest))
	if dated {
		at.Earliest = min(max(earliest, 0), e.Time)
		late, _ := integer(e.extraField(fieldLateNS))
		at.Latest = max(at.Earliest, e.Time-max(late, 0))
	}
	return at, dated
}

// IsWholeNumber reports whether v is valid in an integer field such as "epoch" or "earliest". These
// fields accept 7, 7.0 and "7" alike.
func (v Value) IsWholeNumber() bool {
	_, ok := integer(v)
	return ok
}

// numberField returns the integer in the named field of e.Extra. The result is the zero (unknown)
// Version if the field is missing or is not an integer.
func (e *Event) numberField(name string) Version {
	if n, ok := integer(e.extraField(name)); ok {
		return At(n)
	}
	return Version{}
}

// buildTerms returns one term for each election in reports. A claim or a resignation is added to
// the node's latest term, and is ignored if the node has no term or has already resigned.
func buildTerms(reports []RoleReport) (terms []Term) {
	unresigned := map[roleHolder]int{} // the values are indexes into terms
	for _, r := range reports {
		n, leads := unresigned[r.holder()]
		switch {
		case r.Kind == ElectionReport:
			unresigned[r.holder()] = len(terms)
			terms = append(terms, Term{Node: r.Node, Key: r.Key, Epoch: r.Epoch, Began: r.At})
		case !leads: // the node has no term that the report could belong to
		case r.Kind == ClaimReport:
			terms[n].Claimed = new(r.At)
		default:
			terms[n].Resigned = new(r.At)
			delete(unresigned, r.holder())
		}
	}
	return terms
}
