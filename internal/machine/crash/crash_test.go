package crash

import (
	"strings"
	"testing"
)

func TestTheFatalLineIsFound(t *testing.T) {
	const (
		frames    = "\tat a.B.c(B.java:1)\n\tat a.B.main(B.java:2)\n"
		goroutine = "\ngoroutine 7 [running]:\nmain.(*store).load(0xc000, {0x1, 0x2})\n\t/src/disk.go:40 +0x1d\ncreated by main.main in goroutine 1\n\t/src/main.go:9 +0x2\n"
	)
	chatter := func(n int) string { return strings.Repeat("12:00:01 INFO closing\n", n) }
	for _, test := range []struct {
		rule, log string
		status    int
		want      string
	}{
		{"Go panics", "up\npanic: bad record [recovered]\n\tpanic: bad record\n" + goroutine + "exit status 2\n", 2, "panic: bad record [recovered]"},
		{"Go prints all stacks", "fatal error: concurrent map writes\n" + strings.Repeat(goroutine, 2100), 2, "fatal error: concurrent map writes"},
		{"Go goes on after a handler's panic", "2026/01/02 http: panic serving 10.0.0.1:5: x\n" + goroutine + "2026/01/02 log is corrupt\n", 1, "2026/01/02 log is corrupt"},
		{"Java's root cause", "Exception in thread \"main\" a.WrapException: start\n" + frames + "Caused by: java.io.IOException: x\n" + frames + "Caused by: java.io.EOFException\n" + frames + "\t... 3 more\n", 1, "java.io.EOFException"},
		{"Java logs its shutdown", "1 ERROR Unexpected exception, exiting abnormally\njava.lang.IllegalStateException: hole\n" + frames + chatter(50) +
			"2 ERROR in handler\njava.net.SocketException: closed\n" + frames + "3 ERROR Exiting JVM with code 1\n", 1, "java.lang.IllegalStateException: hole"},
		{"Java survived a warning", "1 WARN lost peer\njava.net.SocketException: closed\n" + frames + "2 ERROR no space\n", 1, "2 ERROR no space"},
		{"Java survived an old error", "1 ERROR lost peer\njava.net.SocketException: closed\n" + frames + chatter(20) + "bye\n", 1, "bye"},
		{"Java is out of memory", "Exception in thread \"main\" java.lang.OutOfMemoryError: Java heap space\n" + chatter(1), 1, "Exception in thread \"main\" java.lang.OutOfMemoryError: Java heap space"},
		{"a fatal record", "[1] FATAL epoch went back (kafka.Log)\n" + chatter(30), 1, "[1] FATAL epoch went back (kafka.Log)"},
		{"Rust", "thread 'raft' panicked at src/log.rs:3:5:\nhole in log\nnote: run with `RUST_BACKTRACE=1`\nthread 'main' panicked at src/main.rs:1:1:\ncalled `Result::unwrap()` on an `Err` value: PoisonError { .. }\n", 101, "thread 'raft' panicked at src/log.rs:3:5: hole in log"},
		{"older Rust", "thread 'main' panicked at 'hole', src/log.rs:3:5\nnote: run with `RUST_BACKTRACE=1`\n", 101, "thread 'main' panicked at 'hole', src/log.rs:3:5"},
		{"Python", "Traceback (most recent call last):\n  File \"s.py\", line 3, in <module>\n    load()\n    ~~~~^^\nKeyError: 'term'\nclosing\n", 1, "KeyError: 'term'"},
		{"JavaScript", "/s.js:1\nthrow e\n^\n\nTypeError: x is undefined\n    at load (/s.js:1:2)\n\nNode.js v22.1.0\n", 1, "TypeError: x is undefined"},
		{"C asserts", "db: log.c:12: load: Assertion `n > 0' failed.\nAborted (core dumped)\n", 134, "db: log.c:12: load: Assertion `n > 0' failed."},
		{"C++ throws", "terminate called after throwing an instance of 'E'\n  what():  hole\n", 134, "terminate called after throwing an instance of 'E' what(): hole"},
		{"a silent signal", chatter(1), 139, "signal: segmentation fault"},
		{"a kill leaves no last words", "1 FATAL old\n", 137, "signal: killed"},
		{"Redis asserts", "1:M # ==> aof.c:9 'n > 0' is not true\n1:M # Redis 7 crashed by signal: 11\n" + chatter(400), 139, "1:M # ==> aof.c:9 'n > 0' is not true"},
		{"PostgreSQL panics", "1 [2] PANIC:  no checkpoint\n1 [3] FATAL:  the database system is starting up\n1 [1] LOG:  shut down\n", 1, "1 [2] PANIC: no checkpoint"},
		{"PostgreSQL only turns clients away", "1 [3] FATAL:  the database system is starting up\n1 [1] LOG:  shut down\n", 1, "1 [1] LOG: shut down"},
		{"JSON", `{"level":"fatal","ts":1,"msg":"cannot open WAL","error":"crc mismatch","stacktrace":"a\nb"}` + "\n" + `{"level":"info","msg":"FATAL is a word"}` + "\n", 1, "cannot open WAL: crc mismatch"},
		{"JSON with a panic", `{"severity":"PANIC","message":"hole"}` + "\nbye\n", 1, "hole"},
		{"JSON without a fatal level", `{"level":"error","msg":"stopping"}`, 1, "stopping"},
		{"logfmt, in colour", "time=1 level=\x1b[31mfatal\x1b[0m msg=hole\r\nbye\r\n", 1, "time=1 level=fatal msg=hole"},
		{"glog", "F0102 15:04:05.1 7 log.cc:3] Check failed: n > 0\n*** Check failure stack trace: ***\n    @ 0x1 f()\n", 134, "F0102 15:04:05.1 7 log.cc:3] Check failed: n > 0"},
		{"the last line", "up\nthe journal is torn\n\n", 7, "the journal is torn"},
		{"nothing", "", 3, "exit status 3"},
		{"a long line", strings.Repeat("é", 999), 1, strings.Repeat("é", maxLineRunes-1) + "…"},
	} {
		if got := Line(test.log, test.status); got != test.want {
			t.Errorf("%s: got %q, want %q", test.rule, got, test.want)
		}
	}
}

