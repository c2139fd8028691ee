package secrets

import (
	"bytes"
	"encoding/json"
	"html"
	"io"
	"strings"
)

// This file hides secrets in output: in what stalemate shows, and in what nodes print before it reaches a file.

// Hide returns a text without the secrets that can be recognized without knowing them: the credentials of URLs, and
// the values after names such as password. It may make different texts equal, so it is only for what people read.
func Hide(text string) string { return hideAfterNames(HideInURLs(text)) }

// HideInJSON applies Hide to each string of a valid JSON text.
func HideInJSON(text []byte) []byte {
	var hidden []byte
	for {
		start := bytes.IndexByte(text, '"')
		if start < 0 {
			return append(hidden, text...)
		}
		end := start + lengthOfString(text[start:])
		hidden = append(hidden, text[:start]...)
		hidden = append(hidden, hideInString(text[start:end])...)
		text = text[end:]
	}
}

// lengthOfString returns the length of the JSON string with which a text begins, including its quotes.
func lengthOfString(text []byte) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(text)
}

func hideInString(quoted []byte) []byte {
	value := string(bytes.Trim(quoted, `"`))
	if strings.Contains(value, `\`) && json.Unmarshal(quoted, &value) != nil {
		return quoted
	}
	hidden := Hide(value)
	if hidden == value {
		return quoted
	}
	quoted, _ = json.Marshal(hidden) // a string never fails
	return quoted
}

// HideInHTML applies Hide to each text and each attribute's value of a page.
func HideInHTML(page string) string {
	var hidden strings.Builder
	for {
		end := strings.IndexAny(page, `<>"`)
		if end < 0 {
			return hidden.String() + hideInEscaped(page)
		}
		hidden.WriteString(hideInEscaped(page[:end]))
		hidden.WriteByte(page[end])
		page = page[end+1:]
	}
}

func hideInEscaped(escaped string) string {
	text := html.UnescapeString(escaped)
	if hidden := Hide(text); hidden != text {
		return html.EscapeString(hidden)
	}
	return escaped
}

// Hider takes the secrets out of a text.
type Hider func(text string) string

// OrDefault returns h, or Hide if h is nil.
func (h Hider) OrDefault() Hider {
	if h == nil {
		return Hide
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

// HideInError returns an error whose text has passed through hide. It is err itself if that changes nothing.
func HideInError(err error, hide Hider) error {
	if err == nil {
		return nil
	}
	if hidden := hide(err.Error()); hidden != err.Error() {
		return HiddenError{Err: err, Text: hidden}
	}
	return err
}

// HiddenError is an error with another text, which has no secrets.
type HiddenError struct {
	Err  error
	Text string
}

func (e HiddenError) Error() string { return e.Text }
func (e HiddenError) Unwrap() error { return e.Err }
