package secrets

import (
	"path"
	"regexp"
	"strings"
)

// passwordFlags match the flags with which a client takes a password, although their names do not say so. The group
// is the value if it is in the same word as the flag. Other programs use the same flags for other things, as in ls -a.
var passwordFlags = map[string]passwordFlag{
	"redis-cli":  {pattern: redisFlag},
	"valkey-cli": {pattern: redisFlag},
	"curl":       {pattern: regexp.MustCompile(`^(?:-[fiIkLsSv]*[uU](.*)|--(?:proxy-)?user)$`), hasUser: true},
	"etcdctl":    {pattern: regexp.MustCompile(`^(?:-u|--user)(?:=(.*))?$`), hasUser: true},
}

var redisFlag = regexp.MustCompile(`^-a()$`)

type passwordFlag struct {
	pattern *regexp.Regexp
	// hasUser is set if the value is user:password.
	hasUser bool
}

// passwordsOfClients finds the values of passwordFlags. The client need not be the first word of its command, since it
// may follow sudo or docker exec.
func passwordsOfClients(words []shellWord) (all []literalSecret) {
	var flag passwordFlag    // of the present command
	var outer []passwordFlag // of the commands around a $(...)
	for i, word := range words {
		switch word.raw {
		case "(":
			outer = append(outer, flag)
			flag = passwordFlag{}
		case ")":
			if last := len(outer) - 1; last >= 0 {
				flag = outer[last]
				outer = outer[:last]
			}
		case ";", "|", "&", "\n":
			if i == 0 || words[i-1].raw != ">" { // 2>&1 ends no command
				flag = passwordFlag{}
			}
		}
		if known, isClient := passwordFlags[path.Base(word.text)]; isClient {
			flag = known
		} else if flag.pattern != nil {
			all = append(all, flag.passwordAt(words[i:])...)
		}
	}
	return all
}

// passwordAt returns the password if the first word is this flag.
func (f passwordFlag) passwordAt(words []shellWord) []literalSecret {
	found := f.pattern.FindStringSubmatch(words[0].text)
	if found == nil {
		return nil
	}
	value, typed := found[1], words[0].raw
	if value == "" && len(words) > 1 {
		value = words[1].text
		typed = words[1].raw
	}
	password := value
	if f.hasUser {
		_, password, _ = strings.Cut(value, ":")
		_, typed, _ = strings.Cut(typed, ":")
	}
	isVariable := strings.HasPrefix(strings.TrimPrefix(typed, `"`), "$") && !strings.HasSuffix(typed, "'")
	if isVariable || !mayBeSecret(password) {
		return nil
	}
	l := literalSecret{key: "password", value: password}
	if !strings.Contains(typed, password) {
		l.asTyped = typed
	}
	return []literalSecret{l}
}
