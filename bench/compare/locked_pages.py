"""Keeps a system's tables in memory during a run.

Some kernels take back page cache that is seldom used, though memory is free. That spares PostgreSQL's shared
buffers, but not Quorate's mapped store.
"""

import argparse
import contextlib
import ctypes
import mmap
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

TABLES = ("*/store/lmdb/data.mdb", "*/base/*/*")  # of Quorate, and of PostgreSQL
PIECE = 4 << 20  # small files, and less than this at the end of a file, are left out

libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_void_p
libc.mmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int, ctypes.c_int, ctypes.c_int, ctypes.c_long]
libc.mlock.argtypes = libc.munmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t]
MAP_FAILED = ctypes.c_void_p(-1).value


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--lock-pages", action="store_true",
                        help="keep the tables of the running system in memory, where the kernel takes back idle pages")


def if_asked(options: argparse.Namespace, directory: str) -> contextlib.AbstractContextManager[None]:
    return locked(directory) if options.lock_pages else contextlib.nullcontext()


def lock(path: Path, start: int, end: int, maps: contextlib.ExitStack) -> None:
    with open(path, "rb") as file:
        address = libc.mmap(None, end - start, mmap.PROT_READ, mmap.MAP_SHARED, file.fileno(), start)
    if address == MAP_FAILED:
        raise OSError(f"cannot map {path}: {os.strerror(ctypes.get_errno())}")
    maps.callback(libc.munmap, address, end - start)
    if libc.mlock(address, end - start) != 0 and path.stat().st_size >= end:
        raise OSError(f"cannot lock {path} in memory: {os.strerror(ctypes.get_errno())}; see ulimit -l")


@contextlib.contextmanager
def locked(directory: str) -> Iterator[None]:
    """What the files grow by is locked too, every two seconds. If that fails, the block raises at its end."""
    ends: dict[Path, int] = {}
    over = threading.Event()

    def lock_new_pages() -> None:
        for pattern in TABLES:
            for path in Path(directory).glob(pattern):
                with contextlib.suppress(FileNotFoundError):
                    start, end = ends.get(path, 0), path.stat().st_size // PIECE * PIECE
                    if end > start:
                        lock(path, start, end, maps)
                        ends[path] = end

    def follow() -> None:
        while not over.wait(2):
            lock_new_pages()

    with contextlib.ExitStack() as maps, ThreadPoolExecutor(1) as pool:
        lock_new_pages()
        following = pool.submit(follow)
        try:
            yield
        finally:
            over.set()
            following.result()
