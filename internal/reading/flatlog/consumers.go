package flatlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// The model of logs uses consumer groups only to find duplicates, and needs to be told of rebalances. This file arranges
// messages so that it also finds what a group has missed, and takes no rebalance for a skip.

// dropSendsBeforeReset leaves out the messages that consumers skipped because they began at the latest offset.
func (g *flatLog) dropSendsBeforeReset(messages []message) []message {
	if g.OffsetReset != mapping.ResetToLatest {
		return messages
	}
	isSkipped := map[position]bool{}
	for _, m := range findSendsBeforeFirstPoll(messages) {
		isSkipped[m.position()] = true
	}
	return g.leaveOut(messages, "messages that were produced before the consumers began", func(m message) bool { return isSkipped[m.position()] })
}

// A subscription is one consumer group's reading of one log.
type subscription struct{ group, log string }

// findGroupsWithGaps returns the subscriptions that lack a message of their topic which only other groups got, and for
// each the offset from which it should have got all. A group may begin late, unless it was already polling.
func (g *flatLog) findGroupsWithGaps(messages []message) map[subscription]int64 {
	received := map[subscription]map[int64]bool{}
	groupsOf := map[string][]string{} // by topic
	first := map[subscription]int64{}
	firstPoll := map[string]int{} // by group
	for i, m := range slices.Backward(messages) {
		offset, ok := m.offset.Get()
		if !ok || m.isSend {
			continue
		}
		s := subscription{m.group, m.log}
		if received[s] == nil {
			received[s] = map[int64]bool{}
			first[s] = offset
		}
		groupsOf[m.topic] = xslices.AppendNew(groupsOf[m.topic], m.group)
		received[s][offset] = true
		first[s] = min(first[s], offset)
		firstPoll[m.group] = i
	}
	withGaps := map[subscription]int64{}
	beginsLate := false
	for i, m := range messages {
		offset, ok := m.offset.Get()
		gotIt := func(group string) bool { return received[subscription{group, m.log}][offset] }
		if !ok || !m.isSend || !slices.ContainsFunc(groupsOf[m.topic], gotIt) {
			continue
		}
		for _, group := range groupsOf[m.topic] {
			s := subscription{group, m.log}
			_, isKnown := withGaps[s]
			switch {
			case gotIt(group) || isKnown:
			case received[s] == nil:
				withGaps[s] = offset
			case offset > first[s] || i > firstPoll[group] || g.OffsetReset == mapping.ResetToEarliest:
				withGaps[s] = min(offset, first[s])
			default:
				beginsLate = true
			}
		}
	}
	if beginsLate && g.OffsetReset == "" {
		g.addNote("a group lacks messages from before its first poll, and the answer assumes that it began after them; if not, set --offset-reset earliest")
	}
	return withGaps
}

// separateGroupsWithGaps gives each group with a gap its own copy of the log. The model would otherwise
// take it as enough that anybody got the message.
func (g *flatLog) separateGroupsWithGaps(messages []message) (separated []message) {
	if g.fieldOf("group") == "" {
		return messages
	}
	withGaps := g.findGroupsWithGaps(messages)
	if len(withGaps) == 0 {
		return messages
	}
	subscriptions := slices.SortedFunc(maps.Keys(withGaps), func(a, b subscription) int { return cmp.Compare(a.group, b.group) })
	for _, m := range messages {
		if _, hasGap := withGaps[subscription{m.group, m.log}]; m.isSend || !hasGap {
			separated = append(separated, m)
		}
		offset, hasOffset := m.offset.Get()
		for _, s := range subscriptions {
			isForGroup := (m.isSend && (!hasOffset || offset >= withGaps[s])) || (!m.isSend && m.group == s.group)
			if s.log == m.log && isForGroup {
				own := m
				own.route = g.withLog(m.route, fmt.Sprintf("%s for group %s", m.log, s.group))
				separated = append(separated, own)
			}
		}
	}
	return separated
}

