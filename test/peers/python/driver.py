"""Runs python3-etcd3 or etcd3gw: driver.py grpc|gateway. test/src/conformance/scenarios/incidents/driver.ts has the protocol."""
import os
import sys
import threading
import time
from urllib.parse import urlparse

import etcd3
from etcd3gw.client import Etcd3Client

IS_GRPC = sys.argv[1] == "grpc"
clients = {}


def say(line):
    os.write(1, (" ".join(line.split()) + "\n").encode())


def connect(url, password):
    if IS_GRPC:
        client = etcd3.client(url.hostname, url.port, user=password and "root", password=password)
        # gRPC refuses call credentials without TLS. The token is in the metadata too.
        client.call_credentials = client.watcher._credentials = None
        return client
    client = Etcd3Client(url.hostname, url.port, api_path="/v3/")
    if password:
        login = client.post(client.get_url("/auth/authenticate"), json={"name": "root", "password": password})
        client.session.headers["Authorization"] = login["token"]
    return client


def hold_lease(name, key, seconds):
    """Neither library renews a lease by itself."""
    lease = clients[name].lease(seconds)
    clients[name].put(key, "", lease=lease)
    while name in clients:
        try:
            lease.refresh()
        except Exception as error:
            # Neither logs in again, so the lease will expire.
            if "invalid auth token" in f"{error!r} {getattr(error, 'detail_text', '')}":
                raise
            print(name, repr(error), file=sys.stderr)
        time.sleep(2)


def run(number, name, command, key, value):
    try:
        if command == "open":
            clients[name] = connect(urlparse(key), None if value == "-" else value)
        elif command == "put":
            clients[name].put(key, value)
        elif command == "get":
            clients[name].get(key)
        elif command == "watch":
            for event in clients[name].watch(key)[0]:
                say(f"{number} event {(event.value if IS_GRPC else event['kv']['value']).decode()}")
        elif command == "lease":
            hold_lease(name, key, int(value))
        elif command == "close":
            client = clients.pop(name)
            # While its member is down, an open client's watcher thread reconnects in a busy loop.
            if IS_GRPC:
                client.close()
        say(f"{number} ok")
    except Exception as error:
        say(f"{number} error {error!r}")


for line in sys.stdin:
    threading.Thread(target=run, args=line.split(), daemon=True).start()
