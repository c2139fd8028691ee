package kafkalogs

import (
	"strconv"
	"strings"
)

// match splits a text by a pattern in which each * matches the text between the words
// around it, as short as possible; a * at the end matches the rest.
func match(text, pattern string) ([]string, bool) {
	first, pattern, _ := strings.Cut(pattern, "*")
	if !strings.HasPrefix(text, first) {
		return nil, false
	}
	text = text[len(first):]
	var found []string
	for {
		word, rest, more := strings.Cut(pattern, "*")
		if word == "" && !more {
			return append(found, text), true
		}
		i := strings.Index(text, word)
		if i < 0 {
			return nil, false
		}
		found = append(found, text[:i])
		text = text[i+len(word):]
		if !more {
			return found, true
		}
		pattern = rest
	}
}

// number reads a decimal number, which may end a sentence; Unknown if it is not a number.
func number(s string) int32 {
	n, err := strconv.ParseInt(strings.TrimRight(strings.TrimSpace(s), "."), 10, 32)
	if err != nil {
		return Unknown
	}
	return int32(n)
}

// parseInt64 reads an offset or a zxid, or returns -1.
func parseInt64(digits string, base int) int64 {
	n, err := strconv.ParseInt(digits, base, 64)
	if err != nil {
		return -1
	}
	return n
}

// leadingDigits returns the digits with which a text begins.
func leadingDigits(s string) string { return s[:len(s)-len(strings.TrimLeft(s, "0123456789"))] }

// numbers reads all numbers of a list, ignoring any text around and between them.
func numbers(s string) []int32 {
	var out []int32
	for _, word := range strings.FieldsFunc(s, func(r rune) bool { return r != '-' && (r < '0' || r > '9') }) {
		if n := number(word); n != Unknown {
			out = append(out, n)
		}
	}
	return out
}

// replicas reads a list of replicas. The result is not nil, so an empty list differs from none.
func replicas(s string) []int32 { return append([]int32{}, numbers(s)...) }

// partition returns a partition as topic-number, given in that form or as [topic,number].
func partition(s string) string {
	s = strings.TrimRight(strings.TrimSpace(s), ".,")
	if inner, ok := strings.CutPrefix(s, "["); ok {
		topic, number, ok := strings.Cut(strings.TrimSuffix(inner, "]"), ",")
		if !ok {
			return ""
		}
		s = strings.TrimSpace(topic) + "-" + strings.TrimSpace(number)
	}
	i := strings.LastIndexByte(s, '-')
	if i <= 0 || number(s[i+1:]) < 0 {
		return ""
	}
	return s
}

// field finds the value of a key in a rendering such as (leader=2, isr=[2, 3])
// or (Leader:2,ISR:2,3): the text after the key up to the next key.
func field(s string, keys ...string) (string, bool) {
	for _, key := range keys {
		for from := 0; ; {
			i := strings.Index(s[from:], key)
			if i < 0 {
				break
			}
			i += from
			from = i + len(key)
			if i > 0 && isLetter(s[i-1]) || from >= len(s) || s[from] != '=' && s[from] != ':' {
				continue
			}
			return s[from+1 : from+1+valueEnd(s[from+1:])], true
		}
	}
	return "", false
}

// numberField is like field for a number. It returns Unknown if the key is missing.
func numberField(s string, keys ...string) int32 {
	value, _ := field(s, keys...)
	return number(value)
}

// valueEnd finds where a value ends: at a closing bracket that it did not open,
// or at the comma before the next key.
func valueEnd(s string) int {
	depth := 0
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '(' || c == '[':
			depth++
		case c == ')' || c == ']':
			if depth--; depth < 0 {
				return i
			}
		case c == ',' && depth == 0:
			if rest := strings.TrimLeft(s[i+1:], " "); rest != "" && isLetter(rest[0]) {
				return i
			}
		}
	}
	return len(s)
}

func isLetter(c byte) bool { return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_' }

// state reads any rendering of a partition's state: PartitionState(…),
// LeaderAndIsr(…), UpdateMetadataPartitionState(…), (Leader:…).
func state(s string) (State, bool) {
	st := unknownState()
	leader, ok := field(s, "leader", "Leader")
	if !ok {
		return st, false
	}
	st.Leader = number(leader)
	st.LeaderEpoch = numberField(s, "leaderEpoch", "LeaderEpoch")
	st.ControllerEpoch = numberField(s, "controllerEpoch", "ControllerEpoch")
	st.PartitionEpoch = numberField(s, "partitionEpoch", "zkVersion", "ZkVersion")
	if v, ok := field(s, "isr", "ISR"); ok {
		st.ISR = numbers(v)
	} else if v, ok := field(s, "isrWithBrokerEpoch"); ok {
		for {
			id, ok := field(v, "brokerId")
			if !ok {
				break
			}
			st.ISR = append(st.ISR, number(id))
			v = v[strings.Index(v, "brokerId")+len("brokerId"):]
		}
	}
	return st, st.Leader != Unknown
}

// named returns the partition named in a rendering of 2.4 and later.
func named(s string) string {
	topic, ok := field(s, "topicName")
	if !ok {
		return ""
	}
	index, _ := field(s, "partitionIndex")
	return partition(strings.Trim(topic, "'") + "-" + index)
}
