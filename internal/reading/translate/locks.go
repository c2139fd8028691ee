package translate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// translateLocks adds the events of an election, in which each lock is a key.
func translateLocks(o *output, _ []plan.Request) error {
	log := &o.Plan.Locks
	if err := o.addEvent(*log.Changes[0].Request, membersOf(log)); err != nil {
		return err
	}
	var fields []histories.Field
	for i := range log.Changes {
		c := &log.Changes[i]
		fields = appendLockFields(fields[:0], o.Plan, c)
		e := histories.Event{Time: c.At, Process: histories.Cluster, F: electionEventOf(c), Node: log.Instances[c.Instance], Extra: slices.Clone(fields)}
		if name := log.Names[c.Lock]; name != "" {
			e.Key = histories.String(name)
		}
		if err := o.addEvent(*c.Request, e); err != nil {
			return err
		}
	}
	unnamed := "the lock"
	if log.IsElection {
		unnamed = "the lead"
	}
	for _, example := range [][2]string{{"leads", "holds"}, {"resigns", "no longer holds"}} {
		if i := slices.IndexFunc(log.Changes, func(c plan.LockChange) bool { return electionEventOf(&c) == example[0] }); i >= 0 {
			c := log.Changes[i]
			o.addExample(*c.Request, "%s %s %s", log.Instances[c.Instance], example[1], cmp.Or(log.Names[c.Lock], unnamed))
		}
	}
	return nil
}

func membersOf(log *plan.LockLog) histories.Event {
	names := slices.Sorted(slices.Values(log.Instances))
	return histories.Event{
		Time: log.Changes[0].At, Process: histories.Cluster, F: vocab.MembersEvent, Value: histories.List(xslices.ConvertAll(names, histories.String)...),
		Extra: []histories.Field{
			{Name: "role", Value: histories.String(histories.InstanceRole)},
			{Name: histories.FieldLocks, Value: histories.Bool(!log.IsElection)},
			{Name: histories.FieldMayDie, Value: histories.Bool(true)},
		},
	}
}

func electionEventOf(c *plan.LockChange) string {
	switch {
	case c.Takes():
		return "leads"
	case c.Extends():
		return "claims"
	case c.Does == vocab.Works:
		return "works"
	case c.Does == vocab.Down:
		return lexicon.FoundDown
	}
	return "resigns"
}

// appendLockFields appends the additional fields of a change's event.
func appendLockFields(fields []histories.Field, p *plan.Plan, c *plan.LockChange) []histories.Field {
	log := &p.Locks
	add := func(name string, n int64) {
		fields = append(fields, histories.Field{Name: name, Value: histories.Int(n)})
	}
	if len(p.Table.Files) > 1 {
		fields = append(fields, histories.Field{Name: histories.FieldLogFile, Value: histories.String(p.Table.Files[p.Table.FileOf(c.Last())])})
	}
	add(histories.FieldLogLine, int64(p.Table.Line(c.Last())))
	// "leader, leader, follower" comes from a poller, which sees the change late.
	isSeenLate := c.Does == vocab.Follows && (c.WasRepeated || log.IsPolled)
	if isSeenLate || c.Does == vocab.Rejoins {
		add(vocab.EarliestField, c.Since)
	}
	if n, ok := log.Tokens.Of(c.Request); ok && (c.Extends() || c.Does == vocab.Works) {
		add(histories.FieldToken, n)
	}
	if !c.Extends() {
		return fields
	}
	if n, ok := log.Terms.Of(c.Request); ok {
		add(vocab.EpochField, n)
	}
	if length, ok := log.Lease.Length(c); ok {
		name := histories.FieldLease
		if log.Lease.IsEnd {
			name = histories.FieldExpiresIn
		}
		add(name, max(length, 1))
	}
	if c.Since < c.At {
		add(histories.FieldWaited, c.At-c.Since)
	}
	return fields
}
