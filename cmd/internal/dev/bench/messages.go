//go:build unix

package main

import (
	"bufio"
	"fmt"
)

const (
	producers = 10
	consumers = 4
	logCount  = 20
	pollSize  = 10
)

// writeLogHistory writes how clients send messages to logs and poll them, as in Jepsen's Kafka workload. Every message is
// sent on its own, which gives the longest history. A broken history loses one acknowledged message in 1,000.
func writeLogHistory(out *bufio.Writer, s sample) error {
	messages := s.Size * pollSize / (pollSize + 1) // the other operations are polls
	events := 0
	event := func(client int, kind, f, format string, a ...any) {
		fmt.Fprintf(out, `{"index":%d,"time":%d,"process":%d,"type":"%s","f":"%s","value":[["%[5]s"`, events, 1000*events, client, kind, f)
		fmt.Fprintf(out, format+"]]}\n", a...)
		events++
	}
	var (
		offsets [logCount]int
		unread  [logCount][]byte // each message with a comma before it
		behind  [consumers]int
	)
	poll := func(consumer int) {
		var polled []byte
		for log := consumer; log < logCount; log += consumers {
			if len(unread[log]) > 0 {
				polled = fmt.Appendf(polled, `,"%d":[%s]`, log, unread[log][1:])
				unread[log] = unread[log][:0]
			}
		}
		event(producers+consumer, "invoke", "poll", "")
		event(producers+consumer, "ok", "poll", ",{%s}", polled[min(1, len(polled)):])
		behind[consumer] = 0
	}
	r := s.newRandom()
	var open [producers]struct{ log, value int }
	for sent, acknowledged := 0, 0; acknowledged < messages; {
		client := r.IntN(producers)
		switch m := &open[client]; {
		case m.value > 0:
			event(client, "ok", "send", ",%d,[%d,%d]", m.log, offsets[m.log], m.value)
			if acknowledged++; !s.Broken || acknowledged%1000 != 500 {
				unread[m.log] = fmt.Appendf(unread[m.log], ",[%d,%d]", offsets[m.log], m.value)
			}
			offsets[m.log]++
			m.value = 0
			if behind[m.log%consumers]++; behind[m.log%consumers] == pollSize {
				poll(m.log % consumers)
			}
		case sent < messages:
			sent++
			m.log, m.value = r.IntN(logCount), sent
			event(client, "invoke", "send", ",%d,%d", m.log, m.value)
		}
	}
	for consumer := range consumers {
		poll(consumer)
	}
	_, err := fmt.Fprintf(out, "{\"end\":true,\"events\":%d}\n", events)
	return err
}
