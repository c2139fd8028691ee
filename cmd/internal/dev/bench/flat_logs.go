//go:build unix

package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"time"
)

// This file has the generators of logs that other programs write. Their size is the number of lines.

const brokers = 3

var logStart = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func logTime(milliseconds int) time.Time {
	return logStart.Add(time.Duration(milliseconds) * time.Millisecond)
}

func isoTime(milliseconds int) string {
	return logTime(milliseconds).Format("2006-01-02T15:04:05.000Z")
}

func randomID(random *rand.Rand) string {
	return fmt.Sprintf("%016x%016x", random.Uint64(), random.Uint64())
}

// roleLog is a script's CSV in which each answer has the role of its server. The leader changes every 200 requests. In a
// broken log, each old leader goes on to serve stale reads for a while.
type roleLog struct {
	// servers is the number of servers that take turns. If it is 0, each leader has a new name, as pods do.
	servers int
}

func (l roleLog) write(out *bufio.Writer, s sample) error {
	const clients, termLength, overlap = 8, 200, 40
	random := s.newRandom()
	var values, oldValues [20]int
	out.WriteString("client,op,key,value,start_ms,end_ms,server,role,status\n")
	for i := range s.Size {
		if i%termLength == 0 {
			oldValues = values
		}
		key := random.IntN(len(values))
		server := i / termLength
		function := "get"
		value := values[key]
		oldLeaderAnswers := s.Broken && i%termLength < overlap && oldValues[key] != 0
		switch {
		case value == 0 || random.IntN(5) < 2:
			function = "set"
			value = i + 1
			values[key] = value
		case oldLeaderAnswers && random.IntN(2) == 0:
			server--
			value = oldValues[key]
		}
		if l.servers > 0 {
			server %= l.servers
		}
		at := 100 + 10*i
		fmt.Fprintf(out, "%d,%s,k%d,%d,%d,%d,db%d,primary,ok\n", i%clients, function, key, value, at-1-random.IntN(14), at+1+random.IntN(14), server)
	}
	return nil
}

// writeMessageLog writes produced and consumed messages with their offsets. A broken log loses one in 1,000.
func writeMessageLog(out *bufio.Writer, s sample) error {
	random := s.newRandom()
	var offsets [8]int
	for i := range s.Size / 2 {
		partition := random.IntN(len(offsets))
		message := fmt.Sprintf(`"topic":"orders","partition":%d,"offset":%d,"value":"%s"`, partition, offsets[partition], randomID(random))
		offsets[partition]++
		fmt.Fprintf(out, `{"time":"%s","event":"produce","client":"p%d",%s,"acked":true}`+"\n", isoTime(2*i), i%3, message)
		if !s.Broken || i%1000 != 250 {
			fmt.Fprintf(out, `{"time":"%s","event":"consume","client":"c%d",%s}`+"\n", isoTime(2*i+1), partition%4, message)
		}
	}
	return nil
}

// jobLog is the log of a job queue, with only times and ids. In a broken log, one job is processed twice.
type jobLog struct{ backlog int }

func (l jobLog) write(out *bufio.Writer, s sample) error {
	random := s.newRandom()
	ids := make([]string, s.Size/2)
	writeLine := func(at int, event, id string) {
		fmt.Fprintf(out, `{"ts_ms":%d,"event":"%s","job_id":"%s"}`+"\n", at, event, id)
	}
	for i := range len(ids) + l.backlog {
		if i < len(ids) {
			ids[i] = randomID(random)
			writeLine(3*i, "enqueued", ids[i])
		}
		if i >= l.backlog {
			writeLine(3*i+1, "processed", ids[i-l.backlog])
		}
		if s.isDefectAt(i-l.backlog, len(ids)) {
			writeLine(3*i+2, "processed", ids[i-l.backlog])
		}
	}
	return nil
}

// writeLockLog writes how five instances take turns with a lock. In a broken log, a sixth once holds it at the same time.
func writeLockLog(out *bufio.Writer, s sample) error {
	const instances = 5
	random := s.newRandom()
	writeLine := func(at, instance int, event string) {
		fmt.Fprintf(out, `{"ts":"%s","instance":"app-%d","event":"%s","lock":"/locks/billing"}`+"\n", isoTime(at), instance, event)
	}
	holder := 0
	for i := range s.Size / 2 {
		holder = (holder + 1 + random.IntN(instances-1)) % instances
		writeLine(1000*i, holder, "acquired")
		if s.isDefectAt(i, s.Size/2) {
			writeLine(1000*i+100, instances, "acquired")
			writeLine(1000*i+700, instances, "released")
		}
		writeLine(1000*i+800, holder, "released")
	}
	return nil
}

// writePollLog writes what the brokers say every second about the leaders of 20 partitions. In a broken log, one of
// them once names another leader for the same epoch.
func writePollLog(out *bufio.Writer, s sample) error {
	random := s.newRandom()
	var epochs [20]int
	out.WriteString("time,broker,topic,partition,leader,leader_epoch\n")
	polls := s.Size / len(epochs)
	for poll := range polls {
		broker := poll % brokers
		at := isoTime(poll * 1000 / brokers)
		for partition := range epochs {
			if broker == 0 && random.IntN(50) == 0 {
				epochs[partition]++
			}
			leader := epochs[partition] + partition
			if partition == 0 && s.isDefectAt(poll, polls) {
				leader++
			}
			fmt.Fprintf(out, "%s,%d,orders,%d,%d,%d\n", at, broker+1, partition, leader%brokers+1, epochs[partition])
		}
	}
	return nil
}

// writeStateChangeLogs writes one line of each broker's state-change.log for each election in 100 partitions. In a
// broken log, all brokers once become the leader in the same epoch.
func writeStateChangeLogs(out *bufio.Writer, s sample) error {
	const line = "[%s] INFO [Broker id=%d] %s orders-%d starts at leader epoch %d from offset %d with high watermark %[6]d%s. " +
		"Previous leader epoch was %d. (state.change.logger)\n"
	random := s.newRandom()
	var epochs [100]int
	for election := range s.Size / brokers {
		partition := random.IntN(len(epochs))
		epochs[partition]++
		epoch := epochs[partition]
		at := logTime(50 * election).Format("2006-01-02 15:04:05,000")
		for broker := range brokers {
			leads := broker == (partition+epoch)%brokers || s.isDefectAt(election, s.Size/brokers)
			replicas := choose(leads, " ISR [1,2,3] addingReplicas [] removingReplicas []", "")
			fmt.Fprintf(out, line, at, broker+1, choose(leads, "Leader", "Follower"), partition, epoch, 100*epoch, replicas, epoch-1)
		}
	}
	return nil
}