func TestOnlyTheWordsOfALineTellCrashesApart(t *testing.T) {
	nodes := []string{"alpha", "alpha-west", "beta"}
	seen := map[string]string{}
	for _, same := range [][]string{
		{"panic: runtime error: index out of range [5] with length 3", "panic: runtime error: index out of range [-1] with length 120"},
		{"panic: runtime error: slice bounds out of range [5:3]"},
		{"2026/01/02 15:04:05 alpha: open /tmp/a/nodes/alpha/wal: bad", "2027/11/12 01:00:00.123 alpha-west: open data/wal-b: bad", `Sat Dec 26 8:00 PM beta: open C:\db\wal: bad`},
		{"12:M 26 Dec 2026 # lost db.local:2379 after 1.5s", "7:S 01 Jan 2027 # lost [fe80::a]:80 after 2m3s", "7:S 01 Jan 2027 # lost 10.0.0.1:80 after 1µs"},
		{"0x2c is not next in [1 2 3] of deadbeef", "0xff is not next in [4] of 8e9e05c5-abcd-4bef-aaaa-52164694d0ab"},
		{"java.io.EOFException"},
		{"java.io.IOException"},
	} {
		gist := Gist(same[0], nodes)
		if other, ok := seen[gist]; ok {
			t.Errorf("%q is taken for %q", same[0], other)
		}
		seen[gist] = same[0]
		for _, line := range same[1:] {
			if got := Gist(line, nodes); got != gist {
				t.Errorf("%q has the gist %q, want %q", line, got, gist)
			}
		}
	}
}
