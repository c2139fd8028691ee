package messagelog

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestTextIsKeptAndBinaryDataIsNot(t *testing.T) {
	for data, want := range map[string]string{
		"GET / HTTP/1.1\r\nHost:\tn2\r\n\r\n": "GET / HTTP/1.1 Host: n2",
		strings.Repeat("€", 100):              strings.Repeat("€", 66) + "…",
		"\x08\x01vote":                        "",
		"vote\xff":                            "",
		"\n":                                  "",
	} {
		if got := TextOf([]byte(data)); got != want {
			t.Errorf("%q: expected %q, found %q", data, want, got)
		}
	}
}

func TestTheLastLineCountsAndDamageLosesNoOther(t *testing.T) {
	sent := Message{Number: 1, From: "a", To: "b", Protocol: "udp", Port: 9, Size: 4, Checksum: 0xfeedbeef, Sent: -time.Microsecond, Fate: Undelivered, Text: "vote"}
	dropped := sent
	dropped.Fate = Dropped
	dropped.HeldBy = Hold
	dropped.DroppedBy = Loss
	dropped.Ended = time.Hour
	second := sent
	second.Number = 2
	second.CopyOf = 1
	line := string(second.Append(nil, 0))
	around := func(middle string) string {
		return Header + string(sent.Append(nil, 0)) + middle + string(dropped.Append(nil, 0))
	}
	expect := func(text, says string, want ...Message) {
		t.Helper()
		got, err := Read(fstest.MapFS{File: {Data: []byte(text)}}, "")
		if !slices.Equal(got, want) || (err == nil) != (says == "") || (err != nil && !strings.Contains(err.Error(), File+says)) {
			t.Errorf("%q: expected %q, found %v and %+v", text, says, err, got)
		}
	}
	expect(around(line), "", dropped, second)
	expect("\uFEFF"+strings.ReplaceAll(around(line), "\n", "\r\n"), "", dropped, second)
	expect("", ":1: the file is empty")
	for cut := 1; cut < len(line); cut++ {
		expect(around("")+line[:cut], ":4: the file ends", dropped)
	}
	for i, column := range columns[:len(columns)-1] {
		fields := strings.Split(line, "\t")
		if fields[i] == "" {
			fields[i] = "?"
		} else {
			fields[i] = ""
		}
		expect(around(strings.Join(fields, "\t")), ":3: column "+column, dropped)
	}
}
