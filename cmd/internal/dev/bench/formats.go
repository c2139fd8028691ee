//go:build unix

package main

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
)

// fileFormat is a format in which one history of registers is saved. In line, $ and a letter stand
// for a part of an event; see formatEvent.append.
type fileFormat struct {
	name, head, line, tail string
	whole                  bool // a line is an operation
	merged                 bool // each client has its own file
}

const ourLine = `{"index":$i,"time":$t,"process":$p,"type":"$y","f":"$f","key":$k,"value":$v}`

// spellings begins with our JSONL, with which the others are compared.
var spellings = []fileFormat{
	{name: "JSONL", line: ourLine},
	{name: "JSON array", head: "[", line: "$," + ourLine, tail: "]"},
	{name: "EDN", line: `{:index $i, :time $t, :process $p, :type :$y, :f :$f, :value [$k $e]}`},
	{name: "text", line: "$p\t:$y\t:$f\t[$k $e]"},
	{name: "JSONL with ISO times", line: `{"time":"$T","process":$p,"type":"$y","f":"$f","key":$k,"value":$v}`},
	{name: "CSV of events", head: "time,process,type,f,key,value\n", line: "$t,$p,$y,$f,$k,$v"},
	{name: "CSV of operations", head: "client,op,key,value,call,return\n", line: "$p,$f,$k,$v,$c,$t", whole: true},
	{name: "porcupine's operations", head: "[", tail: "]", whole: true,
		line: `$,{"ClientId":$p,"Input":{"Op":"$f","Key":$k,"Value":$w},"Call":$c,"Output":{"Value":$r},"Return":$t}`},
	{name: "calls and returns with ids", line: `{"id":$c,"client_id":$p,"kind":"$Y","op":"$f","key":$k,"value":$v,"time_ns":$t,"status":"ok"}`},
	{name: "JSONL, ten files merged", line: ourLine, merged: true},
}

// formatEvent is an event, and the operation that it belongs to. The value 0 is none.
type formatEvent struct {
	index, time, call, client, key, value int64
	write, done                           bool
}

func (h *formatEvent) append(text []byte, part byte, first bool) []byte {
	value := func(has bool, none string) []byte {
		if !has || h.value == 0 {
			return append(text, none...)
		}
		return strconv.AppendInt(text, h.value, 10)
	}
	either := func(b bool, yes, no string) []byte {
		if b {
			return append(text, yes...)
		}
		return append(text, no...)
	}
	switch part {
	case ',':
		return either(first, "", ",")
	case 'y':
		return either(h.done, "ok", "invoke")
	case 'Y':
		return either(h.done, "return", "call")
	case 'f':
		return either(h.write, "write", "read")
	case 'T':
		return time.Unix(1767225600, h.time).UTC().AppendFormat(text, time.RFC3339Nano)
	case 'v':
		return value(true, "null")
	case 'e':
		return value(true, "nil")
	case 'w':
		return value(h.write, "null")
	case 'r':
		return value(!h.write, "null")
	}
	return strconv.AppendInt(text, [...]int64{h.index, h.time, h.call, h.client, h.key}[strings.IndexByte("itcpk", part)], 10)
}

const spellingClients = 10

