package histories

import "strconv"

// This file has what the events of an election say if they come from a log of locks. Each lock is then an election of its
// own, and is the Key of its events: "leads" is a grant, "claims" a renewal, and "resigns" a release.

// The fields of the event "members" that lists the instances.
const (
	// FieldLocks is true if the instances hold locks, and do not elect a leader.
	FieldLocks = "locks"
	// FieldMayDie is true if an instance may have died without any event, as in a log that the instances write themselves.
	FieldMayDie = "may_die"
)

// The fields of the events "leads", "claims", "resigns" and "works". Lengths are in nanoseconds.
const (
	// FieldToken is the fencing token.
	FieldToken = "token"
	// FieldLease is the length of the lease, which began with the grant or the renewal.
	FieldLease = "lease_ns"
	// FieldExpiresIn takes the place of FieldLease if the end of the lease is known. It counts from the event.
	FieldExpiresIn = "expires_in_ns"
	// FieldWaited says how long before the event the instance had sent its request.
	FieldWaited = "waited_ns"
	// FieldLogFile and FieldLogLine say where the event stands in the log from which it was converted.
	FieldLogFile = "log_file"
	FieldLogLine = "log_line"
)

// ElectionTraits are what the list of instances says about a whole election.
type ElectionTraits struct {
	// IsOfLocks is FieldLocks, and InstancesMayDie is FieldMayDie.
	IsOfLocks, InstancesMayDie bool
}

// TraitsOf returns the traits of an election.
func TraitsOf(h *History) (traits ElectionTraits) {
	for i := range h.Faults {
		if e := &h.Faults[i]; e.F == fMembers {
			traits.IsOfLocks = traits.IsOfLocks || e.extraField(FieldLocks) == Bool(true)
			traits.InstancesMayDie = traits.InstancesMayDie || e.extraField(FieldMayDie) == Bool(true)
		}
	}
	return traits
}

// IsOfInstance reports whether an event is "leads", "claims", "resigns" or "works".
func IsOfInstance(e *Event) bool {
	_, reportsRole := roleReportKinds[e.F]
	return reportsRole || e.F == fWorks
}

// NamesKeyOrShard reports whether an event is about only one key or shard.
func NamesKeyOrShard(e *Event) bool { return !e.Key.IsNil() || !e.extraField(fieldShard).IsNil() }

// Grant has the conditions under which an instance got or kept a lock, or the lead.
type Grant struct {
	Token, Term Version
	// Lease is 0 if the event says nothing about a lease. It counts from the event if HasKnownEnd is set, and otherwise
	// from the grant.
	Lease       int64
	HasKnownEnd bool
	// Waited is FieldWaited.
	Waited int64
}

// GrantOf returns what an event "leads" or "claims" says about its grant.
func GrantOf(e *Event) (g Grant) {
	for _, f := range e.Extra {
		n, isInteger := integer(f.Value)
		if !isInteger {
			continue
		}
		switch f.Name {
		case FieldToken:
			g.Token = At(n)
		case fieldEpoch:
			g.Term = At(n)
		case FieldWaited:
			g.Waited = n
		case FieldLease, FieldExpiresIn:
			g.Lease = n
			g.HasKnownEnd = f.Name == FieldExpiresIn
		}
	}
	return g
}

// PlaceInLog returns a text such as "line 4" or "a.log:4", or "" if the event was not converted from a log.
func PlaceInLog(e *Event) string {
	line, hasLine := integer(e.extraField(FieldLogLine))
	if !hasLine {
		return ""
	}
	if file, hasFile := e.extraField(FieldLogFile).Name(); hasFile {
		return file + ":" + strconv.FormatInt(line, 10)
	}
	return "line " + strconv.FormatInt(line, 10)
}
