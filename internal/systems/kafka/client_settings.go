package kafka

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/magiconair/properties"
)

// This file parses the Java properties file of --command-config, which is the file that Kafka's own
// tools use. It follows Java's rules for escapes and JAAS, so that a file which works with those
// tools works here too.

// clientSettings are the settings of a Kafka client, by name. Error messages must quote a value
// only through abbreviateValue, since a mistake in the file may put a password anywhere.
type clientSettings map[string]string

var (
	lineEnd = regexp.MustCompile(`\r\n?|\n`)
	// propertyEscape matches an escape sequence in a properties file. If that is a UTF-16 surrogate
	// pair, the two submatches are its halves.
	propertyEscape = regexp.MustCompile(`\\u((?i)d[89ab][0-9a-f]{2})\\u((?i)d[c-f][0-9a-f]{2})|\\.`)
	// securitySettingStart matches the start of a setting for TLS or SASL.
	securitySettingStart = regexp.MustCompile(`^(security\.protocol|sasl\.[a-z.]+|ssl\.[a-z.]+)\s*[=:]`)
	firstWord            = regexp.MustCompile(`^["']?[\w.-]*`)
)

// abbreviateValue returns only the first word of a text, so that an error can quote it without
// revealing a password that follows.
func abbreviateValue(text string) string {
	if word := firstWord.FindString(text); word != text {
		return word + "…"
	}
	return text
}

// parseProperties adds the settings in the UTF-8 text of a Java properties file to s. It joins
// continuation lines itself, since the properties library does that only within values, and only
// for Unix line endings.
func (s clientSettings) parseProperties(text []byte) error {
	if bytes.Contains(text, []byte{0}) {
		return errors.New("expected a text file with key=value on each line")
	}
	logicalLine := "" // the lines of one setting, joined
	// The extra empty line completes a last line that ends in a backslash.
	for i, line := range append(lineEnd.Split(string(text), -1), "") {
		line = strings.TrimLeft(line, " \t\f")
		isContinuation := logicalLine != ""
		isBlankOrComment := line == "" || line[0] == '#' || line[0] == '!'
		trailingBackslashes := len(line) - len(strings.TrimRight(line, `\`))
		switch {
		case !isContinuation && isBlankOrComment:
			continue
		case isContinuation && isSwallowedSetting(logicalLine, line):
			return fmt.Errorf(`line %d ends in \, which makes %s a part of its value: remove it, or write \\`, i, firstWord.FindString(line))
		case trailingBackslashes%2 == 1: // the last one is not escaped, so the next line continues this one
			logicalLine += line[:len(line)-1]
			continue
		}
		logicalLine += line
		if !utf8.ValidString(logicalLine) {
			return fmt.Errorf("line %d: expected UTF-8", i+1)
		}
		loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
		p, err := loader.LoadBytes([]byte(propertyEscape.ReplaceAllStringFunc(logicalLine, joinSurrogates)))
		if err != nil { // err is dropped, since it may quote a password
			return fmt.Errorf(`line %d: expected key=value, with four hexadecimal digits after each \u; write \\ for a backslash`, i+1)
		}
		for name, value := range p.Map() {
			// Text from a web page often has a no-break space. Next to security.protocol, that would turn TLS off silently.
			if trimmed := strings.TrimFunc(name, isNotASCII); trimmed != name {
				return fmt.Errorf("line %d: expected key=value, found an invisible or non-ASCII character next to the key", i+1)
			}
			s[name] = strings.TrimFunc(value, func(r rune) bool { return r <= ' ' }) // as Kafka does
		}
		logicalLine = ""
	}
	return nil
}

// isSwallowedSetting reports whether a continuation line is really a security setting of its own.
// That happens if the previous line ends in a backslash by mistake, as a password may. The setting
// would be lost silently. logicalLine is the text that the line continues.
//
// Within sasl.jaas.config, only security.protocol counts as a mistake, since the options of a login
// module may have names such as ssl.truststore.location.
func isSwallowedSetting(logicalLine, line string) bool {
	if strings.HasPrefix(line, "security.protocol") {
		return true
	}
	return securitySettingStart.MatchString(line) && !strings.HasPrefix(logicalLine, jaasConfig)
}

func isNotASCII(r rune) bool { return r > unicode.MaxASCII }

// joinSurrogates decodes an escaped UTF-16 surrogate pair, which the properties library would
// corrupt. It returns any other escape unchanged.
func joinSurrogates(escape string) string {
	m := propertyEscape.FindStringSubmatch(escape)
	if m[1] == "" {
		return escape
	}
	high, _ := strconv.ParseInt(m[1], 16, 32)
	low, _ := strconv.ParseInt(m[2], 16, 32)
	return string(utf16.DecodeRune(rune(high), rune(low)))
}

const jaasConfig = "sasl.jaas.config"

var (
	// jaasToken matches a comment, a quoted string, a word or a punctuation mark.
	jaasToken  = regexp.MustCompile(`(?s)/\*.*?\*/|//[^\n]*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^\s=;"']+|\S`)
	jaasEscape = regexp.MustCompile(`(?s)\\([0-3][0-7]{2}|[0-7]{1,2}|.)`)
)

// jaasOptions returns the name="value" options in sasl.jaas.config, such as username and password.
// That setting looks like this:
//
//	com.example.LoginModule required username="alice" password="secret";
func (s clientSettings) jaasOptions() (map[string]string, error) {
	var tokens []string
	for _, t := range jaasToken.FindAllString(s[jaasConfig], -1) {
		if !strings.HasPrefix(t, "/*") && !strings.HasPrefix(t, "//") && t != ";" {
			tokens = append(tokens, t)
		}
	}
	// Skip the name of the login module and its flag, such as "required".
	for len(tokens) > 0 && (len(tokens) == 1 || tokens[1] != "=") {
		tokens = tokens[1:]
	}
	options := map[string]string{}
	for ; len(tokens) > 0; tokens = tokens[3:] {
		// An option has three tokens. A lone quote as its value is a string that was never closed.
		if len(tokens) < 3 || tokens[1] != "=" || tokens[2] == `"` || tokens[2] == "'" {
			return nil, fmt.Errorf(`%s: expected name="value" as option %d; in a file, a quote within a value is \\"`, jaasConfig, len(options)+1)
		}
		options[unquoteJAAS(tokens[0])] = unquoteJAAS(tokens[2])
	}
	return options, nil
}

// unquoteJAAS removes the quotes from a token, and decodes its escapes as Java's StreamTokenizer
// does.
func unquoteJAAS(token string) string {
	if len(token) < 2 || (token[0] != '"' && token[0] != '\'') {
		return token
	}
	return jaasEscape.ReplaceAllStringFunc(token[1:len(token)-1], func(escape string) string {
		if n, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string(rune(n))
		}
		if i := strings.IndexByte("abfnrtv", escape[1]); i >= 0 {
			return "\a\b\f\n\r\t\v"[i : i+1]
		}
		return escape[1:]
	})
}

var pemBorder = regexp.MustCompile(`\s*(-----(?:BEGIN|END) [A-Z0-9 ]+-----)\s*`)

// restorePEMLineBreaks puts the BEGIN and END markers of PEM text on lines of their own. A value
// that is continued over several lines of a properties file has lost its line breaks.
func restorePEMLineBreaks(pem string) []byte {
	return []byte(pemBorder.ReplaceAllString(pem, "\n$1\n"))
}
