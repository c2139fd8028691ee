package formatstest

import (
	"fmt"
	"math/rand/v2"
	"strconv"
)

// noise is a field that says nothing about what an operation did.
type noise struct {
	name string
	kind noiseKind
}

type noiseKind uint8

const (
	duration noiseKind = iota
	serverName
	smallNumber
	uniqueLabel
	propertyOfClient
	rareFlag
	constant
	serialNumber
	fraction
	nestedObject
	list
	oneOfTwoWords
	noiseKinds
)

var usualNoise = []noise{
	{"latency_ms", duration}, {"server", serverName}, {"attempt", smallNumber}, {"request_id", uniqueLabel},
	{"dc", propertyOfClient}, {"retried", rareFlag}, {"note", constant}, {"row", serialNumber},
}

// noiseOf returns what an operation has in a further field, as JSON.
func (s *style) noiseOf(r *rand.Rand, kind noiseKind, op *operation) string {
	switch kind {
	case duration:
		return strconv.FormatInt(op.done-op.call, 10)
	case serverName:
		return fmt.Sprintf(`"n%d"`, r.IntN(3))
	case smallNumber:
		return strconv.Itoa(1 + r.IntN(2))
	case uniqueLabel:
		return fmt.Sprintf(`"r-%d"`, op.call)
	case propertyOfClient:
		return fmt.Sprintf(`"dc%d"`, 1+op.client%2)
	case rareFlag:
		return s.flagOf(r.IntN(4) == 0)
	case serialNumber:
		return strconv.Itoa(op.serial)
	case fraction:
		return strconv.FormatFloat(r.Float64(), 'f', 3, 64)
	case nestedObject:
		return fmt.Sprintf(`{"build":%d,"tag":"b%d"}`, 700+op.serial, op.serial)
	case list:
		return fmt.Sprintf("[%d,%d]", r.IntN(3), op.serial)
	case oneOfTwoWords:
		return strconv.Quote(pick(r, "fast", "slow"))
	}
	return `"nightly run"`
}
