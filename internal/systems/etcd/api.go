package etcd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// member is a connection to the HTTP gateway of one member.
type member struct {
	name, address string
	client        *http.Client
	access        *systems.Credentials
	token         string // of the login
}

// newMember returns a connection, which is made when it is needed. access may be nil.
func newMember(name, address string, access *systems.Credentials) *member {
	return &member{name: name, address: address, access: access, client: &http.Client{
		Transport: &http.Transport{MaxConnsPerHost: 1, DialContext: inflight.Dial, TLSClientConfig: access.For(address)},
	}}
}

func (m *member) close() { m.client.CloseIdleConnections() }

// The messages of etcd's API, as far as they are used. Keys and values are in base64,
// as encoding/json encodes []byte, and 64-bit numbers are strings.
type (
	header struct {
		MemberID  uint64 `json:"member_id,string"`
		ClusterID uint64 `json:"cluster_id,string"`
		Revision  int64  `json:"revision,string"`
	}
	keyValue struct {
		Key         []byte `json:"key"`
		Value       []byte `json:"value"`
		ModRevision int64  `json:"mod_revision,string"`
		deleted     bool   // by the change that a watch reports
	}
	rangeRequest struct {
		Key          []byte `json:"key"`
		End          []byte `json:"range_end,omitempty"`
		Serializable bool   `json:"serializable,omitempty"`
	}
	rangeResponse struct {
		Header header     `json:"header"`
		Pairs  []keyValue `json:"kvs"`
	}
	deleteResponse struct {
		Header  header `json:"header"`
		Deleted int64  `json:"deleted,string"`
	}
	compactRequest struct {
		Revision int64 `json:"revision,string"`
		Physical bool  `json:"physical"`
	}
	putRequest struct {
		Key   []byte `json:"key"`
		Value []byte `json:"value"`
	}
	compare struct {
		Key         []byte `json:"key"`
		Target      string `json:"target"`
		ModRevision int64  `json:"mod_revision,string"`
	}
	operation struct {
		Put *putRequest `json:"requestPut"`
	}
	txnRequest struct {
		Compare []compare   `json:"compare"`
		Success []operation `json:"success"`
	}
	txnResponse struct {
		Header    header `json:"header"`
		Succeeded bool   `json:"succeeded"`
	}
	watchRequest struct {
		Create watchCreate `json:"create_request"`
	}
	watchCreate struct {
		Key   []byte `json:"key"`
		End   []byte `json:"range_end"`
		Start int64  `json:"start_revision,string"`
	}
	watchResponse struct {
		Result struct {
			Canceled  bool   `json:"canceled"`
			Reason    string `json:"cancel_reason"`
			Created   bool   `json:"created"`
			Compacted int64  `json:"compact_revision,string"`
			Events    []struct {
				Type string   `json:"type"`
				Pair keyValue `json:"kv"`
			} `json:"events"`
		} `json:"result"`
	}
	authRequest struct {
		Name     string `json:"name"`
		Password string `json:"password"`
	}
	authResponse struct {
		Token string `json:"token"`
	}
	statusResponse struct {
		Header  header `json:"header"`
		Version string `json:"version"`
		Leader  uint64 `json:"leader,string"`
		Term    uint64 `json:"raftTerm,string"`
		Learner bool   `json:"isLearner"`
		Size    int64  `json:"dbSize,string"`
		Used    int64  `json:"dbSizeInUse,string"`
		Quota   int64  `json:"dbSizeQuota,string"`
	}
)

// refusedError wraps an error after which a write certainly did not happen.
type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// The gRPC codes with which a member refuses clients.
const (
	permissionDenied = 7
	unauthenticated  = 16
)

// refusals are the gRPC codes with which a member refuses a request: InvalidArgument,
// FailedPrecondition and OutOfRange, and those for clients. ResourceExhausted is not among them:
// a member applies the write that exceeds its quota, and then answers with that code.
var refusals = []int{3, 9, 11, permissionDenied, unauthenticated}

// errToken reports that a member does not accept the token of a login: it has expired, the member
// was restarted, or users or roles have changed since. oldTokens are the messages for that.
var (
	errToken  = errors.New("etcdserver: invalid auth token")
	oldTokens = []string{errToken.Error(), "etcdserver: revision of auth store is old", "auth: revision in header is old"}
)

// noUser is the message with which a member refuses clients that did not log in, and badLogin
// that for a wrong user or password.
const (
	noUser   = "etcdserver: user name is empty"
	badLogin = "etcdserver: authentication failed, invalid user ID or password"
)

// namedClient begins the answer of a member that has users to a client whose certificate has a
// common name, which the gateway cannot pass on.
const namedClient = "CommonName of client"

// call sends a request to a member once. net/http repeats a request only if nothing of
// it was sent.
func (m *member) call(ctx context.Context, what string, request, answer any) error {
	response, err := m.send(ctx, what, request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("the answer of %s is not JSON: %w", m.name, err)
	}
	return nil
}

// send logs in, if the cluster has users, and returns a successful response, whose body is still
// to be read. A member refuses an old token before it does anything else.
func (m *member) send(ctx context.Context, what string, request any) (*http.Response, error) {
	if m.access == nil || m.access.User == "" {
		return m.post(ctx, what, request)
	}
	for again := m.token != ""; ; again = false {
		if m.token == "" {
			response, err := m.post(ctx, "auth/authenticate", authRequest{m.access.User, m.access.Password})
			if err != nil {
				return nil, refusedError{err}
			}
			var login authResponse
			err = json.NewDecoder(response.Body).Decode(&login)
			if err = errors.Join(err, response.Body.Close()); err != nil {
				return nil, refusedError{err}
			}
			m.token = login.Token
		}
		response, err := m.post(ctx, what, request)
		if !errors.Is(err, errToken) {
			return response, err
		}
		if m.token = ""; !again {
			return nil, err
		}
	}
}

