"""Fails over from one Redis server to another, and prints a log of what two clients saw.

    python3 failover.py > unfenced.jsonl
    python3 failover.py --fence > fenced.jsonl

It needs redis-server, and the ports 7001 and 7002. Nothing here is specific to stalemate.
docs/check-a-history.md checks both logs.
"""
import json, socket, subprocess, sys, tempfile, time

PORTS = {"db1": 7001, "db2": 7002}
folder, servers, began = tempfile.TemporaryDirectory(), {}, time.monotonic()


def call(server, command):
    """Sends one line of commands, and returns the words of the response."""
    with socket.create_connection(("127.0.0.1", PORTS[server]), timeout=1) as connection:
        connection.sendall(f"{command}\r\nQUIT\r\n".encode())
        return connection.makefile().read().split()


def start(server, *options):
    servers[server] = subprocess.Popen(
        ["redis-server", "--bind", "127.0.0.1", "--port", str(PORTS[server]), "--dir", folder.name,
         "--dbfilename", f"{server}.rdb", "--repl-diskless-sync-delay", "1", *options],
        stdout=subprocess.DEVNULL)
    while True:
        try:
            if "+PONG" in call(server, "PING"):
                return
        except OSError:
            if servers[server].poll() is not None:
                sys.exit(f"{server} did not start")
        time.sleep(0.01)


def request(client, server, op, value=None):
    """Reads or writes the key, and logs that. In a transaction, the role belongs to the same moment as the value."""
    record = {"client": client, "op": op, "key": "k", "value": value, "start_ms": now()}
    command = "GET k" if op == "get" else f"SET k {value}"
    try:
        words = call(server, f"MULTI\r\n{command}\r\nROLE\r\nEXEC")
        if op == "get":
            record["value"] = int(words[words.index("*2") + 2])
        answer = {"role": "primary" if "master" in words else "replica", "status": "ok"}
    except OSError:
        answer = {"status": "error"}
    print(json.dumps({**record, "end_ms": now(), "server": server, **answer}))


def now():
    return round((time.monotonic() - began) * 1000, 2)


def work(primary, values):
    """Client 1 writes to the current primary. Client 2 keeps reading from db1."""
    for value in values:
        request(1, primary, "set", value)
        time.sleep(0.2)
        request(2, "db1", "get")
        time.sleep(0.2)


try:
    start("db1")
    start("db2", "--replicaof", "127.0.0.1", str(PORTS["db1"]))
    while "connected" not in call("db2", "ROLE"):
        time.sleep(0.1)
    began = time.monotonic()
    work("db1", [1, 2])

    fence = "--fence" in sys.argv
    if fence:
        call("db1", "SHUTDOWN SAVE")
        servers["db1"].wait()
    call("db2", "REPLICAOF NO ONE")
    work("db2", [3, 4, 5])

    # The old primary rejoins as a replica.
    if fence:
        start("db1", "--replicaof", "127.0.0.1", str(PORTS["db2"]))
    else:
        call("db1", f"REPLICAOF 127.0.0.1 {PORTS['db2']}")
    work("db2", range(6, 12))
finally:
    for process in servers.values():
        process.kill()
        process.wait()
