//go:build linux && amd64

package kvserver

import (
	"context"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

func founders(n *inprocess.Node) []string {
	if n.Joined {
		return nil
	}
	return []string{"n1", "n2", "n3"}
}

func addMember(ctx context.Context, url, node string) error {
	_, err := ask(ctx, "PUT", url+"members/"+node, "")
	return err
}

func removeMember(ctx context.Context, url, node string) error {
	_, err := ask(ctx, "DELETE", url+"members/"+node, "")
	return err
}
