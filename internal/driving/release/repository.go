package release

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	parallelDownloads = 4
	downloadAttempts  = 3
	// jarTimeout limits one attempt. The largest jar has about 10 MB.
	jarTimeout      = 10 * time.Minute
	responseTimeout = time.Minute
	maxJarSize      = 256 << 20
	maxRedirects    = 10
)

// repository is a Maven repository that is reached without Maven.
type repository struct {
	// address may have a user and a password, so messages use name instead.
	address *url.URL
	name    string
	// headers are further credentials, such as a token.
	headers http.Header
	proxy   func(*url.URL) (*url.URL, error)
	// loginAdvice says what to check if the repository refuses the credentials.
	loginAdvice string
}

// permanentError is a failure that another attempt would only repeat.
type permanentError struct{ error }

// fetchAll downloads jars into a folder. It does not verify them.
func (r *repository) fetchAll(ctx context.Context, jars []pinnedJar, folder string) error {
	client := r.newClient()
	defer client.CloseIdleConnections()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelDownloads)
	for _, jar := range jars {
		group.Go(func() (err error) {
			for range downloadAttempts {
				err = r.downloadJar(ctx, client, jar, folder)
				if err == nil || ctx.Err() != nil || errors.As(err, new(permanentError)) {
					break
				}
			}
			if err != nil {
				return fmt.Errorf("%s from %s: %w", jar.fileName(), r.name, err)
			}
			return nil
		})
	}
	return group.Wait()
}

func (r *repository) newClient() *http.Client {
	return &http.Client{
		Timeout: jarTimeout,
		Transport: &http.Transport{
			Proxy:                 func(request *http.Request) (*url.URL, error) { return r.proxy(request.URL) },
			TLSHandshakeTimeout:   responseTimeout,
			ResponseHeaderTimeout: responseTimeout,
		},
		CheckRedirect: func(next *http.Request, earlier []*http.Request) error {
			if len(earlier) >= maxRedirects {
				return errors.New("too many redirects")
			}
			// Mirrors often redirect to an object store, which must not get the mirror's credentials.
			if next.URL.Host != r.address.Host || next.URL.Scheme != r.address.Scheme {
				next.Header = http.Header{}
			} else if next.URL.User == nil { // an absolute address lacks the login
				next.URL.User = r.address.User
			}
			return nil
		},
	}
}

func (r *repository) downloadJar(ctx context.Context, client *http.Client, jar pinnedJar, folder string) error {
	address := r.address.JoinPath(strings.ReplaceAll(jar.Group, ".", "/"), jar.Name, jar.Version, jar.fileName())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return withoutURL(err)
	}
	request.Header = r.headers.Clone()
	response, err := client.Do(request)
	if err != nil {
		return withoutURL(err)
	}
	defer response.Body.Close()
	if err := r.checkStatus(response.StatusCode); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(folder, jar.fileName()))
	if err != nil {
		return permanentError{err}
	}
	_, err = io.Copy(file, io.LimitReader(response.Body, maxJarSize))
	return errors.Join(err, file.Close())
}

func (r *repository) checkStatus(code int) error {
	err := fmt.Errorf("the response is %d %s", code, http.StatusText(code))
	switch {
	case code == http.StatusOK:
		return nil
	case code == http.StatusUnauthorized || code == http.StatusForbidden:
		return permanentError{fmt.Errorf("%w; %s", err, r.loginAdvice)}
	case code == http.StatusProxyAuthRequired:
		return permanentError{fmt.Errorf("%w; check the user and password of your proxy", err)}
	case code >= http.StatusInternalServerError:
		return err
	}
	return permanentError{fmt.Errorf("%w; check that this address mirrors Maven Central", err)}
}

// withoutURL removes the address from an error of net/http or net/url. It may have a token as its user, or a signature
// in its query.
func withoutURL(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	}
	return err
}
