package secrets

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/text/yamltabs"
)

// literalSecret is a secret that is written out in a text, instead of being named by a variable.
type literalSecret struct {
	key, value string
	// asTyped is set if quotes or backslashes interrupt the value.
	asTyped string
}

// literalsInFile is like literalsIn for YAML, whose quotes are no part of a value.
func literalsInFile(text string) []literalSecret {
	var document yaml.Node
	expanded, err := yamltabs.Expand([]byte(text))
	if err != nil || yaml.Unmarshal(expanded, &document) != nil {
		return literalsIn(comments.ReplaceAllString(text, ""))
	}
	return literalsBelow(&document)
}

// patternKeys are the keys of an experiment file whose values are regular expressions, such as "job token=[0-9]+".
var patternKeys = []string{"leads", "resigns", "works"}

// wildcard matches a value that is a regular expression for any value, as in grep 'token=[0-9]+'.
var wildcard = regexp.MustCompile(`^(?:\\?\()?(?:\[[^\]]+\]\]?|\\[dwS]|\.)\\?(?:[*+]|\{\d)[^A-Za-z]*$`)

func literalsBelow(node *yaml.Node) []literalSecret {
	all := literalsIn(node.Value)
	for i, child := range node.Content {
		key := ""
		if node.Kind == yaml.MappingNode && i%2 == 1 {
			key = node.Content[i-1].Value
		}
		if slices.Contains(patternKeys, key) {
			continue
		}
		if IsSecretKey(key) && mayBeSecret(child.Value) {
			all = append(all, literalSecret{key: key, value: child.Value})
		}
		all = append(all, literalsBelow(child)...)
	}
	return all
}

// mayBeSecret is false for a switch, and for a value that comes from elsewhere.
func mayBeSecret(value string) bool {
	return !HasReference(strings.ReplaceAll(value, "$$", "")) && !slices.Contains([]string{"", "true", "false"}, value)
}

// literalsIn finds the secrets that are written out in a command or a setting.
func literalsIn(text string) []literalSecret {
	all := literalsInWords(text)
	for _, form := range literalForms {
		for _, found := range form.FindAllStringSubmatch(text, -1) {
			if value := cmp.Or(found[2:]...); !notSecret.MatchString(found[1]) && value != "true" && value != "false" {
				all = append(all, literalSecret{key: cmp.Or(found[1], "password"), value: value})
			}
		}
	}
	return slices.DeleteFunc(all, func(l literalSecret) bool { return wildcard.MatchString(l.value) })
}

// switchFlag matches a flag that names a secret but takes no value, such as --no-password.
var switchFlag = regexp.MustCompile(`(?i)^--?(?:(?:no|skip|without|prompt)[_-]|(?:no|ask)-?pass)`)

// assignment matches a word up to the value of a secret, as in --password= and --set=db.password=.
var assignment = regexp.MustCompile(`(?i)^\S*?([\w.-]*` + secretWords + `)=`)

// literalsInWords takes the whole shell word of a value, whatever it contains.
func literalsInWords(text string) []literalSecret {
	words := shellWords(text)
	all := slices.Concat(quotedRedisPasswords(words), passwordsOfClients(words))
	flag := ""
	for _, word := range words {
		l := literalSecret{key: flag, value: word.text, asTyped: word.raw}
		if found := assignment.FindStringSubmatch(word.text); found != nil {
			l = literalSecret{key: found[1], value: word.text[len(found[0]):]}
			_, l.asTyped, _ = strings.Cut(word.raw, found[1]+"=")
		} else if strings.HasPrefix(word.raw, "--") {
			l.key = ""
		}
		isVariable := strings.HasPrefix(strings.TrimPrefix(l.asTyped, `"`), "$") && !strings.HasPrefix(word.raw, "'")
		if strings.Contains(word.raw, l.value) {
			l.asTyped = ""
		}
		if IsSecretKey(l.key) && mayBeSecret(l.value) && !isVariable {
			all = append(all, l)
		}
		if word.text != word.raw && strings.Contains(word.text, " ") { // it may be a command, as after sh -c
			all = append(all, literalsInWords(word.text)...)
		}
		flag = ""
		if strings.HasPrefix(word.text, "-") && !strings.Contains(word.text, "=") && !switchFlag.MatchString(word.text) {
			flag = word.text
		}
	}
	return all
}

