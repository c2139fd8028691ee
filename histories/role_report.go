package histories

// RoleReport is what one event "leads", "claims" or "resigns" says about a node.
type RoleReport struct {
	Kind RoleReportKind
	Node string
	// Key and Epoch are as in Term.
	Key   Value
	Epoch Version
	At    Moment
	// Dated is set if the event has the field "earliest". Otherwise both bounds of At are its time.
	Dated bool
	// Repeated is set for an event "leads" that counts as a claim.
	Repeated bool
	// Exited is set for a resignation that was the end of the node's process: see Exits.
	Exited bool
}

// RoleReportKind is what a node did.
type RoleReportKind uint8

// The kinds of reports.
const (
	ElectionReport    RoleReportKind = iota // it began a term
	ClaimReport                             // it took itself for the leader, without a new election
	ResignationReport                       // it no longer did
)

// roleReportKinds has the kind of each function, before repeated claims are told from elections.
var roleReportKinds = map[string]RoleReportKind{fLeads: ElectionReport, fClaims: ClaimReport, fResigns: ResignationReport}

// roleHolder is a node as the leader of a key, or with Nil of the cluster.
type roleHolder struct {
	node string
	key  Value
}

func (r *RoleReport) holder() roleHolder { return roleHolder{r.Node, r.Key} }

// parseRoleReport returns what an event says if it is read alone.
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

// reportedMoment returns when the thing happened that an event reports, and whether the event has the field "earliest".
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

// IsWholeNumber reports whether a field such as epoch or earliest can have the value. 7, 7.0 and "7" are the same there.
func (v Value) IsWholeNumber() bool {
	_, ok := integer(v)
	return ok
}

// numberField returns an additional field that is an integer, if the event has it.
func (e *Event) numberField(name string) Version {
	if n, ok := integer(e.extraField(name)); ok {
		return At(n)
	}
	return Version{}
}

// buildTerms returns the terms that some reports begin.
func buildTerms(reports []RoleReport) (terms []Term) {
	unresigned := map[roleHolder]int{}
	for _, r := range reports {
		n, leads := unresigned[r.holder()]
		switch {
		case r.Kind == ElectionReport:
			unresigned[r.holder()] = len(terms)
			terms = append(terms, Term{Node: r.Node, Key: r.Key, Epoch: r.Epoch, Began: r.At})
		case !leads:
		case r.Kind == ClaimReport:
			terms[n].Claimed = new(r.At)
		default:
			terms[n].Resigned = new(r.At)
			delete(unresigned, r.holder())
		}
	}
	return terms
}
