package translate

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// translateLogs adds the sends and polls of the model log. Messages are in the order of time.
func (l *messageLog) translateLogs(messages []message) error {
	messages = l.withoutEarlierRuns(messages)
	l.tellRunsApart(messages)
	l.values = table.Dictionary[histories.Value]{Values: l.values.Values} // no more are added, and the index is large
	l.findPartitions(messages)
	messages, repeated := l.withOneSendEach(messages)
	if len(repeated) > 0 { // the model could not tell them apart
		first := repeated[0].first
		return l.errorAt(*repeated[0].second.Request, "expected each message to be sent once, but line %d of %s has sent %.60s too; name a field that identifies a message, as in %s",
			l.Table.Line(first.Last()), l.fileOf(*first.Request), l.valueOf(first).EDN(), mapping.FieldFlag(vocab.Value.String(), l.Fields[vocab.Version].String()))
	}
	if err := l.declareTopics(messages); err != nil {
		return err
	}
	messages = l.withoutSendsBeforeReset(messages)
	l.noteSharedMessages(messages)
	l.backdateToDeliveries(messages)
	l.backdateToLaterOffsets(messages)
	messages = l.separateGroupsWithGaps(messages)

	sessions := messageSessions{messageLog: l, clients: map[*party]*sessionClient{}, cursors: map[cursorID]*logCursor{}, lastReader: map[subscription]string{}}
	for _, m := range messages {
		op := l.logOperation(m)
		op.client = sessions.clientOf(m)
		if err := l.addOperation(*m.Request, op); err != nil {
			return err
		}
	}
	if sessions.rebalances > 0 {
		l.Note("%s in which a consumer went on after another one had read its partition; these count as rebalances, not as skips", english.Count(sessions.rebalances, "case"))
	}
	return nil
}

var pollArgument = histories.List(histories.List(histories.String(vocab.Poll)))

// logOperation returns the send or the poll of a message, which has one step.
func (l *messageLog) logOperation(m message) operation {
	log := histories.String(l.logOf(m).name)
	offset := histories.Nil
	if m.hasOffset() {
		offset = histories.Int(m.offset)
	}
	placed := histories.List(offset, l.valueOf(m))
	op := operation{at: m.at, f: m.Name, outcome: vocab.EventTypes[m.Outcome], group: m.party.group}
	function := histories.String(m.Name)
	if m.isSend() {
		op.argument = histories.List(histories.List(function, log, l.valueOf(m)))
		op.result = histories.List(histories.List(function, log, placed))
	} else {
		op.argument = pollArgument
		op.result = histories.List(histories.List(function, histories.Map(histories.Pair{Key: log, Value: histories.List(placed)})))
	}
	return op
}

// messageSessions follows the clients through the logs. A log of messages does not record rebalances, so a consumer that
// gets a partition back would seem to skip what others consumed in between:
//
//	c1 consumes offset 0; c2 consumes offset 1; c1 consumes offset 2
//
// Such a consumer continues as a new client. A message that nobody consumed is still found as lost.
type messageSessions struct {
	*messageLog
	clients    map[*party]*sessionClient
	cursors    map[cursorID]*logCursor
	lastReader map[subscription]string
	rebalances int
	hasDoubt   bool
}

// A sessionClient has the name of a party, and the name under which it now appears in the history.
type sessionClient struct {
	name, current string
	restarts      int
}

type cursorID struct {
	client string
	log    int32
}

// A logCursor is the last line of a consumer in a log.
type logCursor struct {
	offset int64
	file   int
}

// clientOf returns the client of the next message.
func (s *messageSessions) clientOf(m message) string {
	c := s.clients[m.party]
	if c == nil {
		c = &sessionClient{name: m.party.client()}
		if m.party.name == "" && len(s.Table.Files) > 2 { // several files may have consumers without names
			c.name += " of " + s.Table.Files[m.party.file]
		}
		c.current = c.name
		s.clients[m.party] = c
	}
	if m.isSend() || !m.hasOffset() {
		return c.current
	}
	previous := s.cursors[cursorID{c.name, m.log}]
	switch {
	case previous == nil:
		previous = new(logCursor)
		s.cursors[cursorID{c.name, m.log}] = previous
	case m.offset > previous.offset+1 && s.lastReader[m.subscription()] != c.name:
		s.rebalances++
		c.restarts++
		c.current = fmt.Sprintf("%s (%d)", c.name, c.restarts+1)
	case m.offset <= previous.offset && previous.file != m.party.file:
		s.doubtSplitConsumer(m)
	}
	*previous = logCursor{offset: m.offset, file: m.party.file}
	s.lastReader[m.subscription()] = c.name
	return c.current
}

// doubtSplitConsumer is for a consumer that goes back in another file. If the user has named the field of the client,
// equal names mean one consumer.
func (s *messageSessions) doubtSplitConsumer(m message) {
	if s.hasDoubt || s.Mapping.Fields[vocab.Process.String()] == "" {
		return
	}
	s.hasDoubt = true
	s.Doubt("%s goes back in line %d of %s, but a client is followed only within one file; join its files into one",
		m.party.client(), s.Table.Line(m.Last()), s.Table.Files[m.party.file])
}
