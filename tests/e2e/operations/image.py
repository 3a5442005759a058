#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Builds the container image, and follows the manual: it runs the services of the Compose file, and the single node.
The runtime is bubblewrap, which needs neither a daemon nor cgroups.
"""

import json
import os
import re
import signal
import subprocess
import tarfile
import time
from pathlib import Path
from typing import Any, Sequence

import yaml  # type: ignore[import]

from hosts import Hosts
from script import BUILD, IS_ISOLATED, ROOT, SCRATCH, isolate, needs, skip
from servers import SLOWER

needs("dpkg-shlibdeps", "mmdebstrap", "umoci", "bwrap", "setpriv", "ip", "unshare")
if os.geteuid() != 0:
    skip("the containers' network needs root")
if not IS_ISOLATED:
    subprocess.run([ROOT / "packaging/build_deb.sh", BUILD, SCRATCH, "-Znone"], check=True)
    built = subprocess.check_output([ROOT / "packaging/container/build_image.sh", *SCRATCH.glob("*.deb"), SCRATCH])
    os.environb[b"IMAGE_ARCHIVE"] = built.strip()
isolate()
ARCHIVE = os.environ["IMAGE_ARCHIVE"]
SERVICES = yaml.safe_load((ROOT / "packaging/container/compose.yaml").read_text())["services"]
MANUAL = (ROOT / "docs/containers.md").read_text()
NODES = [name for name in SERVICES if name != "secrets"]
FILES = SCRATCH / "bundle/rootfs"
HOSTS = Hosts(SCRATCH)


def unpack() -> None:
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(SCRATCH / "layout")
    subprocess.run(["umoci", "unpack", "--image", f"{SCRATCH}/layout:latest", FILES.parent], check=True)
    secrets = [path for path in (FILES / "etc/quorate").rglob("*") if path.is_file() and path.name != "hba.conf"]
    assert not secrets, secrets
    FILES.parent.chmod(0o755)
    (FILES / "etc/hosts").touch()  # A runtime mounts its own file there.


def volume(name: str, target: str) -> Path:
    """A new volume gets the owner and mode of the image's directory."""
    path = SCRATCH / "volumes" / name
    if not path.exists():
        path.parent.mkdir(exist_ok=True)
        subprocess.run(["cp", "-a", f"{FILES}{target}", path], check=True)
    return path


class Container:
    """A command of the image, which bubblewrap runs as the image's user in the network of `host`.

    As under Docker, the command is process 1 and sees only the image's files and its volumes. Its root is read-only.
    """

    def __init__(self, host: str, service: dict[str, Any], command: Sequence[str] = (), **more: str) -> None:
        process = json.loads((FILES.parent / "config.json").read_text())["process"]
        user = process["user"]
        assert user["uid"] != 0
        words = [*HOSTS.on(host), "setpriv", f"--reuid={user['uid']}", f"--regid={user['gid']}", "--clear-groups",
                 "bwrap", "--unshare-all", "--share-net", "--as-pid-1", "--hostname", host, "--chdir", process["cwd"],
                 "--ro-bind", str(FILES), "/", "--proc", "/proc", "--dev", "/dev", "--tmpfs", "/tmp",
                 "--ro-bind", str(HOSTS.file), "/etc/hosts", "--clearenv"]
        variables = dict(entry.split("=", 1) for entry in process["env"]) | service.get("environment", {}) | more
        for name, value in variables.items():
            words += ["--setenv", name, value]
        for source, target, *options in (entry.split(":") for entry in service["volumes"]):
            words += ["--ro-bind" if "ro" in options else "--bind", str(volume(source, target)), target]
        with open(SCRATCH / f"{host}.log", "a") as log:
            self.runtime = subprocess.Popen([*words, *(command or service.get("entrypoint") or process["args"])],
                                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, text=True)

    def output(self) -> str:
        """Waits until it has succeeded."""
        text = self.runtime.communicate()[0]
        assert self.runtime.returncode == 0, (self.runtime.returncode, text)
        return text

    def terminate(self) -> None:
        pid = self.runtime.pid
        os.kill(int(Path(f"/proc/{pid}/task/{pid}/children").read_text()), signal.SIGTERM)


def await_health(containers: dict[str, Container]) -> None:
    end = time.time() + 60 * SLOWER
    for name, container in containers.items():
        while Container(name, SERVICES[name], SERVICES[name]["healthcheck"]["test"][1:]).runtime.wait() != 0:
            assert time.time() < end and container.runtime.poll() is None, f"{name} does not get healthy"
            time.sleep(0.5)


def compose_up(first_address: int) -> dict[str, Container]:
    for number, name in enumerate(NODES, first_address):
        HOSTS.place(name, number)
    HOSTS.publish(HOSTS.addresses)
    Container(NODES[0], SERVICES["secrets"]).output()
    containers = {name: Container(name, SERVICES[name]) for name in NODES}
    await_health(containers)
    return containers


def compose_exec(*command: str, **variables: str) -> str:
    return Container(NODES[0], SERVICES[NODES[0]], command, **variables).output()


def stop(containers: dict[str, Container]) -> None:
    for container in containers.values():
        container.terminate()
    for container in containers.values():
        container.output()


def psql(host: str, text: str, password: str = "") -> str:
    return subprocess.check_output(["psql", "-XAtq", "-h", host, "-p", "26257", "-U", "postgres", "-c", text],
                                   env=os.environ | {"PGPASSWORD": password}, text=True).strip()


def three_nodes_of_the_manual() -> None:
    read_password, show_status = (line.split() for line in re.findall(r"compose exec quorate1 ([^)\n]*)", MANUAL))
    [query] = re.findall(r"^psql .* -c '(.*)'$", MANUAL, re.MULTILINE)
    running = compose_up(1)
    password = compose_exec(*read_password).strip()
    compose_exec("quorate", "node", "wait")
    assert sorted(row.split("|", 1)[1] for row in psql(NODES[0], query, password).split()) == [
        f"{name}:26357|t" for name in NODES]
    assert all(name in compose_exec(*show_status) for name in NODES)
    compose_exec("quorate", "sql", "-c", "CREATE TABLE t AS SELECT 7 AS n", PGPASSWORD=password)
    report = compose_exec("quorate", "debug", "zip", "/tmp/report.zip", PGPASSWORD=password)
    assert "are missing" not in report + (SCRATCH / f"{NODES[0]}.log").read_text()
    stop(running)

    running = compose_up(11)
    assert [psql(name, "TABLE t", password) for name in NODES] == ["7"] * 3
    stop(running)


def single_node_of_the_manual() -> None:
    [line] = re.findall(r"^docker run .*", MANUAL, re.MULTILINE)
    service = {"environment": dict(re.findall(r"-e (\w+)=(\S+)", line)), "volumes": ["single:/var/lib/quorate"]}
    running = {NODES[0]: Container(NODES[0], service)}
    await_health(running)
    assert psql(NODES[0], "SELECT count(*) FROM quorate.nodes") == "1"
    stop(running)


unpack()
three_nodes_of_the_manual()
single_node_of_the_manual()
