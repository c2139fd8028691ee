// Package members changes the members of an etcd cluster, as Cluster.AddMember and Cluster.RemoveMember have to.
package members

import (
	"context"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func peerURL(node string) string { return "http://" + node + ":2380" }

// memberID returns 0 for a node that is no member.
func memberID(ctx context.Context, c *clientv3.Client, node string) (uint64, error) {
	list, err := c.MemberList(ctx)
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

// Add also succeeds if the node is a member already.
func Add(ctx context.Context, c *clientv3.Client, node string) error {
	id, err := memberID(ctx, c, node)
	if err == nil && id == 0 {
		_, err = c.MemberAdd(ctx, []string{peerURL(node)})
	}
	return err
}

// Remove also succeeds if the node is no member.
func Remove(ctx context.Context, c *clientv3.Client, node string) error {
	id, err := memberID(ctx, c, node)
	if err == nil && id != 0 {
		_, err = c.MemberRemove(ctx, id)
	}
	return err
}
