package cli

import (
	"fmt"
	"strconv"
	"strings"
)

// ParseShard parses i/n.
func ParseShard(text string) (shard, of int, err error) {
	i, n, ok := strings.Cut(text, "/")
	shard, err1 := strconv.Atoi(i)
	of, err2 := strconv.Atoi(n)
	if !ok || err1 != nil || err2 != nil || of < 1 || shard < 0 || shard >= of {
		return 0, 0, fmt.Errorf("--shard %s: expected i/n with i from 0 to n-1, such as 0/4", text)
	}
	return shard, of, nil
}
