package secrets

import (
	"fmt"
	"io"
	"strings"
)

// secretFormat is the line of one secret in an encoded mask.
const secretFormat = "%q %q %t %t\n"

// Encode returns the mask as a text for another process. That text has all the secrets.
func (m Mask) Encode() string {
	var text strings.Builder
	fmt.Fprintln(&text, len(m.secrets))
	for _, s := range m.secrets {
		fmt.Fprintf(&text, secretFormat, s.reference, s.value, s.isEmbedded, s.isGuess)
	}
	return text.String()
}

// DecodeMask returns a mask that hides the same as the encoded one. A text that was cut off is an error.
func DecodeMask(r io.Reader) (Mask, error) {
	var count int
	if _, err := fmt.Fscanln(r, &count); err != nil {
		return Mask{}, err
	}
	var all []secret
	for range count {
		var s secret
		if _, err := fmt.Fscanf(r, secretFormat, &s.reference, &s.value, &s.isEmbedded, &s.isGuess); err != nil {
			return Mask{}, err
		}
		all = append(all, s)
	}
	return maskOf(all), nil
}