// nameConsumersAfterFiles gives consumers without a name that of their file, if there are several such files.
func (g *flatLog) nameConsumersAfterFiles(messages []message) {
	files := map[string]bool{}
	for _, m := range messages {
		if !m.isSend && m.client == "" {
			files[m.File] = true
		}
	}
	for i, m := range messages {
		if !m.isSend && m.client == "" && len(files) > 1 {
			messages[i].route = g.withClient(m.route, m.File)
		}
	}
}

// noteSharedMessages says if several consumers that name no group got a message, which the model allows.
func (g *flatLog) noteSharedMessages(messages []message) {
	readers := make(map[position]string, len(g.values))
	repeated := 0
	for _, m := range messages {
		if m.isSend || !m.hasOffset() || m.group != "" {
			continue
		}
		place := m.position()
		if reader, seen := readers[place]; seen && reader != m.client {
			repeated++
		}
		readers[place] = m.client
	}
	if repeated > 0 {
		g.addNote("messages that went to several consumers, which the answer assumes to be allowed: %d; if they are in one consumer group, record it in the field group", repeated)
	}
}

// assignSessions sets the client of each message. A flat log does not record rebalances, so a consumer that gets a
// partition back would seem to skip what others consumed in between:
//
//	c1 consumes offset 0; c2 consumes offset 1; c1 consumes offset 2
//
// Such a consumer continues as a new client. A message that nobody consumed is still found as lost.
func (g *flatLog) assignSessions(messages []message) {
	type cursor struct {
		isKnown bool
		offset  int64
		file    string
	}
	cursors := map[view]*cursor{} // by client and log
	lastReader := map[subscription]string{}
	generations := map[string]int{}
	rebalances := 0
	type side struct {
		*route
		isSend bool
	}
	names := map[side]string{}
	for i := range messages {
		m := &messages[i]
		isUnnamed := m.client == ""
		name := names[side{m.route, m.isSend}]
		if name == "" {
			name = m.describeClient()
			names[side{m.route, m.isSend}] = name
		}
		previous := cursors[view{name, m.log}]
		if previous == nil {
			previous = new(cursor)
			cursors[view{name, m.log}] = previous
		}
		offset, hasOffset := m.offset.Get()
		goesBack := offset <= previous.offset
		goesBackInNextFile := goesBack && previous.file != m.File
		switch {
		case !hasOffset || !previous.isKnown:
		case m.isSend && isUnnamed && goesBack: // there may be several producers
			generations[name]++
		case m.isSend:
		case goesBackInNextFile && g.given.Fields["process"] != "" && len(g.Inconclusive) == 0:
			g.addDoubt("%s goes back in line %d of %s, but a client is followed only within one file; join its files into one", name, m.Line.Line, m.File)
		case offset > previous.offset+1 && lastReader[subscription{m.group, m.log}] != name:
			generations[name]++
			rebalances++
		}
		isUnnamedConsumer := isUnnamed && !m.isSend
		if isUnnamedConsumer && !previous.isKnown && len(generations) == 0 {
			g.describe("consumers have no names, so they count as one; if there are several, set --field process=NAME")
		}
		if hasOffset {
			*previous = cursor{isKnown: true, offset: offset, file: m.File}
		}
		if !m.isSend {
			lastReader[subscription{m.group, m.log}] = name
		}
		client := strings.TrimSpace(name)
		if generations[name] > 0 {
			client += fmt.Sprintf(" (%d)", generations[name]+1)
		}
		m.route = g.withClient(m.route, client)
	}
	if rebalances > 0 {
		g.addNote("%s in which a consumer went on after another one had read its partition; these count as rebalances, not as skips", english.Count(rebalances, "case"))
	}
}

// describeClient returns a name such as "consumer billing/c1".
func (m message) describeClient() string {
	if m.isSend {
		return "producer " + m.client
	}
	return "consumer " + strings.Trim(m.group+"/"+m.client, "/")
}
