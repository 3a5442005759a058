#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""reference.py [--write]: fails if the pages in docs/reference/ differ from what the program says about its settings,
flags and metrics. With --write, it updates the pages instead.

On a page, the text between `<!-- generated: WHAT -->` and `<!-- end -->` comes from the running program.
The rest of the page is written by hand.
"""

import difflib
import http.client
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Callable, Iterator

from script import PROGRAM, ROOT, cluster

sys.path.append(str(ROOT / "packaging"))
import from_help  # noqa: E402

REGION = re.compile(r"(<!-- generated: (.*?) -->\n).*?(?=<!-- end -->)", re.S)
WHO_MAY_SET = {"user": "", "superuser": " Superusers only.", "sighup": " `ALTER SYSTEM` only."}


def markdown(text: str) -> str:
    return text.replace("|", "\\|").replace("<", "&lt;")


def sql_settings(port: str) -> list[dict[str, str]]:
    """The settings that have an effect, which are those with a description (sql/settings/setting_table.cc)."""
    query = """SELECT json_agg(s) FROM (
                   SELECT name, CASE source WHEN 'client' THEN boot_val ELSE current_setting(name) END AS value,
                          context, short_desc
                   FROM pg_settings WHERE short_desc <> '' ORDER BY lower(name)) s"""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PG")}
    answer = subprocess.check_output(["psql", "-XAt", "-h", "127.0.0.1", "-p", port, "-U", "postgres", "-c", query],
                                     env=environment)
    return list(json.loads(answer))


def settings_list(settings: list[dict[str, str]], own: bool) -> Iterator[str]:
    for setting in settings:
        if setting["name"].startswith("quorate.") == own:
            default = f" (`{setting['value']}`)" if setting["value"] else ""
            yield f"- `{setting['name']}`{default}: {markdown(setting['short_desc'])}{WHO_MAY_SET[setting['context']]}"


def flags_list(program: str) -> Iterator[str]:
    for option in next(from_help.commands(program, ["start"])).options:
        if "--help" not in option.names:
            placeholder = {"TEXT": "VALUE", "UINT": "N", "FLOAT": "N"}.get(option.placeholder, option.placeholder)
            usage = f"{option.names[-1]} {placeholder}".strip()
            default = f" (`{option.default}`)" if option.default else ""
            yield f"- `{usage}`{default}: {markdown(option.text)}"


def served_metrics(address: str) -> dict[str, str]:
    """The help text of each metric, by name."""
    connection = http.client.HTTPConnection(address)
    connection.request("GET", "/metrics")
    text = connection.getresponse().read().decode()
    metrics = dict(re.findall(r"^# HELP (\w+) (.+)", text, re.M))
    expected = set(re.findall(r"^# TYPE (\w+)", text, re.M))
    for folder in ROOT.iterdir():
        if folder.name not in ("build", "sim", "tests", ".git"):
            for source in [*folder.rglob("*.cc"), *folder.rglob("*.h")]:
                if not source.stem.endswith("_test"):
                    expected.update(re.findall(r'(?:counter|gauge)\(\s*"(quorate_\w+)', source.read_text()))
    if missing := sorted(expected - set(metrics)):
        sys.exit(f"FAILED: these metrics have no help text, or reference.py does not make them appear: {missing}")
    return metrics


def metrics_list(unlisted: dict[str, str], pattern: str) -> Iterator[str]:
    """Lists the metrics whose names begin with the pattern, and removes them from `unlisted`."""
    for name in sorted(unlisted):
        short = name.removeprefix("quorate_")
        if re.match(pattern, short):
            yield f"- `{short}`: {markdown(unlisted.pop(name))}"


def is_current(page: Path, generate: Callable[[str], Iterator[str]], write: bool) -> bool:
    old = page.read_text()
    new = REGION.sub(lambda region: region[1] + "".join(line + "\n" for line in generate(region[2])), old)
    if write:
        page.write_text(new)
    elif new != old:
        sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), str(page), "program"))
        print(f"FAILED: {page.name} is out of date. Run tests/e2e/manual/reference.py --write")
    return write or new == old


def main() -> int:
    options = sys.argv[1:]
    if options not in ([], ["--write"]):
        sys.exit("usage: reference.py [--write]")
    # Some metrics appear only when sessions have threads of their own, or after a checkpoint or a read from a slot.
    node = cluster.start_single("--cores", 2, "--spread", "always", "--measure-locks")
    node.sql("SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
    node.sql("SELECT count(*) FROM pg_logical_slot_peek_changes('s', NULL, NULL)")
    node.sql("CHECKPOINT")
    settings, unlisted = sql_settings(str(node.port)), served_metrics(node.http)
    lists = {"quorate-settings": settings_list(settings, own=True),
             "postgresql-settings": settings_list(settings, own=False),
             "flags": flags_list(str(PROGRAM))}
    pages = ROOT / "docs/reference"
    verdicts = [is_current(pages / "settings.md", lists.pop, bool(options)),
                is_current(pages / "metrics.md", lambda pattern: metrics_list(unlisted, pattern), bool(options))]
    if lists or unlisted:
        sys.exit(f"FAILED: the pages have no place for {[*lists, *unlisted]}")
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
