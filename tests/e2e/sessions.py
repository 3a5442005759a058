"""Sessions of one thread over libpq: several transactions that wait for each other, told in order.

    s = Session(port); s("UPDATE ..."); s.send("UPDATE ..."); s.waits(); s.result()

A result is the rows as lists of strings, a command's tag, or an Error with `state`, `message`, `detail` and `hint`.
"""

import ctypes
import ctypes.util
import select
import time

_pq = ctypes.CDLL(ctypes.util.find_library("pq") or "libpq.so.5")
for _name, _result, *_arguments in [
        ("PQconnectdb", ctypes.c_void_p, ctypes.c_char_p), ("PQstatus", ctypes.c_int, ctypes.c_void_p),
        ("PQtransactionStatus", ctypes.c_int, ctypes.c_void_p),
        ("PQerrorMessage", ctypes.c_char_p, ctypes.c_void_p), ("PQfinish", None, ctypes.c_void_p),
        ("PQsendQuery", ctypes.c_int, ctypes.c_void_p, ctypes.c_char_p), ("PQsocket", ctypes.c_int, ctypes.c_void_p),
        ("PQconsumeInput", ctypes.c_int, ctypes.c_void_p), ("PQisBusy", ctypes.c_int, ctypes.c_void_p),
        ("PQgetResult", ctypes.c_void_p, ctypes.c_void_p), ("PQresultStatus", ctypes.c_int, ctypes.c_void_p),
        ("PQresultErrorField", ctypes.c_char_p, ctypes.c_void_p, ctypes.c_int), ("PQclear", None, ctypes.c_void_p),
        ("PQntuples", ctypes.c_int, ctypes.c_void_p), ("PQnfields", ctypes.c_int, ctypes.c_void_p),
        ("PQgetvalue", ctypes.c_char_p, ctypes.c_void_p, ctypes.c_int, ctypes.c_int),
        ("PQcmdStatus", ctypes.c_char_p, ctypes.c_void_p), ("PQsetNoticeProcessor", None, ctypes.c_void_p, ctypes.c_void_p,
                                                            ctypes.c_void_p)]:
    _function = getattr(_pq, _name)
    _function.restype, _function.argtypes = _result, _arguments
_silent = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_char_p)(lambda _, __: None)


class _Notification(ctypes.Structure):
    _fields_ = [("channel", ctypes.c_char_p), ("pid", ctypes.c_int), ("payload", ctypes.c_char_p)]


_pq.PQnotifies.restype, _pq.PQnotifies.argtypes = ctypes.POINTER(_Notification), [ctypes.c_void_p]


class Error:
    def __init__(self, state, message):
        self.state, self.message = state, message

    def __repr__(self):
        return f"{self.state}: {self.message}"

    def __eq__(self, other):
        return self.state == other or self.message == other or repr(self) == other


class Session:
    def __init__(self, port, user="postgres", database="postgres"):
        self.port = port
        self.conn = _pq.PQconnectdb(f"host=127.0.0.1 port={port} user={user} dbname={database} connect_timeout=10".encode())
        if _pq.PQstatus(self.conn) != 0:
            raise RuntimeError(_pq.PQerrorMessage(self.conn).decode())
        _pq.PQsetNoticeProcessor(self.conn, _silent, None)

    def send(self, text):
        if not _pq.PQsendQuery(self.conn, text.encode()):
            raise RuntimeError(_pq.PQerrorMessage(self.conn).decode())
        self.sent = time.time()

    def ready(self, seconds):
        """Whether the answer is there within so many seconds."""
        until = time.time() + seconds
        while True:
            _pq.PQconsumeInput(self.conn)
            if not _pq.PQisBusy(self.conn):
                return True
            left = until - time.time()
            if left <= 0:
                return False
            select.select([_pq.PQsocket(self.conn)], [], [], left)

    def waits(self, seconds=0.3):
        return not self.ready(seconds)

    def result(self, seconds=20):
        """Of the last statement; `took` is the time since send()."""
        if not self.ready(seconds):
            raise RuntimeError(f"no answer within {seconds} s")
        self.took = time.time() - self.sent
        out = None
        while True:
            r = _pq.PQgetResult(self.conn)
            if not r:
                return out
            status = _pq.PQresultStatus(r)
            if status == 7:
                out = Error((_pq.PQresultErrorField(r, ord("C")) or b"08006").decode(),
                            (_pq.PQresultErrorField(r, ord("M")) or b"the connection was lost").decode())
                out.detail, out.hint = ((_pq.PQresultErrorField(r, ord(f)) or b"").decode() for f in "DH")
            elif status == 2:
                out = [[_pq.PQgetvalue(r, i, c).decode() for c in range(_pq.PQnfields(r))] for i in range(_pq.PQntuples(r))]
            else:
                out = _pq.PQcmdStatus(r).decode()
            _pq.PQclear(r)

    def __call__(self, text, seconds=20):
        self.send(text)
        return self.result(seconds)

    def notification(self, seconds=30):
        """The next payload; None if none comes in time or the connection ends."""
        until = time.time() + seconds
        while _pq.PQconsumeInput(self.conn) and time.time() < until:
            if found := _pq.PQnotifies(self.conn):
                payload = found.contents.payload.decode()
                _pq.PQfreemem(found)
                return payload
            select.select([_pq.PQsocket(self.conn)], [], [], 0.1)
        return None

    def in_block(self):
        return _pq.PQtransactionStatus(self.conn) in (2, 3)

    def in_failed_block(self):
        return _pq.PQtransactionStatus(self.conn) == 3

    def is_closed(self):
        return _pq.PQstatus(self.conn) != 0

    def close(self):
        if self.conn:
            _pq.PQfinish(self.conn)
        self.conn = None
