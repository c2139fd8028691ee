// Package messagelog writes and reads the file with the messages that the nodes of a run sent each other.
//
// The file is text. Its first line names the columns, and each other line is a message, with tabs between its
// fields. During a run, a message gets a further line whenever something happens to it, and the last one counts.
// So the file is complete however the run ends. At an orderly end it is written again, with one line for each.
package messagelog

import (
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// Message is a packet, or what one call has written to a connection.
type Message struct {
	// Number counts from 1. CopyOf is the Number of the packet which the network has duplicated, or
	// 0.
	Number, CopyOf int
	From, To       string
	// Protocol is tcp or udp. Port is the one that was dialled, also for a reply on a connection. It is 0 if
	// the address had none.
	Protocol string
	Port     uint16
	Checksum uint32
	Size     int
	// Ended is when it was delivered or dropped.
	Sent, Ended time.Duration
	Fate        Fate
	// HeldBy is what first kept it back, if anything did.
	HeldBy, DroppedBy Cause
	// Text is its label, or else the beginning of its data. It is empty for binary data without a label.
	Text string
}

// Fate is what became of a message.
type Fate string

const (
	// Delivered means that the receiver has begun to read it.
	Delivered Fate = "delivered"
	Dropped   Fate = "dropped"
	// Undelivered means that it was still held, under way or unread when the run ended.
	Undelivered Fate = "undelivered"
)

// Cause is what holds or drops a message.
type Cause string

const (
	Partition     Cause = "partition"
	Hold          Cause = "hold"
	SenderPause   Cause = "sender-pause"
	ReceiverPause Cause = "receiver-pause"
	PowerLoss     Cause = "power-loss"
	Loss          Cause = "loss"
	FullQueue     Cause = "full-queue"
	Reset         Cause = "reset"
	SenderCrash   Cause = "sender-crash"
	ReceiverCrash Cause = "receiver-crash"
	ClosedSocket  Cause = "closed-socket"
)

var causeTexts = map[Cause]string{
	Partition: "a partition", Hold: "a hold", SenderPause: "the sender's pause", ReceiverPause: "the receiver's pause",
	PowerLoss: "a power loss", Loss: "packet loss", FullQueue: "a full queue", Reset: "a reset",
	SenderCrash: "the sender's crash", ReceiverCrash: "the receiver's crash", ClosedSocket: "a closed socket",
}

// Content returns the text, or else the size.
func (m *Message) Content() string {
	if m.Text != "" {
		return m.Text
	}
	return english.Count(m.Size, "byte")
}

// Service returns the protocol with the port, such as tcp/7000.
func (m *Message) Service() string {
	if m.Port == 0 {
		return m.Protocol
	}
	return fmt.Sprint(m.Protocol, "/", m.Port)
}

// Journey says what happened after it was sent, such as "held by a partition, delivered at 6.204 s".
func (m *Message) Journey() (text string) {
	if m.CopyOf != 0 {
		text = "a duplicate, "
	}
	if m.HeldBy != "" {
		text += "held by " + causeTexts[m.HeldBy] + ", "
	}
	ended := m.Ended.Round(time.Millisecond)
	switch {
	case m.Fate == Delivered:
		return fmt.Sprintf("%sdelivered at %s", text, timetext.Timestamp(ended))
	case m.Fate == Undelivered:
		return text + "never delivered"
	case m.Ended == m.Sent:
		return text + "dropped by " + causeTexts[m.DroppedBy]
	}
	return fmt.Sprintf("%sdropped by %s at %s", text, causeTexts[m.DroppedBy], timetext.Timestamp(ended))
}

// maxTextBytes is how many bytes of a text are kept.
const maxTextBytes = 200

// TextOf returns the Text of a message without a label.
func TextOf(data []byte) string {
	head := string(data[:min(len(data), maxTextBytes+utf8.UTFMax)])
	for i, r := range head {
		isControl := unicode.IsControl(r) && !breaksField(r)
		if i < maxTextBytes && (isControl || r == utf8.RuneError) {
			return ""
		}
	}
	return OneLine(head)
}

func breaksField(r rune) bool { return r == '\t' || r == '\n' || r == '\r' }

// OneLine returns a label as the Text of a message.
func OneLine(label string) string {
	label = strings.TrimSpace(shorten.ToBytes(label, maxTextBytes+len(shorten.Ellipsis)))
	if strings.ContainsAny(label, "\t\n\r") {
		label = strings.Join(strings.FieldsFunc(label, breaksField), " ")
	}
	return strings.ToValidUTF8(label, string(utf8.RuneError))
}
