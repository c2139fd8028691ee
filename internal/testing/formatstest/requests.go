package formatstest

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// A service is one key of a correct store.
type service struct {
	// change executes the change with the number n, which is unique and at least 1.
	change func(n int) record
	// observe executes a request whose last result shows the state. After two changes, that result is a new one.
	observe func() record
	// hasKeys is set if a store may have several of these.
	hasKeys bool
	// mayReturnNull is set if a result of null says that there is no value, so that it is no damage.
	mayReturnNull bool
}

// requestsTo returns a simulator that works in rounds. In each, two changes and an observation overlap, and take effect
// in any order. Another observation follows them. In a broken store, one observation repeats an earlier round.
func requestsTo(newService func(*rand.Rand) service) func(*rand.Rand, bool) simulation {
	return func(r *rand.Rand, isHealthy bool) simulation {
		const rounds = 4
		services := []service{newService(r)}
		if services[0].hasKeys && r.IntN(3) > 0 {
			services = append(services, newService(r))
		}
		sim := simulation{actor: "process", damageable: []string{"key"}}
		if !services[0].mayReturnNull {
			sim.damageable = append(sim.damageable, "output", "balances")
		}
		faultyRound := 2 + r.IntN(rounds-2)
		lastResults := make([]fields, len(services))
		for round := range rounds {
			key := round % len(services)
			records := simulateRound(r, services[key], round)
			last := &records[len(records)-1]
			if round == faultyRound && !isHealthy {
				last.results = lastResults[key]
				last.showsBug = true
			}
			lastResults[key] = last.results
			for _, rec := range records {
				if len(services) > 1 {
					rec.arguments = append(fields{{"key", strconv.Quote([]string{"x", "y"}[key])}}, rec.arguments...)
				}
				sim.records = append(sim.records, rec)
			}
		}
		if len(services) == 1 {
			sim.addFinalObservations(services[0])
		}
		if r.IntN(2) == 0 {
			sim.addOutcomes()
		}
		return sim
	}
}

// simulateRound returns the records of a round, with the observation that overlaps nothing as the last.
func simulateRound(r *rand.Rand, s service, round int) (records []record) {
	add := func(rec record, client int, from, to int64) {
		start := 1000 * int64(round+1)
		rec.actor = strconv.Itoa(client)
		rec.call = start + from + 10*r.Int64N(8) + int64(client)
		rec.done = start + to + 10*r.Int64N(8) + int64(client)
		records = append(records, rec)
	}
	changes := 2 * round
	for _, client := range r.Perm(3) {
		if client == 2 {
			add(s.observe(), client, 100, 200)
			continue
		}
		changes++
		add(s.change(changes), client, 0, 300)
	}
	add(s.observe(), r.IntN(3), 500, 600)
	return records
}

// addFinalObservations adds so many observations that a queue is seen to be empty.
func (sim *simulation) addFinalObservations(s service) {
	for range 2 {
		last := sim.records[len(sim.records)-1]
		rec := s.observe()
		rec.actor = last.actor
		rec.call = last.call + 500
		rec.done = last.done + 500
		sim.records = append(sim.records, rec)
	}
}

// addOutcomes gives each request a status, and adds an observation that has failed.
func (sim *simulation) addOutcomes() {
	failed := sim.records[len(sim.records)-1]
	failed.call += 200
	failed.done += 200
	failed.results = fields{{"outcome", `"fail"`}}
	failed.showsBug = false
	for i, rec := range sim.records {
		sim.records[i].results = append(fields{{"outcome", `"ok"`}}, rec.results...)
	}
	sim.records = append(sim.records, failed)
}

func request(f string, arguments ...field) record { return record{f: f, arguments: arguments} }

func observation(f, result string) record { return record{f: f, results: fields{{"output", result}}} }

func listOf(elements []string) string { return "[" + strings.Join(elements, ",") + "]" }

func newRegister(*rand.Rand) service {
	value := "null"
	return service{
		hasKeys: true, mayReturnNull: true,
		change: func(n int) record {
			value = strconv.Itoa(100 + n)
			return request("write", field{"value", value})
		},
		observe: func() record { return observation("read", value) },
	}
}

func newCASRegister(r *rand.Rand) service {
	register := newRegister(r)
	s := register
	s.change = func(n int) record {
		old := register.observe().results[0].json
		write := register.change(n)
		if n%2 == 1 {
			return write
		}
		return request("cas", field{"expected", old}, field{"new", write.arguments[0].json})
	}
	return s
}

func newKeyValue(*rand.Rand) service {
	const deletion = 3 // in the second round, which is never the faulty one
	value := "null"
	return service{
		hasKeys: true, mayReturnNull: true,
		change: func(n int) record {
			if n == deletion {
				value = "null"
				return request("delete")
			}
			value = fmt.Sprintf(`"v%d"`, n)
			return request("write", field{"value", value})
		},
		observe: func() record { return observation("read", value) },
	}
}

func newCounter(r *rand.Rand) service {
	sum := 0
	return service{
		hasKeys: true, mayReturnNull: true,
		change: func(int) record {
			amount := 1 + r.IntN(5)
			sum += amount
			return request("increment", field{"amount", strconv.Itoa(amount)})
		},
		observe: func() record { return observation("read", strconv.Itoa(sum)) },
	}
}

func newSet(*rand.Rand) service {
	var elements []string
	return service{
		hasKeys: true, mayReturnNull: true,
		change: func(n int) record {
			elements = append(elements, strconv.Itoa(n))
			return request("add", field{"value", strconv.Itoa(n)})
		},
		observe: func() record { return observation("read", listOf(elements)) },
	}
}

func newBank(*rand.Rand) service {
	balances := map[string]int{"a": 500, "b": 500, "c": 500}
	return service{
		change: func(n int) record {
			to := []string{"b", "c"}[n%2]
			balances["a"] -= n
			balances[to] += n
			return request("transfer", field{"from", `"a"`}, field{"to", strconv.Quote(to)}, field{"amount", strconv.Itoa(n)})
		},
		observe: func() record {
			all := fmt.Sprintf(`{"a":%d,"b":%d,"c":%d}`, balances["a"], balances["b"], balances["c"])
			return record{f: "read", results: fields{{"balances", all}}}
		},
	}
}

func newQueue(*rand.Rand) service {
	var elements []string
	return service{
		mayReturnNull: true,
		change: func(n int) record {
			element := fmt.Sprintf(`"e%d"`, n)
			elements = append(elements, element)
			return request("enqueue", field{"value", element})
		},
		observe: func() record {
			if len(elements) == 0 {
				return observation("dequeue", "null")
			}
			oldest := elements[0]
			elements = elements[1:]
			return observation("dequeue", oldest)
		},
	}
}

// newLists returns a store whose transactions append to two lists, or read both.
func newLists(*rand.Rand) service {
	var elements []string
	return service{
		change: func(n int) record {
			elements = append(elements, strconv.Itoa(n))
			return request("txn", field{"value", fmt.Sprintf(`[["append","x",%d],["append","y",%[1]d]]`, n)})
		},
		observe: func() record {
			const reads = `[["r","x",%s],["r","y",%[1]s]]`
			rec := observation("txn", fmt.Sprintf(reads, listOf(elements)))
			rec.arguments = fields{{"value", fmt.Sprintf(reads, "null")}}
			return rec
		},
	}
}
