"""image.py ARCHIVE SCRATCH: see image.sh. It does what Compose would do with the file's services."""
import json
import os
import subprocess
import sys
import tarfile
import time
from pathlib import Path

import yaml  # type: ignore[import]

from hosts import Hosts

ROOT = Path(__file__).resolve().parents[3]
ARCHIVE, SCRATCH = sys.argv[1], Path(sys.argv[2])
SERVICES = yaml.safe_load((ROOT / "packaging/container/compose.yaml").read_text())["services"]
NODES = [name for name in SERVICES if name != "secrets"]
FILES = SCRATCH / "bundle/rootfs"
HOSTS = Hosts(SCRATCH)


def unpack() -> None:
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(SCRATCH / "layout")
    subprocess.run(["umoci", "unpack", "--image", f"{SCRATCH}/layout:latest", FILES.parent], check=True)
    secrets = [path for path in (FILES / "etc/quorate").rglob("*") if path.is_file() and path.name != "hba.conf"]
    assert not secrets, secrets


def volume(name: str, target: str) -> Path:
    """A new volume gets the owner and mode of the image's directory."""
    path = SCRATCH / "volumes" / name
    if not path.exists():
        path.parent.mkdir(exist_ok=True)
        subprocess.run(["cp", "-a", f"{FILES}{target}", path], check=True)
    return path


def run(name: str, host: str, command: list[str], **more: str) -> subprocess.Popen[bytes]:
    """Starts a container of the service `name` in the network of `host`, with a read-only root."""
    service = SERVICES[name]
    spec = json.loads((FILES.parent / "config.json").read_text())
    spec["root"] = {"path": str(FILES), "readonly": True}
    process = spec["process"]
    assert process["user"]["uid"] != 0
    process.update(terminal=False, args=command or process["args"], capabilities={}, rlimits=[])
    process["env"] += [f"{key}={value}" for key, value in (service.get("environment", {}) | more).items()]
    spec["mounts"] = [mount for mount in spec["mounts"] if mount["destination"] in ("/proc", "/dev")]
    spec["mounts"].append({"destination": "/tmp", "type": "tmpfs", "source": "tmpfs"})
    binds = [(HOSTS.file, "/etc/hosts", ["ro"])]
    for source, target, *options in (entry.split(":") for entry in service["volumes"]):
        binds.append((volume(source, target), target, options))
    spec["mounts"] += [{"destination": target, "source": str(source), "options": ["bind", *options]}
                       for source, target, options in binds]
    spec["linux"] = {"namespaces": [{"type": "pid"}, {"type": "mount"}, {"type": "uts"}, {"type": "ipc"},
                                    {"type": "network", "path": f"/run/netns/{host}"}]}
    bundle = SCRATCH / f"{name}-{time.monotonic_ns()}"
    bundle.mkdir()
    (bundle / "config.json").write_text(json.dumps(spec))
    with open(SCRATCH / f"{name}.log", "a") as log:
        return subprocess.Popen(["crun", "--cgroup-manager=disabled", "run", "--bundle", bundle, bundle.name],
                                stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def start_all(first_address: int) -> list[subprocess.Popen[bytes]]:
    for number, name in enumerate(NODES, first_address):
        HOSTS.place(name, number)
    HOSTS.publish(HOSTS.addresses)
    assert run("secrets", NODES[0], SERVICES["secrets"]["entrypoint"]).wait() == 0
    nodes = [run(name, name, []) for name in NODES]
    end = time.time() + 30 * int(os.environ.get("QUORATE_SLOWER", "1"))
    for name in NODES:
        while run(name, name, SERVICES[name]["healthcheck"]["test"][1:]).wait() != 0:
            assert time.time() < end and all(node.poll() is None for node in nodes), f"{name} does not get healthy"
            time.sleep(0.5)
    return nodes


def inside(*command: str) -> None:
    """As `docker compose exec quorate1`."""
    password = (SCRATCH / "volumes/secrets/password").read_text().strip()
    assert run(NODES[0], NODES[0], list(command), PGPASSWORD=password).wait() == 0, command


def stop_all(nodes: list[subprocess.Popen[bytes]]) -> None:
    for node in nodes:
        node.terminate()
    assert [node.wait() for node in nodes] == [0, 0, 0]


unpack()
running = start_all(1)
inside("quorate", "sql", "-c", "CREATE TABLE t AS SELECT 7 AS n")
inside("quorate", "node", "wait")
inside("quorate", "debug", "zip", "/tmp/report.zip")
assert "are missing" not in (SCRATCH / f"{NODES[0]}.log").read_text()
stop_all(running)
running = start_all(11)
inside("quorate", "sql", "-c", "SELECT 1 / count(*) FROM t WHERE n = 7")
stop_all(running)
