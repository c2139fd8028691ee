package coordination

import "github.com/stalemate-io/stalemate/internal/verdicts"

// The files election*.go check a leader election in a service such as ZooKeeper. Sessions compete to create one
// ephemeral node, which the service deletes when the session ends. The winner leads for as long as its session lives,
// and begins a new epoch. Three checks follow from that:
//
//	checkElection   the node stays while its winner's session lives
//	followHolders   some session can have held the node whenever a read listed it (election_holders.go)
//	checkEpochs     no change is accepted in an epoch that is over (election_epochs.go)

// checkElection checks that no acknowledged winner loses the election's node while its session lives. name is the name of
// that node. folder has the answers about its parent, sorted by zxid, which is their place in the order of all changes.
//
//	elect in session s       zxid 1
//	elect in session t       zxid 2
//	create k/a in session s  zxid 3
//
// The last change shows that s was still alive when t won, so there were two leaders. Without that change, s may have
// expired before zxid 2. checkElection then records that s has ended, which the later checks rely on.
func (c *historyCheck) checkElection(name string, folder answersByZxid) {
	var leader *op // the last acknowledged election, until its node is gone
	for _, o := range folder.ops {
		if leader != nil && o.showsNodeGone(name) {
			switch s := c.sessionByID(leader.session); {
			case !s.aliveAt(o.zxid):
				s.endedBy(name, leader, o)
				leader = nil
			case o.f == Elect:
				c.reportAnomaly(verdicts.KindTwoLeaders, "a leader was elected while the session of the one before was alive", leader, s.alive, o)
			default: // the read is wrong, so the leader stays
				c.reportAnomaly(verdicts.KindLost, name+" is missing while the leader's session is alive", leader, s.alive, o)
			}
		}
		if o.f == Elect {
			leader = o
		}
	}
}

// showsNodeGone reports whether an answer shows that no earlier winner has the election's node: it is a new
// election, or a read without the node.
func (o *op) showsNodeGone(name string) bool {
	return o.f == Elect || (o.f == Read && !o.listsChild(name))
}
