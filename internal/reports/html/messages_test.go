package html

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// sentMessages is the file of a run's messages.
type sentMessages struct {
	text  []byte
	count int
}

// add adds one that is sent at a millisecond. Unless m has a fate, it is delivered.
func (s *sentMessages) add(at int, m messagelog.Message) {
	s.count++
	m.Number = s.count
	m.Protocol = "tcp"
	m.Sent = time.Duration(at) * time.Millisecond
	m.Ended = max(m.Ended, m.Sent+2*time.Millisecond)
	if m.Fate == "" {
		m.Fate = messagelog.Delivered
	}
	s.text = m.Append(s.text, 0)
}

func (s *sentMessages) page(t *testing.T, in Input) string {
	in.Files = fstest.MapFS{messagelog.File: {Data: s.text}}
	return render(t, in, MaxDrawn)
}

func TestWithoutAnIncidentAPageHasTheLastMessagesAndSaysWhatItLacks(t *testing.T) {
	r := record(t)
	r.op(1, 2, wrote(0, "k", "a", 1))
	r.op(3, 4, read(1, "n1", "k", "a", 1))
	in := testInput(t, "crashed", r.history())
	without := render(t, in, MaxDrawn)
	if strings.Contains(without, `id="messages"`) {
		t.Error("a run without messages has their section")
	}
	s := sentMessages{text: []byte("damaged\n")}
	for at := range 10_000 {
		unique := strings.Map(func(digit rune) rune { return digit - '0' + 'a' }, fmt.Sprint(at))
		s.add(at, messagelog.Message{From: "n1", To: "n2", Text: strings.Repeat(unique, 40)})
	}
	s.add(10_000, messagelog.Message{From: "n2", To: "n1", Text: "the fatal one"})
	page := s.page(t, in)
	for _, want := range []string{"The last messages of the run", "the fatal one", "Left out: 2901 series", "with 3001 of the run&#39;s 10001 messages", messagelog.File + ":1: expected 14 fields"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if grown := len(page) - len(without); grown > 200<<10 {
		t.Errorf("the messages take %d bytes", grown)
	}
}

func TestAPageShowsWhatTheWrongNodeLastReceived(t *testing.T) {
	var s sentMessages
	s.add(1000, messagelog.Message{From: "b1", To: "b2", Text: "old answer", HeldBy: messagelog.Partition, Ended: 9 * time.Second})
	for at := 2000; at < 2020; at++ {
		s.add(at, messagelog.Message{From: "b1", To: "b2", Text: "heartbeat"})
	}
	s.add(9500, messagelog.Message{From: "b1", To: "b3", Text: "unrelated"})
	s.add(9600, messagelog.Message{From: "b1", To: "b2", Text: "unrelated", Fate: messagelog.Dropped, DroppedBy: messagelog.Loss})
	s.add(9700, messagelog.Message{From: "b1", To: "b2", Text: "unrelated", Ended: time.Minute})
	_, section, _ := strings.Cut(s.page(t, deposedBroker(t)), "What b2 last received before its first stale read")
	section, _, _ = strings.Cut(section, "</section>")
	if strings.Index(section, "old answer") <= strings.LastIndex(section, "heartbeat") || strings.Contains(section, "unrelated") {
		t.Errorf("found %s", section)
	}
}
