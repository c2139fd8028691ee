// Package secured finds out whether a server has refused a client for its lack of TLS.
package secured

import (
	"context"
	"crypto/tls"
	"errors"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Explain replaces the error of a client without TLS by a DeniedError, if its server begins a handshake.
// A plain server may log that attempt, so it is for errors that show no sign of the server's protocol.
func Explain(ctx context.Context, access *systems.Credentials, address string, err error) error {
	_, denied := errors.AsType[*systems.DeniedError](err)
	isSlow := errors.Is(err, context.DeadlineExceeded) // and may take both kinds of clients at one port
	if err == nil || denied || isSlow || access.TLS != nil {
		return err
	}
	// The handshake ends at the server's certificate, which nothing is known to vouch for.
	errShown := errors.New("the server has shown a certificate")
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error { return errShown }}}
	if _, outcome := dialer.DialContext(ctx, "tcp", address); !errors.Is(outcome, errShown) {
		return err
	}
	return &systems.DeniedError{
		Err:    errors.New("the server requires TLS"),
		Advice: "set --tls-ca FILE with --tls verify-ca, or --tls require to check no certificate",
	}
}
