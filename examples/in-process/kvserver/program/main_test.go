//go:build linux && amd64

package main

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

var cluster = inprocess.Cluster[string]{
	Programs: []inprocess.Program{{
		Main: ".",
		Args: func(n *inprocess.Node) []string { return []string{"-host", n.Name, "n1", "n2", "n3"} },
	}},
	Do: func(ctx context.Context, node string, op inprocess.Op) (string, error) {
		method := map[string]string{"read": "GET", "write": "PUT"}[op.F]
		return ask(ctx, method, "http://"+node+":8000/"+op.Key, op.Value)
	},
	Ignore: []string{"panic: log not found"}, // a bug of hashicorp/raft: see ../late_snapshot_test.go
}

func ask(ctx context.Context, method, url, value string) (string, error) {
	request, _ := http.NewRequestWithContext(ctx, method, url, strings.NewReader(value))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	switch response.StatusCode {
	case http.StatusOK:
		return string(body), err
	case http.StatusMisdirectedRequest:
		return "", inprocess.ErrRefused
	}
	return "", errors.New(string(body))
}

func TestServer(t *testing.T) { cluster.Hunt(t, 3*time.Second) }

// Here n1 founds the cluster alone, and is then asked to add the others.
func TestJoinedCluster(t *testing.T) {
	joined := cluster
	joined.Programs = []inprocess.Program{{Main: ".", Args: func(n *inprocess.Node) []string {
		if n.Name == "n1" {
			return []string{"-host", "n1", "n1"}
		}
		return []string{"-host", n.Name}
	}}}
	joined.StartInOrder = true
	joined.Ready = func(ctx context.Context, node string) error {
		_, err := ask(ctx, "PUT", "http://n1:8000/members/"+node, "")
		return err
	}
	joined.Hunt(t, 3*time.Second)
}