// quotedRedisPasswords finds the passwords among the rules of a user, as in --user app on '>/secret'. Without its
// quotes, the ">" is a word of its own, which redirects the output.
func quotedRedisPasswords(words []shellWord) (all []literalSecret) {
	start := slices.IndexFunc(words, beginsRedisUser)
	if start < 0 {
		return nil
	}
	for i := start + 1; i < len(words); i++ {
		// Only the word with the user's name can hold several rules. A later word with spaces may be a
		// command, as in sudo --user app sh -c 'serve >/log'.
		rules := []string{words[i].text}
		if beginsRedisUser(words[i-1]) {
			rules = strings.Fields(words[i].text)
		}
		for _, rule := range rules {
			if password, found := strings.CutPrefix(rule, ">"); found && mayBeSecret(password) && password[0] != '$' {
				all = append(all, literalSecret{key: "password", value: password})
			}
		}
	}
	return all
}

func beginsRedisUser(word shellWord) bool {
	return word.text == "--user" || strings.EqualFold(word.text, "setuser")
}

// shellWord has a word as it is typed, and as a program gets it.
type shellWord struct{ raw, text string }

const wordPart = `'[^']*'|"(?:[^"\\]|\\.)*"|\\.`

var (
	// Each operator and each end of a line counts as a word, so that it separates a flag from what follows.
	anyWord       = regexp.MustCompile(`(?:` + wordPart + `|[^\s;&|<>()\\])+|[;&|<>()\n]`)
	quotedPart    = regexp.MustCompile(wordPart)
	inDoubleQuote = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\$`, `$`, "\\`", "`")
)

func shellWords(text string) (words []shellWord) {
	text = strings.ReplaceAll(text, "\\\n", " ") // a continued line
	for _, raw := range anyWord.FindAllString(text, -1) {
		words = append(words, shellWord{raw, quotedPart.ReplaceAllStringFunc(raw, unquote)})
	}
	return words
}

func unquote(part string) string {
	switch part[0] {
	case '\\':
		return part[1:]
	case '"':
		return inDoubleQuote.Replace(part[1 : len(part)-1])
	}
	return part[1 : len(part)-1]
}

// literalValue is a value within another syntax, such as JSON. It is no variable or regular expression.
const literalValue = `(?:"([^"$\n(\\][^"\n]*)"|'([^'$\n(\\][^'\n]*)'|([\w!@%+~/.=*^?#-][^\s"',;&)}\]]*))`

var (
	comments = regexp.MustCompile(`(?m)(?:^|\s)# .*`)
	// literalForms have a key, which may be empty, and then the value in one of the other groups.
	literalForms = []*regexp.Regexp{
		regexp.MustCompile(`(?i)([\w.-]*` + secretWords + `)["']?(?:=|[ \t]+=[ \t]*|:[ \t]*)` + literalValue),
		regexp.MustCompile(`(Bearer) ` + literalValue),
		regexp.MustCompile(`()(?:://|^)[^\s/:@=]*:([^\s/$][^\s/]*)@`),
		regexp.MustCompile(`()://[^\s/:@=]*:((?:/|\d*[^\s\d/$,])[^\s,]*)@`), // with a slash, but no port and path
		regexp.MustCompile(`()\bon (?:\S+ )*?>([^\s$/&]\S*)`),               // a user of Redis
		regexp.MustCompile(`()^user=(?:\S+ )+?>([/&]\S*)`),                  // a setting redirects nothing
		regexp.MustCompile(`()\buser[= ](?:\S+ )+?>([^\s$/&]\S*)`),
	}
)
