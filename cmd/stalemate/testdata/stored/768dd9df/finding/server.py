# A store with a bug: every third write replaces its journal, and removes the old one before the new one has its name.
import http.server, json, os, sys

os.chdir(sys.argv[2])
data = dict(map(json.loads, open("journal"))) if os.path.exists("journal") else {}
writes = 0


def save(name, mode, items):
    with open(name, mode) as file:
        file.writelines(json.dumps(item) + "\n" for item in items)
        file.flush()
        os.fsync(file.fileno())


def compact():
    save("compacted", "w", data.items())
    os.remove("journal")
    os.rename("compacted", "journal")


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, code, body=""):
        self.send_response(code)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_PUT(self):
        global writes
        data[self.path] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        save("journal", "a", [(self.path, data[self.path])])
        writes += 1
        if writes % 3 == 0:
            compact()
        self.reply(200)

    def do_GET(self):
        self.reply(200, data[self.path]) if self.path in data else self.reply(404)

    def log_message(self, *args):
        pass


http.server.HTTPServer.request_queue_size = 128
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
