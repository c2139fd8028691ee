package secrets

import (
	"regexp"
	"strings"
)

// Hidden stands for a secret that has no name.
const Hidden = "***"

const (
	// urlEnds are the characters that end a URL in a text.
	urlEnds = " \t\r\n\"<>"
	// hostEnds are the characters after which an @ no longer belongs to the login.
	hostEnds = "/?#,;"
)

var (
	// portAndMore matches what follows the colon in http://host:80/users/a@b, which is no password.
	portAndMore = regexp.MustCompile(`^\d*[?#,;]|^\d+/`)
	// cutLogin matches a login whose end a message has left out, as in redis://user:passw…. Without
	// the ellipsis, it must be too long for a placeholder such as host:PORT.
	cutLogin = regexp.MustCompile(`^[\w.%-]*:\d*[A-Za-z](?:[^/,]*…|[^/,;)]{7,})$`)
	// bareLogin and hostAfterLogin match the two sides of the @ in user:password@host:5432 and user:password@tcp(host).
	// A list such as 1@a:9093,2@b:9093 has no login.
	bareLogin      = regexp.MustCompile(`[\w.-]+:[\d,]*[^\d,/].*$`)
	hostAfterLogin = regexp.MustCompile(`^@(?:tcp\(|[\w.-]+:\d)`)
	parameter      = regexp.MustCompile(`[?&;]([\w.-]+)=([^&;#\\']+)`)
)

// HideInURLs returns a text without the credentials of its URLs: the login before the host, and parameters such
// as password. It needs no knowledge of the secrets, and is quick for a text without a URL.
func HideInURLs(text string) string {
	if strings.Contains(text, "://") {
		text = hideAfterSchemes(text)
	}
	if strings.Contains(text, "@") {
		text = hideBareLogins(text)
	}
	return text
}

func hideAfterSchemes(text string) string {
	parts := strings.Split(text, "://")
	for i := 1; i < len(parts); i++ {
		end := strings.IndexAny(parts[i], urlEnds)
		if end < 0 {
			end = len(parts[i])
		}
		parts[i] = hideInURL(parts[i][:end]) + parts[i][end:]
	}
	return strings.Join(parts, "://")
}

// hideBareLogins is for addresses without a scheme.
func hideBareLogins(text string) string {
	var hidden strings.Builder
	copied := 0
	for from := 0; ; {
		offset := strings.IndexByte(text[from:], '@')
		if offset < 0 {
			return hidden.String() + text[copied:]
		}
		at := from + offset
		from = at + 1
		if !hostAfterLogin.MatchString(text[at:]) {
			continue
		}
		word := text[copied:at]
		word = word[strings.LastIndexAny(word, urlEnds)+1:]
		login := bareLogin.FindString(word)
		if _, password, _ := strings.Cut(login, ":"); login != "" && !strings.Contains(word, "://") && !isReference(password) {
			hidden.WriteString(text[copied:at-len(login)] + Hidden)
			copied = at
		}
	}
}

// hideInURL takes a URL without its scheme.
func hideInURL(url string) string {
	login, rest := splitLogin(url)
	_, password, _ := strings.Cut(login, ":")
	if login != "" && !isReference(password) && !isReference(login) {
		login = Hidden
	}
	if login == "" && cutLogin.MatchString(rest) {
		return Hidden + "…"
	}
	if !strings.Contains(rest, "=") {
		return login + rest
	}
	return login + parameter.ReplaceAllStringFunc(rest, func(pair string) string {
		key, value, _ := strings.Cut(pair, "=")
		if IsSecretKey(key) && !isReference(value) {
			return key + "=" + Hidden
		}
		return pair
	})
}

// splitLogin splits a URL without its scheme before the @ that precedes the host. People write passwords without
// escaping them, so one may contain a slash or another @.
func splitLogin(url string) (login, rest string) {
	end := strings.Index(url, "@")
	if end < 0 {
		return "", url
	}
	user, password, _ := strings.Cut(url[:end], ":")
	if strings.ContainsAny(user, hostEnds+"[") || portAndMore.MatchString(password) {
		return "", url
	}
	host := url[end:]
	if length := strings.IndexAny(host, hostEnds+" "); length >= 0 {
		host = host[:length]
	}
	end += strings.LastIndex(host, "@")
	return url[:end], url[end:]
}
