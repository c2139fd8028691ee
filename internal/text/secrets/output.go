package secrets

import (
	"context"
	"io"
)

// This file hides secrets in what nodes print before it reaches a file, so that a run which is killed leaves none.

type hiderKey struct{}

// WithHider returns a context in which places pass the output of nodes through hide. The function is passed in a
// context because users implement systems.System, whose method Start cannot change.
func WithHider(ctx context.Context, hide func(text string) string) context.Context {
	return context.WithValue(ctx, hiderKey{}, hide)
}

// HiderOf returns what WithHider was given, and otherwise HideInURLs.
func HiderOf(ctx context.Context) func(text string) string {
	if hide, ok := ctx.Value(hiderKey{}).(func(string) string); ok {
		return hide
	}
	return HideInURLs
}

// Writer passes the text of each call through Hide. So a call should have whole lines.
type Writer struct {
	To   io.Writer
	Hide func(text string) string
}

func (w Writer) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.To, w.Hide(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}
