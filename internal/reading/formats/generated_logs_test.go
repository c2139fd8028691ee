package formats

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// This file simulates systems whose defect is known, and saves the logs of their scripts as people do. It shares no
// code with the readers.

// A scriptLog is the table that a script has written.
type scriptLog struct {
	columns []string
	rows    []map[string]string
	// maxStaleness is the limit with which it is checked, and explanation says what the twist of the log means.
	maxStaleness time.Duration
	explanation  mapping.Mapping
}

// add adds a row at a time in milliseconds. cells has names and values by turns.
func (l *scriptLog) add(at int, cells ...string) {
	row := map[string]string{}
	for pair := range slices.Chunk(append([]string{"ts_ms", strconv.Itoa(at)}, cells...), 2) {
		row[pair[0]] = pair[1]
		if !slices.Contains(l.columns, pair[0]) {
			l.columns = append(l.columns, pair[0])
		}
	}
	at, _ = slices.BinarySearchFunc(l.rows, at+1, func(row map[string]string, next int) int {
		n, _ := strconv.Atoi(row["ts_ms"])
		return cmp.Compare(n, next)
	})
	l.rows = slices.Insert(l.rows, at, row)
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func withField(role, name string) mapping.Mapping {
	return mapping.Mapping{Fields: map[string]string{role: name}}
}

func withWord(word, meaning string) mapping.Mapping {
	return mapping.Mapping{Words: map[string]string{word: meaning}}
}

// A twist is a column, a word or a line on which the truth depends. The empty twist is a plain log.
type logKind struct {
	name     string
	twists   []string
	simulate func(random *rand.Rand, twist string, isWrong bool) scriptLog
}

var logKinds = []logKind{
	{"locks", []string{"", "jobs", "hosts", "turned down", "failed release", "renewal"}, simulateLocks},
	{"roles", []string{"", "shards", "ports"}, simulateRoles},
	{"polls", []string{"", "clusters", "no leader", "no leader or epoch", "no epoch", "new topic"}, simulatePolls},
	{"messages", []string{"", "clusters", "groups", "latest", "status", "payload"}, simulateMessages},
	{"registers", []string{"", "status", "two durations", "tables"}, simulateRegisters},
}

// simulateLocks lets three instances take turns. A wrong lock lets one holding reach into the next.
func simulateLocks(random *rand.Rand, twist string, isWrong bool) (l scriptLog) {
	jobField := pick(random, "job", "queue", "shard", "pipeline", "what")
	refusal := pick(random, "held", "taken", "no", "later")
	renewal := pick(random, "renewed", "lease_extended", "still_leader")
	jobs := []string{"billing"}
	if twist == "jobs" {
		jobs = append(jobs, "mail")
	}
	const turns = 7
	faultyTurn := 1 + random.IntN(turns-3)
	for j, job := range jobs {
		for turn := range turns {
			from := 1000 + 5000*turn + 1300*j + random.IntN(500)
			to := from + 3000
			line := func(at, who int, event string, more ...string) {
				cells := []string{"instance", string(rune('a' + who%3)), "event", event}
				switch twist {
				case "jobs":
					cells = append(cells, jobField, job)
				case "hosts":
					cells = []string{"host", "app-" + cells[1], "worker", strconv.Itoa(1 + turn/(turns-1)), "event", event}
				}
				l.add(at, append(cells, more...)...)
			}
			who := turn + j*random.IntN(2)
			if j == 0 {
				who = turn
			}
			overlaps := isWrong && j == 0 && turn == faultyTurn
			switch twist {
			case "turned down":
				line(from+500, who+1, "acquire", "result", refusal)
				line(from, who, "acquire", "result", "granted")
			case "failed release":
				line(from, who, "acquired", "ok", "true")
				line(to-500, who, "released", "ok", "false")
			default:
				line(from, who, "acquired")
			}
			if twist == "renewal" {
				line(from+1000, who, renewal)
			}
			switch {
			case overlaps && twist == "renewal":
				line(to+4000, who, renewal)
			case overlaps:
				to += 4500
			}
			switch twist {
			case "turned down":
				line(to, who, "release", "result", "ok")
			case "failed release":
				line(to, who, "released", "ok", "true")
			default:
				line(to, who, "released")
			}
		}
	}
	l.explanation = map[string]mapping.Mapping{
		"jobs": withField("key", jobField), "hosts": withField("node", "host|worker"), "turned down": withWord("result:"+refusal, "fail"),
		"renewal": {Functions: map[string]string{renewal: "works"}},
	}[twist]
	return l
}

// simulateRoles polls three nodes, of which one takes over. In a wrong cluster the old primary stays for some rounds.
func simulateRoles(random *rand.Rand, twist string, isWrong bool) (l scriptLog) {
	shardField := pick(random, "shard", "replica_set", "cell", "part")
	shards := 1
	if twist == "shards" {
		shards = 2
	}
	hasOwnNodes := random.IntN(2) == 0
	for shard := range shards {
		takeover := 3 + random.IntN(4)
		for round := range 14 {
			for n := range 3 {
				stepsDown := takeover - 1
				if isWrong && shard == 0 {
					stepsDown = takeover + 4
				}
				isPrimary := (n == shard && round < stepsDown) || (n == shard+1 && round >= takeover)
				cells := []string{"server", fmt.Sprint("db", n), "role", either(isPrimary, "primary", "replica")}
				switch {
				case twist == "shards" && hasOwnNodes:
					cells = []string{shardField, fmt.Sprint("s", shard), "server", fmt.Sprint("db", shard, n), "role", cells[3]}
				case twist == "shards":
					cells = append(cells, shardField, fmt.Sprint("s", shard))
				case twist == "ports":
					cells = []string{"server", fmt.Sprint("db", n/2), "port", strconv.Itoa(6379 + n%2), "role", cells[3]}
				}
				l.add(1000*round+10*n+shard, cells...)
			}
		}
	}
	l.explanation = map[string]mapping.Mapping{"shards": withField("key", shardField), "ports": withField("node", "server|port")}[twist]
	return l
}

// simulatePolls asks three brokers for the leader. In a wrong cluster, broker 3 misses a change for good.
func simulatePolls(random *rand.Rand, twist string, isWrong bool) (l scriptLog) {
	clusterField := pick(random, "site", "ring", "tenant")
	clusters := 1
	if twist == "clusters" {
		clusters = 2
	}
	l.maxStaleness = 10 * time.Second
	for cluster := range clusters {
		change := 3 + random.IntN(4)
		for round := range 16 {
			for broker := 1; broker <= 3; broker++ {
				knowsChange := round >= change+(broker-1)/2 && (!isWrong || broker != 3 || cluster > 0)
				leader := either(knowsChange, "2", strconv.Itoa(1+2*cluster))
				epoch := either(knowsChange, "5", "4")
				var more []string
				switch isBehind := !knowsChange && round >= change; {
				case twist == "clusters":
					more = []string{clusterField, fmt.Sprint("c", cluster)}
				case twist == "no leader" && isBehind:
					leader = "-1"
				case twist == "no leader or epoch" && isBehind:
					leader = "-1"
					epoch = "-1"
				case twist == "no epoch" && isBehind:
					epoch = ""
				case twist == "new topic":
					more = []string{"topic_id", either(knowsChange, "Bq2", "Ax7")}
					epoch = either(knowsChange, "0", "4")
				}
				l.add(3000*round+10*broker+cluster, append([]string{"broker", strconv.Itoa(broker), "topic", "t", "leader", leader, "leader_epoch", epoch}, more...)...)
			}
		}
	}
	if twist == "clusters" {
		l.explanation = withField("scope", clusterField).With(withField("key", "topic"))
	}
	return l
}

// simulateMessages sends and consumes ten messages. A wrong log loses one, or with some twists changes one.
func simulateMessages(random *rand.Rand, twist string, isWrong bool) (l scriptLog) {
	clusterField := pick(random, "cluster", "tenant", "bus")
	copies := 1
	if twist == "clusters" || twist == "groups" {
		copies = 2
	}
	faulty := 4 + random.IntN(4)
	status := pick(random, "corrupt", "mismatch", "unexpected", "failed")
	for n := range copies {
		for offset := range 10 {
			isFaulty := isWrong && n == 0 && offset == faulty
			value := fmt.Sprint("m", offset)
			sent := []string{"event", "produce", "client", "p", "topic", "t", "offset", strconv.Itoa(offset)}
			received := []string{"event", "consume", "client", fmt.Sprint("c", n), "topic", "t", "offset", strconv.Itoa(offset)}
			receivedValue := value
			switch twist {
			case "clusters":
				value += fmt.Sprint("-", n)
				receivedValue = value
				sent = append(sent, clusterField, fmt.Sprint("k", n))
				received = append(received, clusterField, fmt.Sprint("k", n))
			case "groups":
				received[3] = fmt.Sprint("c", n, either(offset > faulty, "b", "a"))
				received = append(received, "group", fmt.Sprint("g", n))
			case "status":
				sent = append(sent, "status", "ok")
				received = append(received, "status", either(isFaulty, status, "ok"))
				receivedValue = either(isFaulty, "m0", value)
			case "payload":
				sent = append(sent, "payload", "text-"+value)
				received = append(received, "payload", either(isFaulty, "garbage-1", "text-"+value))
			}
			if n == 0 || twist != "groups" {
				l.add(1000*offset+n, append(sent, "value", value)...)
			}
			isLost := isFaulty && twist != "status" && twist != "payload"
			if !isLost && (twist != "latest" || offset > 1) {
				l.add(1000*offset+500+n, append(received, "value", receivedValue)...)
			}
		}
	}
	l.explanation = map[string]mapping.Mapping{
		"clusters": withField("scope", clusterField).With(withField("key", "topic")), "latest": {OffsetReset: mapping.ResetToLatest},
		"status": withWord("poll:status:"+status, "ok"), "payload": withField("value", "payload"),
	}[twist]
	return l
}

// simulateRegisters writes and reads one key by turns. In a wrong store, one read returns an older value.
func simulateRegisters(random *rand.Rand, twist string, isWrong bool) (l scriptLog) {
	faulty := 3 + random.IntN(4)
	statusField := pick(random, "status", "ok", "outcome")
	fine, complaint := "ok", pick(random, "mismatch", "fail", "wrong", "error", "assertion_failed")
	if statusField == "ok" {
		fine, complaint = "true", "false"
	}
	for n := 1; n <= 8; n++ {
		isStale := isWrong && n == faulty
		write := []string{"client", "1", "op", "set", "key", "k", "value", strconv.Itoa(n)}
		read := []string{"client", "2", "op", "get", "key", "k", "value", either(isStale, strconv.Itoa(n-1), strconv.Itoa(n))}
		took := strconv.Itoa(5 + random.IntN(20))
		switch twist {
		case "status":
			write = append(write, statusField, fine)
			read = append(read, statusField, either(isStale, complaint, fine))
		case "two durations": // a slow write overlaps a read of the old value
			isSlow := !isWrong && n == faulty
			write = append(write, "latency_ms", took, "elapsed_ms", either(isSlow, "700", took))
			read = append(read, "latency_ms", took, "elapsed_ms", took)
			read[7] = either(isSlow, strconv.Itoa(n-1), read[7])
		case "tables":
			l.add(1000*n+200, "client", "3", "op", "set", "key", "k", "value", strconv.Itoa(100+n), "table", "users", "took_ms", took)
			l.add(1000*n+700, "client", "3", "op", "get", "key", "k", "value", strconv.Itoa(100+n), "table", "users", "took_ms", took)
			write = append(write, "table", "carts")
			read = append(read, "table", "carts")
		}
		if twist != "two durations" {
			write = append(write, "took_ms", took)
			read = append(read, "took_ms", took)
		}
		l.add(1000*n, write...)
		l.add(1000*n+500, read...)
	}
	for _, row := range l.rows {
		row["start_ms"] = row["ts_ms"]
	}
	l.columns[0] = "start_ms"
	l.explanation = map[string]mapping.Mapping{
		"status": withWord("read:"+statusField+":"+complaint, "ok"), "two durations": withField("duration", "elapsed_ms"), "tables": withField("scope", "table"),
	}[twist]
	return l
}

// addNoise adds up to three columns that do not matter.
func (l *scriptLog) addNoise(random *rand.Rand) {
	actor := func(row map[string]string) string {
		return row["instance"] + row["host"] + row["server"] + row["broker"] + row["client"]
	}
	ofActor := func(values ...string) func(map[string]string) string {
		return func(row map[string]string) string { return values[int(actor(row)[len(actor(row))-1])%len(values)] }
	}
	atRandom := func(values ...string) func(map[string]string) string {
		return func(map[string]string) string { return pick(random, values...) }
	}
	noise := map[string]func(map[string]string) string{
		"region": ofActor("eu", "us"), "pid": ofActor("411", "412", "413"), "build": atRandom("7f3a"), "level": atRandom("INFO"),
		"attempt": atRandom("1", "2"), "connections": atRandom("3", "4", "17", "25", "31"), "zone": ofActor("z1", "z2", "z2"),
		"trace_id": func(map[string]string) string { return fmt.Sprintf("t%x1", random.Uint32()) },
	}
	for range random.IntN(4) {
		name := pick(random, slices.Sorted(maps.Keys(noise))...)
		if slices.Contains(l.columns, name) {
			continue
		}
		l.columns = append(l.columns, name)
		for _, row := range l.rows {
			row[name] = noise[name](row)
		}
	}
}

// save returns the log as a table with some separator, as JSON or as logfmt. It may have a title or a start-up line.
func (l *scriptLog) save(random *rand.Rand) string {
	var text strings.Builder
	format := pick(random, ",", ";", "\t", "|", "json", "logfmt")
	hasTitle := random.IntN(3) == 0
	if format == "json" || format == "logfmt" {
		if hasTitle {
			text.WriteString(pick(random, "Starting the drill\n", either(format == "json", `{"msg":"starting drill"}`, `msg="starting drill"`)+"\n"))
		}
		for _, row := range l.rows {
			text.WriteString(l.formatPairs(row, format == "json") + "\n")
		}
		return text.String()
	}
	if hasTitle {
		text.WriteString("Results of the drill\n\n")
	}
	header := strings.Join(l.columns, " ")
	if !l.explanation.IsSet() || len(l.explanation.Words) == 0 { // a scoped word names its field exactly
		header = pick(random, header, strings.ToUpper(header))
	}
	w := csv.NewWriter(&text)
	w.Comma = rune(format[0])
	w.UseCRLF = random.IntN(2) == 0
	table := [][]string{strings.Fields(header)}
	for _, row := range l.rows {
		var cells []string
		for _, name := range l.columns {
			cells = append(cells, row[name])
		}
		table = append(table, cells)
	}
	_ = w.WriteAll(table) // a Builder never fails
	return text.String()
}

func (l *scriptLog) formatPairs(row map[string]string, asJSON bool) string {
	var pairs []string
	for _, name := range l.columns {
		switch value := row[name]; {
		case value == "":
		case !asJSON:
			pairs = append(pairs, name+"="+either(strings.Contains(value, " "), strconv.Quote(value), value))
		default:
			pairs = append(pairs, strconv.Quote(name)+":"+either(json.Valid([]byte(value)), value, strconv.Quote(value)))
		}
	}
	if asJSON {
		return "{" + strings.Join(pairs, ",") + "}"
	}
	return strings.Join(pairs, " ")
}
