//go:build linux && amd64

package kvserver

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

var program = inprocess.Cluster[string]{
	Programs: []inprocess.Program{{
		Main: "./cmd/kvserver",
		Args: func(n *inprocess.Node) []string { return []string{"-host", n.Name, "n1", "n2", "n3"} },
	}},
	Do: func(ctx context.Context, node string, op inprocess.Op) (string, error) {
		method := map[string]string{"read": "GET", "write": "PUT"}[op.F]
		return ask(ctx, method, "http://"+node+":8000/"+op.Key+"?read="+op.Path, op.Value)
	},
	Ignore: []string{lateSnapshotPanic},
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

func TestProgram(t *testing.T) { program.Hunt(t, 3*time.Second) }
