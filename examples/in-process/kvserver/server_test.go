//go:build linux && amd64

package kvserver

import (
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

var cluster = inprocess.Cluster[string]{
	Start: func(_ context.Context, n *inprocess.Node) (string, error) {
		go func() { log.Fatal(Serve(n.Name, founders(n), n.Dir)) }()
		return "http://" + n.Name + ":8000/", nil
	},
	Do: func(ctx context.Context, url string, op inprocess.Op) (string, error) {
		method := map[string]string{"read": "GET", "write": "PUT"}[op.F]
		return ask(ctx, method, url+op.Key+"?read="+op.Path, op.Value)
	},
	AddMember:    addMember,
	RemoveMember: removeMember,
	Ignore:       []string{lateSnapshotPanic},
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

func TestReadsThroughTheLog(t *testing.T) { cluster.Hunt(t, 3*time.Second) }

func TestReadsAtTheLeaderCanBeStale(t *testing.T) {
	t.Setenv("STALEMATE_REPORTS", t.TempDir())
	hasty := cluster
	hasty.Reads = map[string]stalemate.Level{"if-leader": "linearizable"}
	hasty.Faults = "pause-leader"
	found := hasty.Search(t, time.Minute).Findings
	if len(found) == 0 || !found[0].Exact {
		t.Fatalf("expected a finding that repeats exactly, found %+v", found)
	}
	t.Log(found[0].Text)
}
