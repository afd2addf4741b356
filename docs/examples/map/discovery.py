#!/usr/bin/env python3
"""Service discovery through a sidecar, with the standard library alone.

    discovery.py announce web/host-7 '{"port": 8080}'   an instance: its key is there while it runs
    discovery.py watch web/                             a client: prints the instances whenever they change

GOSSIP_URL names the sidecar. In a service, run either function in a daemon thread.
"""
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

SIDECAR = os.environ.get("GOSSIP_URL", "http://127.0.0.1:8080")
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))  # not through $http_proxy


def detail_of(error):
    """The sidecar explains an error in JSON. A proxy may send anything."""
    try:
        return json.load(error)["detail"]
    except (ValueError, KeyError, TypeError):
        return str(error)


def events(method, path, body=None):
    """Yields the events of one connection. It pauses at the end, so that the caller can reconnect."""
    request = urllib.request.Request(SIDECAR + path, body, method=method)
    try:
        # The sidecar sends a comment every 10 s, so this much silence means that it hangs.
        with opener.open(request, timeout=30) as response:
            for line in response:
                if line.startswith(b"data:") and line.endswith(b"\n"):
                    yield json.loads(line[5:])
    except urllib.error.HTTPError as error:
        # A proxy answers 502 or the like while the sidecar restarts. 507 means that an announcement does not fit.
        is_transient = error.code in (408, 429) or (error.code >= 500 and error.code != 507)
        if not is_transient:
            raise RuntimeError(detail_of(error)) from None
        print(f"sidecar: {error}", file=sys.stderr)
    except (OSError, http.client.HTTPException) as error:
        print(f"sidecar: {error}", file=sys.stderr)
    time.sleep(1)


def announce(key, value):
    """Holds a key for as long as this process lives, also across restarts of the sidecar."""
    while True:
        for _ in events("PUT", "/v1/announcements/" + urllib.parse.quote(key, safe=""), json.dumps(value).encode()):
            print(f"announced {key}", flush=True)


def watch(prefix):
    """Yields all keys with a prefix, at first and after each change.

    A sidecar that is not current may have lost sight of instances that live. Meanwhile this yields nothing, so the
    caller keeps its last good list. Only a caller that has none yet gets what the sidecar still knows.
    """
    has_good_list = False
    while True:
        # Each connection begins with all keys, so those that went in between are not in the new copy.
        instances, synced, current = {}, False, False
        for event in events("GET", "/v1/watch?" + urllib.parse.urlencode({"prefix": prefix})):
            if event["type"] == "put":
                instances[event["key"]] = event["value"]
            elif event["type"] in ("remove", "expire"):
                instances.pop(event["key"], None)
            elif event["type"] == "synced":
                synced, current = True, event["current"]
            if current or (synced and instances and not has_good_list):
                has_good_list = current
                yield dict(instances)


if __name__ == "__main__":
    if len(sys.argv) == 4 and sys.argv[1] == "announce":
        announce(sys.argv[2], json.loads(sys.argv[3]))
    elif len(sys.argv) == 3 and sys.argv[1] == "watch":
        for found in watch(sys.argv[2]):
            print(json.dumps(found, sort_keys=True), flush=True)
    else:
        sys.exit(__doc__)
