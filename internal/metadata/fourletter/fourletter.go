// Package fourletter parses what ZooKeeper and ClickHouse Keeper answer to the commands srvr, stat and
// mntr, which they call four letter words. It serves both live servers and saved output.
package fourletter

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Unknown marks a number that an answer does not contain.
const Unknown = -1

// ErrNoNumber marks an answer with a number that cannot be parsed.
var ErrNoNumber = errors.New("expected a number")

// Status is what a server says about itself.
type Status struct {
	// Version is such as "3.8.0", and Mode such as "follower".
	Version, Mode string
	// Zxid is the id of the last transaction that the server applied. The answer to mntr has none.
	Zxid int64
	// Znodes is the number of znodes, and Outstanding the number of requests in progress.
	Znodes, Outstanding int64
	// DigestMismatches is how often, since the server started, the digest of its data was not the one that
	// the leader sent with a transaction. Only the answer to mntr has it.
	DigestMismatches int64
}

// NewStatus returns a status in which everything is unknown.
func NewStatus() Status {
	return Status{Zxid: Unknown, Znodes: Unknown, Outstanding: Unknown, DigestMismatches: Unknown}
}

// Field names a field of a Status.
type Field int

// The fields. None stands for a line about anything else.
const (
	None Field = iota
	Version
	Mode
	Zxid
	Znodes
	Outstanding
	DigestMismatches
)

// keys are the words with which lines begin: first in the answers to srvr and stat, then in the answer to mntr.
var keys = []struct {
	text  string
	field Field
}{
	{"Zookeeper version:", Version}, {"ClickHouse Keeper version:", Version}, {"Mode:", Mode}, {"Zxid:", Zxid},
	{"Node count:", Znodes}, {"Outstanding:", Outstanding},
	{"zk_version", Version}, {"zk_server_state", Mode}, {"zk_znode_count", Znodes},
	{"zk_outstanding_requests", Outstanding}, {"zk_digest_mismatches_count", DigestMismatches},
}

// Split returns the field that a line is about, and its value.
func Split(line string) (Field, string) {
	if line == "" || strings.IndexByte("CMNOTZz", line[0]) < 0 { // most lines of a log begin like no key
		return None, ""
	}
	for _, key := range keys {
		if value, ok := strings.CutPrefix(line, key.text); ok && (value == "" || value[0] == ' ' || value[0] == '\t') {
			return key.field, strings.TrimSpace(value)
		}
	}
	if strings.HasPrefix(line, "This ") && strings.Contains(line, " is not currently serving requests") {
		return Mode, NotServing
	}
	return None, ""
}

// Set sets a field to a value from Split.
func (s *Status) Set(field Field, value string) (err error) {
	switch field {
	case Version:
		version, _, _ := strings.Cut(value, ",")
		s.Version, _, _ = strings.Cut(version, "-")
	case Mode:
		s.Mode = value
	case Zxid:
		s.Zxid, err = parseNumber("Zxid", value) // old versions of Keeper write it in decimal
	case Znodes:
		s.Znodes, err = parseCount("the number of znodes", value)
	case Outstanding:
		s.Outstanding, err = parseCount("the number of requests", value)
	case DigestMismatches:
		s.DigestMismatches, err = parseCount("the number of mismatches", value)
	}
	return err
}

func parseNumber(name, value string) (int64, error) {
	n, err := strconv.ParseUint(value, 0, 64)
	if err != nil {
		return Unknown, fmt.Errorf("%s is %q: %w", name, value, ErrNoNumber)
	}
	return int64(n), nil
}

// parseCount is like parseNumber. ZooKeeper's provider for Prometheus writes counts as floats, such as
// 6.0 or 1.6308337E7.
func parseCount(name, value string) (int64, error) {
	x, err := strconv.ParseFloat(value, 64)
	if err != nil || x < 0 || x != math.Trunc(x) || x > 1<<53 {
		return Unknown, fmt.Errorf("%s is %q: %w", name, value, ErrNoNumber)
	}
	return int64(x), nil
}

// Parse parses a whole answer.
func Parse(answer string) (Status, error) {
	s := NewStatus()
	for line := range strings.Lines(answer) {
		if err := s.Set(Split(line)); err != nil {
			return s, err
		}
	}
	return s, nil
}

// Contrast says which servers have which value, the smallest group first: "40 on zk3, but 41 on zk1 and zk2".
// It returns "" if all values are equal.
func Contrast(valueOf map[string]string) string {
	groups := map[string][]string{}
	for _, server := range slices.Sorted(maps.Keys(valueOf)) {
		groups[valueOf[server]] = append(groups[valueOf[server]], server)
	}
	if len(groups) < 2 {
		return ""
	}
	values := slices.Sorted(maps.Keys(groups))
	slices.SortStableFunc(values, func(a, b string) int { return len(groups[a]) - len(groups[b]) })
	for i, value := range values {
		values[i] = value + " on " + strings.Join(groups[value], " and ")
	}
	return values[0] + ", but " + strings.Join(values[1:], ", and ")
}