// newGenerator returns a generator of a linearizable history of 100 registers, or of one client's part.
func (s fileFormat) newGenerator(client int) generator {
	return func(out *bufio.Writer, operations int) error {
		random := rand.New(rand.NewPCG(1, 1))
		parts := strings.Split(s.line, "$")
		var clients [spellingClients]formatEvent
		var values [100]int64
		out.WriteString(s.head)
		for index, now, begun, first := int64(0), int64(0), int64(0), true; index < 2*int64(operations); {
			c := random.IntN(len(clients))
			h := &clients[c]
			switch now += 5000 + random.Int64N(25_000); {
			case h.call != 0 && !h.done:
				h.done = true
				if h.write {
					values[h.key] = h.value
				}
				h.value = values[h.key]
			case begun == int64(operations):
				continue
			default:
				begun++
				*h = (formatEvent{call: now, client: int64(c), key: random.Int64N(100), write: random.IntN(2) == 0})
				if h.write {
					h.value = begun
				}
			}
			h.index = index
			h.time = now
			index++
			if (s.whole && !h.done) || (s.merged && c != client) {
				continue
			}
			text := append(out.AvailableBuffer(), parts[0]...)
			for _, part := range parts[1:] {
				text = append(h.append(text, part[0], first), part[1:]...)
			}
			out.Write(append(text, '\n')) // Flush tells of errors
			first = false
		}
		_, err := out.WriteString(s.tail)
		return err
	}
}

// saveHistory writes a history into a folder, and returns its check and its size.
func (s fileFormat) saveHistory(binary, dir string, operations int) (check checkCommand, size int64, err error) {
	var args []string
	for client := 0; client == 0 || (s.merged && client < spellingClients); client++ {
		name := filepath.Join(dir, fmt.Sprint("history", client))
		if err := cmp.Or(os.MkdirAll(dir, 0o777), s.newGenerator(client).toFile(name, operations)); err != nil {
			return check, 0, err
		}
		info, err := os.Stat(name)
		if err != nil {
			return check, 0, err
		}
		args = append(args, name)
		size += info.Size()
	}
	if s.merged {
		args = append(args, "--merge")
	}
	return checkCommand{binary: binary, args: args}, size, nil
}

// checkFormats measures one history in several formats. Each takes turns with our JSONL.
func (b *bench) checkFormats(binary, dir string, formats []fileFormat) error {
	if len(formats) == 0 {
		return nil
	}
	t := table{format: "%-40s %10v %8v %8v %10v %8v %9v\n", head: []any{"format, stalemate check, median", "operations", "file MB", "CPU", "memory MB", "x CPU", "x memory"}}
	ourDir := filepath.Join(dir, "ours")
	otherDir := filepath.Join(dir, "other")
	for _, operations := range b.sizes {
		ours, ourSize, err := spellings[0].saveHistory(binary, ourDir, operations)
		if err != nil {
			return err
		}
		rounds := 5
		if operations > 2e6 {
			rounds = 1
		}
		var all []cost
		for _, s := range formats {
			other, size, err := s.saveHistory(binary, otherDir, operations)
			if err != nil {
				return err
			}
			base, c, err := inTurns(rounds, ours, other)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			t.printRow(s.name, operations, size>>20, c.cpu.Round(10*time.Millisecond), c.bytes>>20, formatRatio(c.cpu, base.cpu), formatRatio(c.bytes, base.bytes))
			all = append(all, base)
			if os.RemoveAll(otherDir) != nil {
				return fmt.Errorf("cannot remove %s", otherDir)
			}
		}
		c := medianCost(all)
		t.printRow(spellings[0].name, operations, ourSize>>20, c.cpu.Round(10*time.Millisecond), c.bytes>>20, "", "")
	}
	return os.RemoveAll(ourDir)
}

// medianCost returns the cost with the middle CPU time.
func medianCost(costs []cost) cost {
	return median.By(costs, func(a, b cost) int { return cmp.Compare(a.cpu, b.cpu) })
}

// inTurns measures two commands in turns, and returns the median cost of each.
func inTurns(rounds int, first, second checkCommand) (ofFirst, ofSecond cost, err error) {
	var costs [2][]cost
	for range rounds {
		for n, check := range []checkCommand{first, second} {
			c, err := check.measure()
			if err != nil {
				return cost{}, cost{}, err
			}
			costs[n] = append(costs[n], c)
		}
	}
	return medianCost(costs[0]), medianCost(costs[1]), nil
}

func formatRatio[N ~int64](n, base N) string { return fmt.Sprintf("%.2f", float64(n)/float64(base)) }
