"""A small HTTP client and a counter of failures, for the scripts beside it."""

import collections
import concurrent.futures
import json
import os
import re
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any, Callable

failures: list[str] = []


class Client:
    def __init__(self, **headers: str) -> None:
        self.headers = {k.replace("_", "-"): v for k, v in headers.items()}
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())

    def __call__(self, method: str, path: str, body: Any = None, form: Any = None) -> Any:
        headers, data = dict(self.headers), None
        if body is not None:
            data, headers["Content-Type"] = json.dumps(body).encode(), "application/json"
        if form is not None:
            data = urllib.parse.urlencode(form).encode()
        request = urllib.request.Request(os.environ["BASE"] + path, data, headers, method=method)
        try:
            with self.opener.open(request, timeout=60) as response:
                text = response.read().decode(errors="replace")
                return json.loads(text) if text and "json" in response.headers.get("Content-Type", "") else text
        except urllib.error.HTTPError as e:
            raise RuntimeError(f"HTTP {e.code} " + " ".join(e.read().decode(errors="replace").split())[:200]) from None


def check(title: str, action: Callable[[], Any]) -> None:
    """One thing that a user does. False or an exception is a failure."""
    try:
        if action() is False:
            raise RuntimeError("unexpected answer")
    except Exception as e:
        failures.append(title)
        print(f"# {title}: {e}", flush=True)


def together(title: str, action: Callable[[int], Any], count: int) -> list[Any]:
    """action(0) to action(count - 1) on four threads. Gives the results of those that worked."""
    start = time.time()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        calls = [pool.submit(action, i) for i in range(count)]
    errors = collections.Counter(re.sub(r"(?<!HTTP )\b\d{1,4}\b", "N", str(call.exception()))[:170]
                                 for call in calls if call.exception())
    failures.extend(errors)
    print(f"# {title}: {errors.total()} of {count} failed, {time.time() - start:.1f} s",
          *[f"[{n}x {e}]" for e, n in errors.most_common(1)], flush=True)
    return [call.result() for call in calls if not call.exception()]


def done() -> None:
    sys.exit(1 if failures else 0)
