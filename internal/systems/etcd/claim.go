package etcd

import "context"

// Claim implements systems.ClusterAbilities.Claim. The epoch is Raft's term.
func (c *cluster) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	m := newMember(node, c.ClientAddr(node), c.access)
	defer m.close()
	if token, ok := c.tokens.Load(node); ok {
		m.token = token.(string)
	}
	s, err := m.status(ctx)
	c.tokens.Store(node, m.token)
	return int64(s.Term), s.Leader != 0 && s.Leader == s.Header.MemberID, err
}
