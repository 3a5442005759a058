"""A client that reconnects and retries, as an application would, and accepts only the errors that faults explain."""
import time
from typing import Any, Callable, Sequence, TypeVar

import psycopg2  # type: ignore[import]

from run import Run, Wrong, require

T = TypeVar("T")
Rows = list[tuple[Any, ...]]
Query = Callable[[str], Rows]

# After these errors the transaction has certainly not committed.
REFUSED = {"40001", "40P01", "53100", "55P03", "57P03"}
# After these it may have. A connection that breaks without a message counts as 08006.
UNKNOWN = {"08006", "08007", "40003", "57P01"}
# No fault lasts this long, and neither may the outage that it causes.
PATIENCE_SECONDS = 300


class Client:
    """`addresses` gives the servers among which each new connection chooses."""

    def __init__(self, run: Run, name: str, addresses: Callable[[], Sequence[str]], port: int,
                 database: str = "postgres", options: str = "") -> None:
        self._run, self._addresses = run, addresses
        self._random = run.random(f"connections of {name}")
        self._settings = dict(port=port, dbname=database, user="postgres", options=options, application_name=name,
                              connect_timeout=5, tcp_user_timeout=15000, keepalives_idle=5, keepalives_interval=2)
        self._connection: Any = None
        self.may_have_committed = False  # Whether an earlier attempt of the current work has an unknown outcome.

    def __call__(self, text: str, also_retry: Sequence[str] = ()) -> Rows:
        """Runs statements that do no harm when they run twice."""
        return self.retry(lambda query: query(text), also_retry)

    def retry(self, work: Callable[[Query], T], also_retry: Sequence[str] = ()) -> T:
        """Repeats the work until it meets no error."""
        self.may_have_committed = False
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                return work(self._query)
            except psycopg2.Error as error:
                self._recover(error, also_retry)
                require(time.monotonic() < deadline, f"no success for {PATIENCE_SECONDS} s: {error}")
                self._run.sleep(self._random.uniform(0.05, 0.5))

    def close(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection = None

    def _query(self, text: str) -> Rows:
        if not self._connection:
            self._connection = psycopg2.connect(host=self._random.choice(self._addresses()), **self._settings)
            self._connection.autocommit = True
        with self._connection.cursor() as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else []

    def _recover(self, error: Any, also_retry: Sequence[str]) -> None:
        if not self._connection:
            self._run.count("error while connecting")
            return
        state = error.pgcode or "08006"
        if state not in REFUSED | UNKNOWN | set(also_retry):
            raise Wrong(f"error {state}, which no fault explains: {error}")
        self._run.count(f"error {state}")
        self.may_have_committed |= state in UNKNOWN
        self.close()
