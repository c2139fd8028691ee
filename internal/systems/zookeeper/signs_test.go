package zookeeper

import (
	"regexp"
	"strings"
	"testing"
)

func TestOnlyWhatWeCauseIsAProbe(t *testing.T) {
	probes := regexp.MustCompile(strings.Join(NewSystem().Phrases().Probes, "|"))
	for line, want := range map[string]bool{
		"[NIOWorkerThread-2] INFO NIOServerCnxn - Processing srvr command from /127.0.0.1:40112": true,
		"[NIOWorkerThread-2] WARN NIOServerCnxn - Close of session 0x0":                          true,
		"java.io.IOException: ZooKeeperServer not running":                                       true,
		"[NIOWorkerThread-2] WARN NIOServerCnxn - Close of session 0x01000a":                     false,
		"java.net.SocketTimeoutException: Read timed out":                                        false,
	} {
		if probes.MatchString(line) != want {
			t.Errorf("%s: expected %t", line, want)
		}
	}
}
