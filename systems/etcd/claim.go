package etcd

import "context"

// Claim implements systems.Claiming. The epoch is Raft's term.
func (c *cluster) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	m := newMember(node, c.ClientAddr(node), c.access)
	defer m.close()
	s, err := m.status(ctx)
	return int64(s.Term), s.Leader != 0 && s.Leader == s.Header.MemberID, err
}
