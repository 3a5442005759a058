"""Prints the ten slowest tests of a run of ctest: slowest.py JUNIT_FILE"""

import sys
from xml.etree import ElementTree


def main() -> None:
    tests = [(float(t.get("time", 0)), t.get("name")) for t in ElementTree.parse(sys.argv[1]).iter("testcase")]
    if len(tests) > 1:
        print("Slowest tests:")
        for seconds, name in sorted(tests, reverse=True)[:10]:
            print(f"  {seconds:6.1f} s  {name}")


if __name__ == "__main__":
    main()
