package secrets

import (
	"cmp"
	"encoding/base64"
	"regexp"
	"strings"
)

// This file finds what must be hidden when another program repeats a part of the user's texts, as a server does
// with a flag that it does not know. A value counts by its position, whatever its name. Only values that look like
// an ordinary word, a number or a path stay visible where they stand alone, since logs would be useless without them.

// Texts are the texts of a user that may have secrets.
type Texts struct {
	// Commands are for a shell. Requests have a method, a path and a body. Headers are the values of headers.
	Commands, Requests, Headers []string
	// Settings are lines of key=value, or any other text in which only names and variables show a secret.
	Settings []string
}

// Mask returns the mask for the secrets that are written out in the texts, and for the variables that they name.
func (t Texts) Mask() Mask {
	var all []secret
	add := func(texts []string, find func(string) []secret) {
		for _, text := range texts {
			all = append(all, secretsFromVariables(text)...)
			text = strings.ReplaceAll(text, "$$", "$")
			all = append(all, namedSecrets(text)...)
			all = append(all, find(text)...)
		}
	}
	add(t.Commands, secretsOfCommand)
	add(t.Requests, secretsOfRequest)
	add(t.Headers, secretsOfHeader)
	add(t.Settings, func(string) []secret { return nil })
	return maskOf(all)
}

// ordinaryPart matches a part of an ordinary value: a word, a number with its unit, or a name such as n1.
const ordinaryPart = `(?:[A-Z]?[a-z]{1,15}|[A-Z]{1,7}|\d{1,8}[A-Za-z]{0,3}|[a-z]{1,4}\d{1,3})`

var (
	ordinaryValue = regexp.MustCompile(`^[-_./:,=+@ ]*(?:` + ordinaryPart + `(?:[-_./:,=+@ ]+|$))*$`)
	// location matches a path, a file, a URL or a number. The credentials of URLs are found elsewhere.
	location = regexp.MustCompile(`^(?:~|\.{0,2})/|\.[a-z]{1,5}$|://|^[\d.:]+[a-z]{0,2}$`)
	// placeholder matches what is filled in later, by stalemate or by the shell.
	placeholder = regexp.MustCompile(`\$\{[\w.-]+\}`)
	// token matches what may be a key or a password wherever it stands, if it has both letters and digits.
	token = regexp.MustCompile(`[\w+-]{8,}`)
	// flagName matches a flag without a value. Any other word with one dash may be a letter and its value, as in -pSECRET.
	flagName     = regexp.MustCompile(`^(?:--[\w.-]+|-[a-z][a-z.-]*|-[A-Za-z]{1,5})$`)
	assignedName = regexp.MustCompile(`^(?:--?[\w.-]+|[A-Z_][A-Z\d_]*)$`)
	// pair matches a name and its value in a query, in JSON, in a cookie or in the connection string of a database.
	pair = regexp.MustCompile(`([\w.-]+)["']?[ \t]*[:=][ \t]*(?:"([^"]*)"|'([^']*)'|([^\s"',;&{}()\[\]]+))`)
)

func secretsOfCommand(command string) (all []secret) {
	previous := ""
	for _, word := range shellWords(command) {
		isFlag := strings.HasPrefix(word, "-")
		mayBeValue := !isFlag || (IsSecretKey(previous) && !flagName.MatchString(word))
		if flagName.MatchString(previous) && mayBeValue {
			all = append(all, secretsOfArgument(previous, word, " ", "=", "', '", `","`, `", "`)...)
		}
		if name, value, found := strings.Cut(word, "="); found && assignedName.MatchString(name) {
			all = append(all, secretsOfArgument(name, value, "=")...)
		}
		hasOneDash := isFlag && !strings.HasPrefix(word, "--")
		if hasOneDash && len(word) > 2 && !flagName.MatchString(word) { // as in -pSECRET
			all = append(all, secretsOfArgument(word[:2], word[2:], "")...)
		}
		switch {
		case strings.HasPrefix(word, ">"): // in quotes, it is the password of a user of Redis
			all = append(all, secretsOfValue(word[1:])...)
		case strings.ContainsAny(word, " \n") && word != command: // it may be a command, as after sh -c
			all = append(all, secretsOfCommand(word)...)
		case !precedesProgram(previous) && !location.MatchString(word):
			all = append(all, secretsOfRequest(word)...)
		}
		all = append(all, secretsOfURL(word)...)
		previous = word
	}
	return append(all, secretsFromShellVariables(command)...)
}

