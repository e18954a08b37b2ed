"""Exercises the JSON gateway through OpenStack's etcd3gw. Usage: gateway_client.py PORT. Prints one line a check."""
import os
import queue
import sys

from etcd3gw.client import Etcd3Client
from etcd3gw.utils import _increment_last_byte
from etcd3gw.watch import Watcher

client = Etcd3Client(host="127.0.0.1", port=int(sys.argv[1]), api_path="/v3/")
failed = 0


def check(name, condition):
    global failed
    print(("ok " if condition else "FAILED ") + name, flush=True)
    failed += 0 if condition else 1


def take(count):
    """The next events; fewer if the watch has died."""
    taken = []
    try:
        while len(taken) < count:
            taken.append(events.get(timeout=10))
    except queue.Empty:
        pass
    return taken


check("status", "version" in client.status())
check("put and get", client.put("gw/a", "1") and client.get("gw/a") == [b"1"])
check("create", client.create("gw/b", "1") and not client.create("gw/b", "2"))
check("replace", client.replace("gw/b", "1", "2") and not client.replace("gw/b", "1", "3"))
lease = client.lease(ttl=60)
client.put("gw/leased", "1", lease=lease)
check("lease", lease.refresh() == 60 and lease.keys() == [b"gw/leased"])
check("revoke", lease.revoke() and client.get("gw/leased") == [])
with client.lock("gw-lock", ttl=60) as lock:
    check("lock", lock.is_acquired())

for n in range(300):
    client.put("gw/many/%s%03d" % ("x" * 300, n), "1")
events = queue.Queue()
Watcher(client, "gw/", events.put, range_end=_increment_last_byte("gw/"))
client.put("gw/large", "x" * 200000)
check("watch a large value", [len(event["kv"]["value"]) for event in take(1)] == [200000])
client.delete_prefix("gw/many/")
check("watch many deletions", len(take(300)) == 300)
client.put("gw/last", "1")
check("the watch continues", [event["kv"]["key"] for event in take(1)] == [b"gw/last"])
client.delete_prefix("gw/")
# The watcher's thread would keep the process alive.
os._exit(1 if failed else 0)
