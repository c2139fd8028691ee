package protocol

import "strconv"

// ID names a node or a client within one cluster: b1 a broker, c1 a controller, x1 a
// client.
type ID string

// ControllerBase keeps the numbers of controllers apart from those of brokers.
const ControllerBase int32 = 3000

// Broker names broker n, Controller the n-th controller.
func Broker(n int32) ID     { return named(0, n) }
func Controller(n int32) ID { return named(1, n) }

// Number is the number under which a node stands in requests: N for bN, 3000+N for cN,
// and 0 for a name that is neither.
func (id ID) Number() int32 {
	if len(id) < 2 || id[0] != 'b' && id[0] != 'c' {
		return 0
	}
	n, err := strconv.ParseInt(string(id[1:]), 10, 32)
	if err != nil || n <= 0 {
		return 0
	}
	if id[0] == 'c' {
		n += int64(ControllerBase)
	}
	return int32(n)
}

// Node is the inverse of Number; empty for no node.
func Node(n int32) ID {
	switch {
	case n > ControllerBase:
		return Controller(n - ControllerBase)
	case n > 0:
		return Broker(n)
	}
	return ""
}

// IDs lists the first n names that a function gives: Broker or Controller.
func IDs(name func(int32) ID, n int) []ID {
	all := make([]ID, n)
	for i := range all {
		all[i] = name(int32(i) + 1)
	}
	return all
}

// Names returns IDs as the names of a cluster's nodes.
func Names(ids []ID) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = string(id)
	}
	return names
}

const letters = "bc"

// smallIDs holds the names that every run uses, made once.
var smallIDs = func() (ids [len(letters)][16]ID) {
	for l := range ids {
		for n := range ids[l] {
			ids[l][n] = ID(letters[l:l+1] + strconv.Itoa(n))
		}
	}
	return ids
}()

func named(letter int, n int32) ID {
	if n >= 0 && int(n) < len(smallIDs[0]) {
		return smallIDs[letter][n]
	}
	return ID(letters[letter:letter+1] + strconv.Itoa(int(n)))
}
