package kafkalogs

import "strings"

// line is a line of a log4j file: [time] LEVEL message (logger).
type line struct {
	time, level, message, logger string
	source                       string // see Fact.Source
}

// splitLine parses a line of a log; ok is false for anything else, such as the lines of a
// stack trace.
func splitLine(s string) (l line, ok bool) {
	if len(s) < 3 || s[0] != '[' || s[1] < '0' || s[1] > '9' {
		return l, false
	}
	time, rest, ok := strings.Cut(s[1:], "] ")
	if !ok {
		return l, false
	}
	level, rest, ok := strings.Cut(strings.TrimLeft(rest, " "), " ")
	if !ok || level == "" || strings.ToUpper(level) != level {
		return l, false
	}
	l = line{time: time, level: level, message: strings.TrimSpace(rest)}
	if i := strings.LastIndex(l.message, " ("); i >= 0 && strings.HasSuffix(l.message, ")") {
		l.logger = l.message[i+2 : len(l.message)-1]
		l.message = l.message[:i]
	}
	return l, true
}

// speaker is the sender that a message names.
type speaker struct {
	role      string // Controller, Broker, Partition, RaftManager, …; as written
	name      string // all that is between the brackets
	id, epoch int32
	leader    int32  // if it is a fetcher
	partition string // if it is a partition or its log
}

// splitSpeaker removes the sender: "[Broker id=2] …", "[Controller id=1 epoch=7] …", and
// before 1.0 "Broker 2 …", "Controller 1 epoch 7 …", "[Controller 1]: …" and "Partition [t,0] on
// broker 2: …". The rest begins with a small letter, so that one pattern works for all versions.
func splitSpeaker(message string) (speaker, string) {
	s := speaker{id: Unknown, epoch: Unknown, leader: Unknown}
	rest := message
	if inner, after, ok := strings.Cut(strings.TrimPrefix(message, "["), "]"); ok && message[0] == '[' {
		rest = strings.TrimLeft(after, ":, ")
		s.name = inner
		i := -1
		previous := ""
		for w := range strings.FieldsSeq(inner) {
			i++
			switch key, value, ok := strings.Cut(strings.TrimSuffix(w, ","), "="); {
			case i == 0:
				s.role = w
			case ok && (key == "id" || key == "controllerId" || key == "broker" || key == "nodeId" || key == "replicaId"):
				s.id = number(value)
			case ok && key == "leaderId":
				s.leader = number(value)
			case ok && key == "partition":
				s.partition = partition(value)
			case ok && key == "epoch":
				s.epoch = number(value)
			case i == 1 && s.role == "Partition":
				s.partition = partition(w)
			case !ok && s.id == Unknown && (i == 1 || previous == "broker" || previous == "Broker" || previous == "Server"):
				s.id = number(w)
			}
			previous = w
		}
	} else if role, after, ok := strings.Cut(message, " "); ok && (role == "Broker" || role == "Controller") {
		id, after, _ := strings.Cut(after, " ")
		s.role, s.id = role, number(id)
		if e, ok := strings.CutPrefix(after, "epoch "); ok {
			epoch, more, _ := strings.Cut(e, " ")
			s.epoch, after = number(epoch), more
		}
		rest = after
	} else if v, ok := match(message, "Partition [*] on broker *: *"); ok {
		s.role, s.partition, s.id, rest = "Partition", partition("["+v[0]+"]"), number(v[1]), v[2]
	}
	if rest != "" && 'A' <= rest[0] && rest[0] <= 'Z' {
		rest = string(rest[0]+'a'-'A') + rest[1:]
	}
	return s, rest
}
