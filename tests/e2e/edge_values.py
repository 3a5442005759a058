"""Ordinary and extreme values of each type, by typname, for random_expressions.py."""

import itertools

VALUES = {name: texts.split("|") for name, texts in {
    "bool": "t|f",
    "int2": "0|1|-1|2|7|32767|-32768",
    "int4": "0|1|-1|2|3|-5|8|24|33|100|2147483647|-2147483648",
    "int8": "0|1|-1|10|255|4294967296|9223372036854775807|-9223372036854775808",
    "oid": "0|23|4294967295",
    "numeric": "0|1|1.00|-1.50|2.5|10|0.0001|12345678901234567890.123456789|NaN|Infinity|-Infinity",
    "float4": "0|1|1.5|-2.5|-0|3.4e38|1e-45|NaN|Infinity|-Infinity",
    "float8": "0|1|0.1|-2.5|45|-0|1.7976931348623157e308|5e-324|NaN|Infinity|-Infinity",
    "text": "|a|b|abc abc|A,b,,c|漢字|%|_b%|  x  |(a)b*|[]|(]|-12|day|epoch|hour|UTC|hex|g|it's",
    "varchar": "|a|a |12",
    "bpchar": "|a|a  |B",
    "name": "|a|abc",
    "char": "|a|Z",
    "bytea": r"\x|\x00|\x61|\xdeadbeef00ff",
    "uuid": "00000000-0000-0000-0000-000000000000|a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
    "date": "2024-02-29|2024-03-01|1999-12-31|0001-01-01 BC|5874897-12-31|infinity|-infinity",
    "time": "00:00|12:34:56.789|24:00",
    "timetz": "00:00+00|01:00+01|24:00-15:59|12:00:00.5+05:30",
    "timestamp": "2024-02-29 12:34:56.789|2000-01-01|0044-03-15 BC|200000-12-31 23:59:59|infinity|-infinity",
    "timestamptz": "2024-10-27 02:30+02|2000-01-01 00:00+00|0044-03-15 00:00+00 BC|infinity|-infinity",
    "interval": "0|1 mon -1 day|1.5 hours|1 day|24 hours|-00:00:00.000001|1000 years",
    "json": 'null|[]|{}|{"a": [1, {"b": null}], "a": 2}|"a"|[1, "a", [2]]|1.50',
    "jsonb": 'null|[]|{}|{"a": [1, {"b": null}], "c": 2}|"a"|[1, "a", [2]]|1.50|true',
    "bit": "|0|1|101|110|1010|00000000|10100000|101000001|xFFFFFFFF|x8000000000000001",
    "cidr": "0/0|10|10.1/16|10.1.2.128/25|192.168.1|224|0x0a01|::/0|2001:db8::/32|1:0:0:2::/64|::ffff:1.2.3.0/120",
    "inet": "0.0.0.0|10.1.2.3|10.1.2.3/8|10/8|10.1.2.200/25|255.255.255.255|::|::1|2001:db8::1/32|::1.2.3.4|"
            "1:0:2:3:4:5:6:7|ffff:0:0:1::ffff/127",
    "macaddr": "08:00:2b:01:02:03|0800.2b01.0204|ffffff-ffffff|000000000000",
    "macaddr8": "08:00:2b:01:02:03|08-00-2b-01-02-03-04-05|ffffffffffffffff",
    "money": "0|1.01|$1,000|(12.345)|-120.15|113|92233720368547758.07|-92233720368547758.08",
    "pg_lsn": "0/0|0/1|16/B374D848|FFFFFFFF/FFFFFFFF",
    "tid": "(0,0)|(0,1)|(256,2)|(4294967295,65535)",
    "point": "(0,0)|1,1|(2,1)|(-3,4)|(0.5,2)|(10,10)",
    "box": "(0,0),(2,2)|((1,3),(3,1))|2,0,4,2|(1,1),(1,1)|(-5,-5,5,5)",
    "circle": "<(0,0),5>|((1,1),1)|3,1,1|<(10,10),0>",
    "polygon": "((0,0),(4,0),(4,4),(0,4))|(4,4),(4,0),(0,0),(0,4)|(1,1,3,1,2,3)|((0,0),(4,0),(4,4),(2,2),(0,4))|"
               "((6,0),(8,0),(7,9))",
    "path": "[(0,0),(3,4)]|((0,0),(1,0),(1,1))|1,2",
    "lseg": "[(0,0),(3,4)]|1,1,1,1",
    "line": "{1,-1,0}|[(0,1),(2,5)]|(1,0),(1,1)",
}.items()}
VALUES["varbit"] = VALUES["bit"]

# The prefix of a range type's name: its subtype, and bounds in ascending order.
RANGES = {
    "int4": ("int4", ["-2147483648", "1", "2", "8"]),
    "int8": ("int8", ["-1", "0", "10", "9223372036854775806"]),
    "num": ("numeric", ["-1.50", "1", "2.5", "NaN"]),
    "date": ("date", ["-infinity", "2024-02-29", "2024-03-01", "infinity"]),
    "ts": ("timestamp", ["-infinity", "2000-01-01", "2024-02-29 12:34:56.789"]),
    "tstz": ("timestamptz", ["2000-01-01", "2024-10-27 02:30+02", "infinity"]),
}
for prefix, (_, bounds) in RANGES.items():
    pairs = list(itertools.combinations([""] + bounds + [""], 2)) + [(b, b) for b in bounds]
    ranges = ["empty"] + [f"{left}{a},{b}{right}" for a, b in pairs for left in "[(" for right in ")]"]
    VALUES[prefix + "range"] = ranges
    VALUES[prefix + "multirange"] = ["{}"] + [f"{{{a},{b}}}" for a, b in zip(ranges, reversed(ranges))]

for name, values in list(VALUES.items()):
    a, b = ('"' + v.replace("\\", "\\\\").replace('"', '\\"') + '"' for v in (values[1], values[-1]))
    layouts = ["{}", "{%(a)s}", "{%(b)s,NULL,%(a)s}", "[0:1]={%(a)s,%(b)s}", "{{%(a)s,%(b)s},{%(b)s,%(b)s}}"]
    VALUES["_" + name] = [layout.replace(",", ";" if name == "box" else ",") % {"a": a, "b": b} for layout in layouts]
