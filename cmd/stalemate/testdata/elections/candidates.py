"""A queue of candidates with leases, and its clients.

    store PORT                the first in the queue leads, and a candidate that is silent for 2 s loses its place
    store PORT forever        a candidate never does, as if its lock lasted as long as a connection
    candidate HOST PORT       has a published bug: it takes the lead if nobody is ahead, even if it has lost its place
"""
import os
import socket
import sys
import time


def store(port, forever=False):
    server, heard, places = socket.create_server(("127.0.0.1", int(port))), {}, {}
    while True:
        with server.accept()[0] as client:
            try:
                client.settimeout(0.2)
                name = int(client.recv(99))
                heard = {p: at for p, at in heard.items() if forever or time.monotonic() < at + 2}
                if name not in places:
                    places[name] = len(places)
                    heard[places[name]] = 0
                place = places[name]
                if place in heard:
                    heard[place] = time.monotonic()
                client.send(b"%d" % sum(p < place for p in heard))
            except (OSError, ValueError):
                pass


def candidate(host, port):
    leads = False
    while True:
        try:
            with socket.create_connection((host, port), 0.3) as link:
                link.send(b"%d" % os.getpid())
                ahead = int(link.recv(99))
            if ahead == 0 and not leads:
                leads = True
                print("became leader")
        except (OSError, ValueError):
            pass
        time.sleep(0.05)


{"store": store, "candidate": candidate}[sys.argv[1]](*sys.argv[2:])
