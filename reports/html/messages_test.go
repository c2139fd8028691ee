package html

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/reports/internal/browsertest"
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

func TestBrowserShowsTheMessagesOfADeposedLeader(t *testing.T) {
	var s sentMessages
	for at := 0; at < 15_000; at += 10 {
		m := messagelog.Message{From: "b2", To: "b3", Text: fmt.Sprint("append index ", at, " term 1")}
		if at >= 10_000 {
			m.HeldBy = messagelog.Partition
			m.Ended = 15_012 * time.Millisecond
		}
		s.add(at, m)
	}
	s.add(13_500, messagelog.Message{From: "b3", To: "b1", Text: "vote term 2"})
	s.add(13_900, messagelog.Message{From: "b3", To: "b1", Text: "vote term 3"})
	s.add(13_901, messagelog.Message{From: "b3", To: "b2", Size: 17, Fate: messagelog.Dropped, DroppedBy: messagelog.Partition})
	for _, text := range hostile {
		s.add(15_500, messagelog.Message{From: "b1", To: hostile[1], Text: "</title>" + text})
	}
	page := s.page(t, deposedBroker(t))
	b := open(t, page, browsertest.Desktop)
	for name, check := range map[string]string{
		"the list tells the story": `/append.*fault begins.*held by a partition, delivered at 15.012 s.*×500.*vote term 2.*vote term 3.*17 bytes.*dropped by a partition.*first stale read/s.test(all('ol')[0].innerText)`,
		"heartbeats are folded":    `all('li').filter(e => e.innerText.includes('append')).length === 2 && all('svg .held').length < 60`,
		"the vote has a caption":   `all('svg text').some(e => e.textContent === '4. b3→b1 vote term 3')`,
		"fates differ in shape":    `new Set(['delivered', 'held', 'dropped'].map(fate => all('svg .' + fate + ' path')[1].getAttribute('d'))).size === 3`,
		"the axis is the same":     `new Set([...document.querySelectorAll('#incident text, #messages text')].filter(e => e.textContent === '12 s').map(e => e.getAttribute('x'))).size === 1`,
		"labels stay text":         `!window.hacked && all('script, img').length === 0 && all('ol')[0].textContent.includes('<script>window.hacked=1')`,
	} {
		if !eval[bool](b, `(all => `+check+`)(selector => [...document.getElementById('messages').querySelectorAll(selector)])`) {
			t.Errorf("not true: %s", name)
		}
	}
	b.Run(chromedp.Focus(`#messages li.held summary`), chromedp.KeyEvent("\r"))
	b.Await(`document.querySelector('#messages svg .chosen .held') !== null && /10.010000 s.*left out.*14.990000 s/s.test(document.querySelector('#messages li.held').innerText)`)
	b.Run(chromedp.MouseClickXY(b.Middle(`#messages [data-series="4"] text`)))
	b.Await(`document.activeElement.textContent.includes('vote term 3') && document.activeElement.parentNode.open`)
	if over := open(t, page, browsertest.Phone).Overflow(); over > 0 {
		t.Errorf("the page is %v pixels wider than a phone", over)
	}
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
