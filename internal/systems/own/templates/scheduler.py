"""A sample application. It runs jobs while it holds a key of etcd that is bound to a lease."""
import base64
import http.client
import json
import sys
import time

LEASE_SECONDS = 3
KEY = base64.b64encode(b"leader").decode()
name, members = sys.argv[1], sys.argv[2].split(",")


def call(path, request):
    """Returns the answer of a member. After a failure it returns {}, and the next call tries another member."""
    connection = http.client.HTTPConnection(members[0], timeout=0.5)
    try:
        connection.request("POST", "/v3/" + path, json.dumps(request))
        return json.load(connection.getresponse())
    except (OSError, ValueError, http.client.HTTPException):
        members.append(members.pop(0))
        return {}
    finally:
        connection.close()


def lead(lease, renewed, token):
    print(name, "became leader", flush=True)
    while time.monotonic() < renewed + LEASE_SECONDS - 1:
        print(name, "ran a job with token", token, flush=True)
        time.sleep(0.1)
        asked = time.monotonic()
        if "TTL" in call("lease/keepalive", {"ID": lease}).get("result", {}):
            renewed = asked
    print(name, "lost leadership", flush=True)


while True:
    began = time.monotonic()
    if granted := call("lease/grant", {"TTL": LEASE_SECONDS}).get("ID"):
        answer = call("kv/txn", {
            "compare": [{"key": KEY, "target": "CREATE", "create_revision": 0}],
            "success": [{"request_put": {"key": KEY, "lease": granted}}],
        })
        if answer.get("succeeded"):
            lead(granted, began, answer["header"]["revision"])
    time.sleep(0.3)
