//go:build unix

package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
)

// divergingStore is some registers with versions on three nodes. One node goes back again and again, so the verdict
// tells as many stories as it ever does.
type divergingStore struct{ keys int }

func (s divergingStore) write(out *bufio.Writer, operations int) error {
	const every, versionsBack = 5000, 20
	random := rand.New(rand.NewPCG(3, 3))
	versions := make([]int, s.keys)
	for i := range operations {
		key := random.IntN(s.keys)
		node := random.IntN(3)
		function := "read"
		version := versions[key]
		switch {
		case i%every == 0 && version > versionsBack:
			node = 2
			version -= versionsBack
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
