"""Reads the exception tables of an x86-64 program, as GCC and BOLT write them, to tell whether tuning has kept them."""

import re
import subprocess
from collections import Counter
from pathlib import Path

# DWARF's encodings of numbers.
OMITTED, ULEB128, SDATA4 = 0xff, 0x01, 0x0b
INDEX_HEADER = b"\x01\x1b\x03\x3b"  # version 1, with offsets of four bytes


class Reader:
    """The tables lie in read-only segments, whose addresses are their places in the file."""

    def __init__(self, data: bytes, at: int) -> None:
        self.data, self.at = data, at

    def byte(self) -> int:
        self.at += 1
        return self.data[self.at - 1]

    def number(self, encoding: int = SDATA4) -> int:
        if encoding == ULEB128:
            low = self.byte()
            return low if low < 128 else low - 128 + 128 * self.number(ULEB128)
        assert encoding == SDATA4
        self.at += 4
        return int.from_bytes(self.data[self.at - 4:self.at], "little", signed=True)


def handlers(table: Reader) -> tuple[int, ...]:
    """The action of each place where an exception can land: a cleanup or a catch."""
    base, types = table.byte(), table.byte()
    assert base == OMITTED
    if types != OMITTED:
        table.number(ULEB128)
    encoding, size = table.byte(), table.number(ULEB128)
    end, found = table.at + size, set()
    while table.at < end:
        _, _, place, action = map(table.number, (encoding, encoding, encoding, ULEB128))
        found.add((action, place))
    return tuple(action for action, place in sorted(found) if place)


def symbols_of(program: Path) -> list[tuple[int, str]]:
    """A function may have several names, and private functions may share one."""
    lines = subprocess.check_output(["nm", "--no-sort", "--defined-only", program], text=True).splitlines()
    return [(int(words[0], 16), words[-1]) for words in map(str.split, lines)]


def with_aliases(names: set[str], program: Path) -> set[str]:
    symbols = symbols_of(program)
    addresses = {address for address, name in symbols if name in names}
    return names | {name for address, name in symbols if address in addresses}


def tables_of(program: Path) -> Counter[tuple[str, tuple[int, ...]]]:
    """The name and the handlers of each function that has a table. An empty table counts: it lets no exception pass."""
    data = program.read_bytes()
    segments = subprocess.check_output(["readelf", "-lW", program], text=True)
    base = int(re.findall(r"GNU_EH_FRAME +(\w+)", segments)[0], 16)
    assert data.startswith(INDEX_HEADER, base)
    index, tables = Reader(data, base + 8), {}
    for _ in range(index.number()):
        function = base + index.number()
        augmentation = Reader(data, base + index.number() + 16)
        if augmentation.byte() and (offset := augmentation.number()):
            tables[function] = handlers(Reader(data, augmentation.at - 4 + offset))
    return Counter((name, tables[address]) for address, name in symbols_of(program) if address in tables)
