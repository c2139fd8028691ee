package secrets

import (
	"io"
)

// This file hides secrets in what nodes print before it reaches a file, so that a run which is killed leaves none.

// Hider takes the secrets out of a text.
type Hider func(text string) string

// OrDefault returns h, or HideInURLs if h is nil.
func (h Hider) OrDefault() Hider {
	if h == nil {
		return HideInURLs
	}
	return h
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
