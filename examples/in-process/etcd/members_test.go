package etcd

import (
	"context"
	"slices"
)

func peerURL(node string) string { return "http://" + node + ":2380" }

// memberID returns 0 for a node that is no member.
func memberID(ctx context.Context, m member, node string) (uint64, error) {
	list, err := m.client.MemberList(ctx)
	if err != nil {
		return 0, err
	}
	for _, listed := range list.Members {
		if slices.Contains(listed.PeerURLs, peerURL(node)) {
			return listed.ID, nil
		}
	}
	return 0, nil
}

func addMember(ctx context.Context, m member, node string) error {
	id, err := memberID(ctx, m, node)
	if err == nil && id == 0 {
		_, err = m.client.MemberAdd(ctx, []string{peerURL(node)})
	}
	return err
}

func removeMember(ctx context.Context, m member, node string) error {
	id, err := memberID(ctx, m, node)
	if err == nil && id != 0 {
		_, err = m.client.MemberRemove(ctx, id)
	}
	return err
}