func (m *member) url(path string) string {
	if m.access != nil && m.access.TLS != nil {
		return "https://" + m.address + "/" + path
	}
	return "http://" + m.address + "/" + path
}

// get returns a page that needs no login.
func (m *member) get(ctx context.Context, path string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, m.url(path), nil)
	if err != nil {
		return nil, err
	}
	response, err := m.client.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return nil, errors.Join(err, fmt.Errorf("%s answered %s to /%s", m.name, response.Status, path))
	}
	return page, nil
}

func (m *member) post(ctx context.Context, what string, request any) (*http.Response, error) {
	text, err := json.Marshal(request)
	if err != nil {
		return nil, refusedError{err}
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, m.url("v3/"+what), bytes.NewReader(text))
	if err != nil {
		return nil, refusedError{err}
	}
	if m.token != "" {
		r.Header.Set("Authorization", m.token)
	}
	response, err := m.client.Do(r)
	if err != nil {
		var whole *url.Error
		if errors.As(err, &whole) {
			err = whole.Err
		}
		var dial *net.OpError
		if errors.As(err, &dial) && dial.Op == "dial" {
			return nil, refusedError{err}
		}
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = errors.New("no answer within the operation's timeout")
		}
		err = m.access.Explain(err)
		if denied := (*systems.DeniedError)(nil); errors.As(err, &denied) {
			err = refusedError{err}
		}
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response, nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	var refusal struct {
		Code    int    `json:"code"`
		Message string `json:"message"`
	}
	if bytes.HasPrefix(body, []byte(namedClient)) {
		return nil, refusedError{&systems.DeniedError{
			Err: errors.New(strings.TrimSpace(string(body))), Advice: "clusters with users need a client certificate without a common name (CN), and --user",
		}}
	}
	if json.Unmarshal(body, &refusal) != nil || refusal.Message == "" {
		return nil, fmt.Errorf("%s answered %s: %.200s", m.name, response.Status, body)
	}
	err = errors.New(refusal.Message)
	switch {
	case m.access == nil:
	case slices.Contains(oldTokens, refusal.Message):
		err = errToken
	case refusal.Message == noUser:
		err = &systems.DeniedError{Err: errors.New("the cluster requires a login"), Advice: "set --user, and ETCDCTL_PASSWORD or --password-file"}
	case refusal.Message == badLogin:
		err = &systems.DeniedError{Err: err, Advice: m.access.Login()}
	case refusal.Code == permissionDenied:
		err = &systems.DeniedError{Err: err, Advice: m.access.Login() + ". A role of this user needs the permission: " +
			"etcdctl role grant-permission ROLE --prefix=true readwrite stalemate-"}
	}
	if slices.Contains(refusals, refusal.Code) {
		err = refusedError{err}
	}
	return nil, err
}

// writeType returns what is known of a write that ended with err.
func writeType(err error) histories.Type {
	var refused refusedError
	switch {
	case err == nil:
		return histories.OK
	case errors.As(err, &refused):
		return histories.Fail
	}
	return histories.Info
}

// revision returns the newest revision that a member has. It needs no leader.
func (m *member) revision(ctx context.Context) (int64, error) {
	var answer rangeResponse
	err := m.call(ctx, "kv/range", rangeRequest{Key: []byte("stalemate-"), Serializable: true}, &answer)
	return answer.Header.Revision, err
}

// version returns a member's version.
func (m *member) version(ctx context.Context) string {
	var told struct {
		Version string `json:"etcdserver"`
	}
	if page, err := m.get(ctx, "version"); err != nil || json.Unmarshal(page, &told) != nil {
		return "unknown" // a proxy may pass on only the API
	}
	return told.Version
}

// status asks a member for its status. Some versions, such as 3.6.5, tell only root.
func (m *member) status(ctx context.Context) (s statusResponse, err error) {
	return s, m.call(ctx, "maintenance/status", struct{}{}, &s)
}

// The reasons for which a member ends a watch.
var (
	errCompacted = errors.New("the changes that a watch needs were compacted")
	errCanceled  = errors.New("the watch was refused")
)

// compactedError is errCompacted with the oldest revision that is left.
type compactedError struct {
	error
	oldest int64
}

func (e compactedError) Unwrap() error { return e.error }

// watch calls do for each change of the keys from key to end, starting at a revision,
// until do returns false or the stream ends. It calls begun when the member has accepted the watch.
func (m *member) watch(ctx context.Context, key, end []byte, from int64, begun func(), do func(keyValue) bool) error {
	response, err := m.send(ctx, "watch", watchRequest{watchCreate{key, end, from}})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	for stream := json.NewDecoder(response.Body); ; {
		var next watchResponse
		if err := stream.Decode(&next); err != nil {
			return err
		}
		switch r := next.Result; {
		case r.Compacted > 0:
			return compactedError{fmt.Errorf("%w: it was at revision %d, and %s has none before %d", errCompacted, from, m.name, r.Compacted), r.Compacted}
		case r.Canceled:
			m.token = "" // some versions call an old token a missing permission
			return fmt.Errorf("%w by %s: %s", errCanceled, m.name, r.Reason)
		case r.Created:
			begun()
		}
		for _, e := range next.Result.Events {
			if e.Pair.deleted = e.Type == "DELETE"; !do(e.Pair) {
				return nil
			}
		}
	}
}
