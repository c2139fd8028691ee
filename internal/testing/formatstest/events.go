package formatstest

import (
	"fmt"
	"math/rand/v2"
	"strconv"
)

// This file simulates the systems whose logs have one time on each line.

// addEvent adds a record, and returns it.
func (sim *simulation) addEvent(at int64, actor, f string, all ...field) *record {
	sim.records = append(sim.records, record{done: at, actor: strconv.Quote(actor), f: f, results: all})
	return &sim.records[len(sim.records)-1]
}

// simulateMessages lets two producers race, so that they may log their messages in another order than the broker's. A
// broken broker delivers a message twice, or skips one that has an offset.
func simulateMessages(r *rand.Rand, isHealthy, hasOffsets bool) simulation {
	const messages = 10
	sim := simulation{actor: "process", damageable: []string{"topic", "message", "offset"}}
	faulty := 2 + r.IntN(messages-4)
	skips := hasOffsets && r.IntN(2) == 0
	hasTopic := hasOffsets || r.IntN(2) == 0
	for n := range messages {
		var message fields
		if hasTopic {
			message.add("topic", `"orders"`)
		}
		if hasOffsets {
			message.add("offset", strconv.Itoa(n))
		}
		message.add("message", fmt.Sprintf(`"m%d"`, 100+7*n))
		isFaulty := n == faulty && !isHealthy
		start := 1000 * int64(1+n/2)
		second := int64(n % 2)
		sim.addEvent(start+10*r.Int64N(9)+second, fmt.Sprint("p", 1+second), "send", message...).showsBug = isFaulty && skips
		if isFaulty && skips {
			continue
		}
		sim.addEvent(start+300+200*second, "c1", "poll", message...)
		if isFaulty {
			sim.addEvent(start+400+200*second, "c1", "poll", message...).showsBug = true
		}
	}
	return sim
}

// A turn is the time for which one instance holds a lock.
type turn struct {
	number   int
	start    int64
	holder   string
	isFaulty bool
}

const turnLength = 5000

// takeTurns lets three instances hold a lock one after another. hold adds the records of a turn.
func takeTurns(r *rand.Rand, isHealthy bool, hold func(*simulation, turn)) simulation {
	const turns = 7
	sim := simulation{actor: "instance", damageable: []string{"lock", "token"}}
	faulty := 2 + r.IntN(turns-4)
	for n := range turns {
		start := turnLength*int64(n+1) + r.Int64N(200)
		hold(&sim, turn{number: n, start: start, holder: fmt.Sprint("app-", n%3), isFaulty: n == faulty && !isHealthy})
	}
	if r.IntN(2) == 0 {
		for i := range sim.records {
			sim.records[i].arguments = fields{{"lock", `"billing"`}}
		}
	}
	return sim
}

// simulateLocks returns a log in which a faulty holder gets the lock before the previous one has released it.
func simulateLocks(r *rand.Rand, isHealthy bool) simulation {
	return takeTurns(r, isHealthy, func(sim *simulation, t turn) {
		granted := t.start
		if t.isFaulty {
			granted -= 3000
		}
		sim.addEvent(granted, t.holder, "acquired").showsBug = t.isFaulty
		sim.addEvent(t.start+4000, t.holder, "released")
	})
}

// simulateTokens returns a log in which a faulty holder gets a token below the previous one.
func simulateTokens(r *rand.Rand, isHealthy bool) simulation {
	format := pick(r, "%d", "%d", `"0x%x"`)
	first := pick[int64](r, 10, 3<<32) // the second is a zxid
	releasesToken := r.IntN(2) == 0
	return takeTurns(r, isHealthy, func(sim *simulation, t turn) {
		number := first + 2*int64(t.number)
		if t.isFaulty {
			number -= 3
		}
		token := fields{{"token", fmt.Sprintf(format, number)}}
		sim.addEvent(t.start, t.holder, "acquired", token...).showsBug = t.isFaulty
		if !releasesToken {
			token = nil
		}
		sim.addEvent(t.start+4000, t.holder, "released", token...)
	})
}

// simulateLeases returns a log in which holders renew their leases once, and let them run out. A faulty holder gets the
// lock within the renewed lease.
func simulateLeases(r *rand.Rand, isHealthy bool) simulation {
	lease := field{"lease", `"3s"`}
	return takeTurns(r, isHealthy, func(sim *simulation, t turn) {
		granted := t.start
		if t.isFaulty {
			granted -= 1800
		}
		sim.addEvent(granted, t.holder, "acquired", lease).showsBug = t.isFaulty
		sim.addEvent(t.start+1000, t.holder, "renewed", lease)
	})
}

// simulatePolls asks three brokers who leads a partition. A faulty broker names another leader for the same epoch.
func simulatePolls(r *rand.Rand, isHealthy bool) simulation {
	const rounds = 9
	sim := simulation{actor: "broker", damageable: []string{"topic"}}
	faultyRound := 1 + r.IntN(rounds-2)
	faultyBroker := r.IntN(3)
	for round := range rounds {
		for broker := range 3 {
			epoch := 4 + round/3
			leader := epoch % 3
			isFaulty := round == faultyRound && broker == faultyBroker && !isHealthy
			if isFaulty {
				leader = (leader + 1) % 3
			}
			answer := fields{{"topic", `"orders"`}, {"leader", fmt.Sprintf(`"b%d"`, leader)}, {"epoch", strconv.Itoa(epoch)}}
			sim.addEvent(int64(1000*(round+1)+10*broker), fmt.Sprint("b", broker), "", answer...).showsBug = isFaulty
		}
	}
	return sim
}
