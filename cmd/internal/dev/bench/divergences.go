//go:build unix

package main

import (
	"bufio"
	"fmt"
)

// divergingStore is some registers with versions on three nodes. In a broken history one node goes back again and
// again, so the verdict tells as many stories as it ever does.
type divergingStore struct{ keys int }

func (s divergingStore) write(out *bufio.Writer, of sample) error {
	const versionsBack = 20
	every := max(of.Size/200, 50)
	random := of.newRandom()
	versions := make([]int, s.keys)
	for i := range of.Size {
		key := random.IntN(s.keys)
		node := random.IntN(3)
		function := "read"
		version := versions[key]
		switch {
		case of.Broken && i%every == 0 && version > 1:
			node = 2
			version = max(1, version-versionsBack)
		case version == 0 || random.IntN(2) == 0:
			function = "write"
			version++
			versions[key] = version
		}
		for delay, kind := range []string{"invoke", "ok"} {
			fmt.Fprintf(out, `{"time":%d,"process":%d,"type":"%s","f":"%s","key":"k%d","value":%d,"node":"n%d","version":%d}`+"\n",
				int64(i)*10e6+int64(delay), i%7, kind, function, key, version, node, version)
		}
	}
	return nil
}
