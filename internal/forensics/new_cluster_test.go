package forensics

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnEmptiedZooKeeperBeginsANewCluster(t *testing.T) {
	const (
		split    = "judged as two clusters"
		doubt    = "only its clock shows"
		zombie   = "divergent zombie:1"
		conflict = "divergent conflict:1"
	)
	for _, wording := range []string{
		"[Controller id=%d] Incremented epoch to %d",
		"[Controller id=%d] Epoch incremented to %d",
		"[Controller id=%d] %[1]d successfully elected as the controller. Epoch incremented to %[2]d and epoch zk version is now 1",
	} {
		wins := func(when string, node, epoch int) *log {
			return timeline(fmt.Sprint("controller-", when), when+"|"+fmt.Sprintf(wording, node, epoch))
		}
		// obeys has the lines of broker 9, each as "TIME CONTROLLER EPOCH".
		obeys := func(commands ...string) *log {
			var lines []string
			for _, command := range commands {
				words := strings.Fields(command)
				lines = append(lines, words[0]+"|"+strings.Replace(obey(9, 0), "controller 1 epoch 0", "controller "+words[1]+" epoch "+words[2], 1))
			}
			return timeline("state-change", lines...)
		}
		first, second := wins("0s", 1, 1), wins("1h", 2, 2)
		play(t, []scene{
			{"the first controller wins again", []*log{first, second, wins("2h", 1, 1), obeys("1m 1 1", "61m 2 2", "121m 1 1")}, OneOrder, split},
			{"the last one wins", []*log{first, second, wins("2h", 2, 1), obeys("1m 1 1", "61m 2 2", "121m 2 1")}, OneOrder, split},
			{"a node without earlier lines wins", []*log{first, second, wins("2h", 3, 1), obeys("1m 1 1", "61m 2 2", "121m 3 1")}, OneOrder, split},
			{"the old elections are not in the logs", []*log{wins("2h", 3, 1), obeys("1m 1 6", "61m 2 7", "121m 3 1")}, OneOrder, split},
			{"the old cluster had only one epoch", []*log{first, wins("2h", 3, 1), obeys("1m 1 1", "2m 1 1", "121m 3 1")}, OneOrder, split},
			{"the new cluster elects again", []*log{first, second, wins("2h", 3, 1), wins("3h", 2, 2), obeys("61m 2 2", "121m 3 1", "181m 2 2")}, OneOrder, split},
			{"it is emptied twice", []*log{first, wins("2h", 3, 1), wins("4h", 4, 1), obeys("1m 1 1", "2m 1 1", "121m 3 1", "241m 4 1")}, OneOrder, split},

			{"a zombie of epoch 1", []*log{first, second, obeys("1m 1 1", "61m 2 2", "121m 1 1")}, zombie, "!" + split},
			{"a zombie in the old cluster", []*log{first, second, wins("2h", 3, 1), obeys("61m 2 2", "62m 1 1", "121m 3 1")}, zombie, split},
			{"a zombie in the new cluster", []*log{first, wins("2h", 3, 1), wins("3h", 2, 2), obeys("1m 1 1", "181m 2 2", "182m 3 1")}, zombie, split},
			{"two controllers at once", []*log{first, wins("5s", 3, 1)}, conflict, "!" + split},
			{"the first controller goes on", []*log{first, wins("2h", 3, 1), obeys("1m 1 1", "121m 1 1")}, conflict, "!" + split},

			{"a wrong clock moves the only first election", []*log{wins("2h", 1, 1), obeys("1m 1 1", "61m 2 2", "121m 1 1")}, Undecided, doubt},
			{"a wrong clock would hide a later zombie", []*log{wins("2h", 3, 1), obeys("1m 1 7", "61m 1 7", "121m 2 6")}, Undecided, doubt},
		})
	}
}
