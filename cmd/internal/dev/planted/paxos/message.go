package paxos

import (
	"strconv"
	"strings"
)

// A kind is the first word of a message.
type kind string

const (
	prepare  kind = "prepare"  // asks for a promise
	promise  kind = "promise"  // has the votes for slots that the candidate has not applied
	accept   kind = "accept"   // has proposals, as votes
	accepted kind = "accepted" // has their slots
	reject   kind = "reject"   // tells of a higher ballot
	beat     kind = "beat"     // asks for a lease, and has the leader's time
	grant    kind = "grant"    // returns that time
	forward  kind = "forward"  // has a command that a follower got from a client
	fetch    kind = "fetch"    // asks for what the sender has not applied
	learn    kind = "learn"    // has chosen commands, as votes without a ballot
	snapshot kind = "snapshot" // has each key with its value
)

// A message is also a record on disk. Its text is like "accept ballot=21 applied=6; 7 21 n1-k3f9 write x 5".
type message struct {
	kind    kind
	ballot  int // ten times the round, plus the number of the node that owns it
	applied int // the last slot that the sender has applied
	items   []string
}

func (m message) text() []byte {
	b := append(make([]byte, 0, 40+32*len(m.items)), m.kind...)
	b = strconv.AppendInt(append(b, " ballot="...), int64(m.ballot), 10)
	b = strconv.AppendInt(append(b, " applied="...), int64(m.applied), 10)
	for _, item := range m.items {
		b = append(append(b, "; "...), item...)
	}
	return b
}

func parseMessage(text string) message {
	parts := strings.Split(text, "; ")
	word, rest, _ := strings.Cut(parts[0], " ballot=")
	ballot, applied, _ := strings.Cut(rest, " applied=")
	return message{kind(word), number(ballot), number(applied), parts[1:]}
}

// A command is "ID write KEY VALUE", "ID cas KEY VALUE EXPECTED" or noOp. The workload's keys and values have no spaces.
type command string

const noOp command = "no-op"

// A vote is a command that was accepted for a slot of the log, in a ballot.
type vote struct {
	slot, ballot int
	command      command
}

func (v vote) text() string {
	return strconv.Itoa(v.slot) + " " + strconv.Itoa(v.ballot) + " " + string(v.command)
}

func parseVote(text string) vote {
	slot, rest, _ := strings.Cut(text, " ")
	ballot, rest, _ := strings.Cut(rest, " ")
	return vote{number(slot), number(ballot), command(rest)}
}

func number(text string) int {
	n, err := strconv.Atoi(text)
	must(err)
	return n
}