// secretsOfArgument hides the value of a flag or a variable after its name and one of the separators. A value
// that is not ordinary is hidden everywhere.
func secretsOfArgument(name, value string, separators ...string) (all []secret) {
	switch {
	case len(value) < minSecretLength || strings.HasPrefix(value, "$"):
		return secretsOfValue(value)
	case IsSecretKey(name) && !isSwitch(value):
		return literalParts(value)
	case location.MatchString(value) || isSwitch(value):
		return nil
	}
	for _, separator := range separators {
		all = append(all, secret{value: name + separator + value, reference: name + separator + Hidden, isEmbedded: true, isGuess: true})
	}
	return append(all, secretsOfValue(value)...)
}

// secretsOfValue returns the parts of a value that are not ordinary. In user:password, that may be the password alone.
func secretsOfValue(value string) (all []secret) {
	_, password, _ := strings.Cut(value, ":")
	for _, part := range append(literalParts(value), literalParts(password)...) {
		isFilledIn := strings.HasPrefix(part.value, "$")
		if !ordinaryValue.MatchString(part.value) && !location.MatchString(part.value) && !isFilledIn {
			part.isGuess = true
			all = append(all, part)
		}
	}
	return all
}

func secretsOfRequest(request string) (all []secret) {
	request = placeholder.ReplaceAllString(request, "\n")
	for _, found := range pair.FindAllStringSubmatch(request, -1) {
		all = append(all, secretsOfValue(cmp.Or(found[2:]...))...)
	}
	for _, word := range token.FindAllString(request, -1) {
		if strings.ContainsAny(word, "0123456789") {
			all = append(all, secretsOfValue(word)...)
		}
	}
	return all
}

// secretsOfURL returns the values in the query of a URL.
func secretsOfURL(word string) []secret {
	if _, query, hasQuery := strings.Cut(word, "?"); hasQuery && strings.Contains(word, "/") {
		return secretsOfRequest(query)
	}
	return nil
}

// secretsOfHeader returns the whole value, and the parts that a server may repeat: the credentials after a scheme
// such as Basic, what these decode to, and each cookie.
func secretsOfHeader(value string) []secret {
	all := literalParts(value)
	for _, found := range pair.FindAllStringSubmatch(placeholder.ReplaceAllString(value, ""), -1) {
		all = append(all, literalParts(cmp.Or(found[2:]...))...)
	}
	scheme, credentials, _ := strings.Cut(value, " ")
	if HasReference(credentials) { // the scheme is no secret
		return literalParts(credentials)
	}
	all = append(all, literalParts(credentials)...)
	if login, err := base64.StdEncoding.DecodeString(credentials); err == nil && strings.EqualFold(scheme, "Basic") {
		_, password, _ := strings.Cut(string(login), ":")
		all = append(all, literalParts(password)...)
	}
	return all
}

// literalParts returns the parts of a value between its placeholders, as secrets.
func literalParts(value string) (all []secret) {
	for _, part := range placeholder.Split(value, -1) {
		all = append(all, secret{reference: Hidden, value: strings.TrimSpace(part)})
	}
	return all
}

func isSwitch(value string) bool { return value == "true" || value == "false" }

// namedValue is the value of a secret within another syntax, such as JSON. It is no variable or regular expression.
const namedValue = `(?:"([^"$\n(\\][^"\n]*)"|'([^'$\n(\\][^'\n]*)'|([\w!@%+~/.=*^?#-][^\s"',;&)}\]]*))`

// namedForms have a key, which may be empty, and then the value in one of the other groups.
var namedForms = []*regexp.Regexp{
	regexp.MustCompile(`(?i)([\w.-]*` + secretWords + `)["']?(?:=|[ \t]+=[ \t]*|:[ \t]*)` + namedValue),
	regexp.MustCompile(`(--[\w.-]*` + secretWords + `|Bearer) ([^\s"'$;&|()-][^\s"';&|()]*)`),
	regexp.MustCompile(`()(?:://|^)[^\s/:@=]*:([^\s/$][^\s/]*)@`),
	regexp.MustCompile(`()://[^\s/:@=]*:((?:/|\d*[^\s\d/$,])[^\s,]*)@`), // with a slash, but no port and path
	regexp.MustCompile(`()\bon (?:\S+ )*?>([^\s$/&'"][^\s'"]*)`),        // a user of Redis
	regexp.MustCompile(`()^user=(?:\S+ )+?>([^\s$]\S*)`),
}

// namedSecrets returns the values that a name or the syntax marks as a secret, even if they are ordinary words.
func namedSecrets(text string) (all []secret) {
	for _, form := range namedForms {
		for _, found := range form.FindAllStringSubmatch(text, -1) {
			if value := cmp.Or(found[2:]...); !notSecret.MatchString(found[1]) && !isSwitch(value) {
				all = append(all, secret{reference: Hidden, value: value})
			}
		}
	}
	return all
}
