"""A queue of candidates with leases, and its clients.

    store PORT                the first in the queue leads, and a candidate that is silent for a second loses its place
    store PORT forever        a candidate never does, as if its lock lasted as long as a connection
    candidate HOST PORT       has a published bug: it takes the lead if nobody is ahead, even if it has lost its place
"""
import socket
import sys
import time


def store(port, forever=False):
    server, heard, places = socket.create_server(("127.0.0.1", int(port))), {}, 0
    while True:
        with server.accept()[0] as client:
            try:
                client.settimeout(0.2)
                place = int(client.recv(99))
                heard = {p: at for p, at in heard.items() if forever or time.monotonic() < at + 1}
                if place == 0:
                    place = places = places + 1
                    heard[place] = 0
                if place in heard:
                    heard[place] = time.monotonic()
                client.send(b"%d %d" % (place, sum(p < place for p in heard)))
            except (OSError, ValueError):
                pass


def candidate(host, port):
    place, leads = 0, False
    while True:
        try:
            with socket.create_connection((host, port), 0.3) as link:
                link.send(b"%d" % place)
                place, ahead = map(int, link.recv(99).split())
            if ahead == 0 and not leads:
                leads = True
                print("became leader")
        except (OSError, ValueError):
            pass
        time.sleep(0.05)


{"store": store, "candidate": candidate}[sys.argv[1]](*sys.argv[2:])
