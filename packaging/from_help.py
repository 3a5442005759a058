#!/usr/bin/env python3
"""from_help.py PROGRAM SHARE: writes the man page, completions and an example configuration from PROGRAM's --help."""
import re
import subprocess
import sys
import textwrap
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

HELP_COLUMN = 30  # where CLI11 starts descriptions


@dataclass
class Entry:
    """An option, a positional argument or a subcommand."""
    names: list[str]
    value: str  # such as TEXT:{a,b}=a; empty for a switch
    text: str

    @property
    def choices(self) -> list[str]:
        found = re.search(r"\{(.*)\}", self.value)
        return found[1].split(",") if found else []

    @property
    def default(self) -> str:
        found = re.search(r"(?<!\()(?<!NAME)=(.*)", self.value)
        return found[1] if found else ""

    @property
    def placeholder(self) -> str:
        found = re.search(r"HOST:PORT|HOST\[:PORT]|NAME=VALUE|FILE|DIR|SIZE", self.value)
        found = found or re.match(r"\w+", self.value)
        return "|".join(self.choices) or (found[0] if found else "")


@dataclass
class Command:
    name: str
    text: str
    options: list[Entry]
    positionals: list[Entry]
    subcommands: list[Entry]


def section(help_text: str, title: str) -> list[Entry]:
    entries: list[Entry] = []
    for line in help_text.partition(f"\n{title}:\n")[2].split("\n\n")[0].splitlines():
        if line.startswith(" " * HELP_COLUMN):
            entries[-1].text = f"{entries[-1].text} {line.strip()}".strip()
        else:
            wrapped = f"{line}\n{' ' * HELP_COLUMN}" in help_text and "  " not in line.strip()
            cut = HELP_COLUMN if line[HELP_COLUMN - 1:HELP_COLUMN] == " " and not wrapped else len(line)
            names, _, value = line[:cut].strip().partition(" ")
            value = re.split(r"Needs:|Excludes:|\(Env:|\.\.\.( |$)|REQUIRED", value)[0].strip()
            entries.append(Entry(names.split(","), value, line[cut:].strip()))
    return entries


def commands(program: str, words: list[str]) -> Iterator[Command]:
    text = subprocess.run([program, *words, "--help"], stdout=subprocess.PIPE, text=True, check=not words).stdout
    subcommands = section(text, "Subcommands")
    if not words:  # the footer names the commands that have their own parser
        subcommands += [Entry([name], "", what) for name, what in re.findall(r"`quorate (\w+)` \((.*?)\)", text)]
    yield Command(" ".join(["quorate", *words]), " ".join(text.partition("Usage:")[0].split()),
                  section(text, "Options"), section(text, "Positionals"), subcommands)
    for subcommand in subcommands:
        yield from commands(program, words + subcommand.names[:1])


def roff(text: str) -> str:
    return "\\&" + text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq")


def man_page(tree: list[Command]) -> Iterator[str]:
    yield f".TH QUORATE 1\n.ad l\n.nh\n.SH NAME\nquorate \\- {tree[0].text.partition(': ')[2]}"
    yield ".SH SYNOPSIS\n.B quorate\nCOMMAND [OPTIONS]\n.SH COMMANDS"
    for command in tree[1:]:
        yield f".SS {command.name}\n{roff(command.text)}"
        for entry in command.positionals + command.options:
            if "--help" not in entry.names:
                value = roff(entry.placeholder).replace("|", "|\\:")
                yield f".TP\n\\fB{roff(', '.join(entry.names))}\\fR \\fI{value}\\fR"
                yield roff(entry.text + (f" (default: {entry.default})" if entry.default else ""))
    yield ".SH FILES\n/etc/quorate/quorate.toml, /var/lib/quorate, /usr/share/doc/quorate\n.SH SEE ALSO\n.BR psql (1)"


def quoted(words: list[str]) -> str:
    return " ".join("'" + word.replace("'", "'\\''") + "'" for word in words)


def candidates(tree: list[Command], described: bool) -> Iterator[str]:
    """Code for both shells. From the words `before` the cursor it fills `found`; if that is empty, files are meant."""
    yield '  local name=quorate word\n  local -a found\n  for word in "${before[@]}"; do'
    yield f'    case "$name $word" in {"|".join(quoted([c.name]) for c in tree)}) name="$name $word" ;; esac'
    yield '  done\n  case "$name:$word:$current" in'
    for command in tree:
        for option in command.options:
            for name in option.names if option.value else []:
                yield f"    '{command.name}:{name}:'*) found=({quoted(option.choices)}) ;;"
        plain = [] if command.positionals else command.subcommands or command.options
        for pattern, entries in ("*:-*", command.options), ("*", plain):
            words = [f"{name}:{entry.text}" if described else name for entry in entries for name in entry.names]
            yield f"    '{command.name}:'{pattern}) found=({quoted(words)}) ;;"
    yield "  esac"


def bash_completion(tree: list[Command]) -> Iterator[str]:
    yield '_quorate() {\n  local before=("${COMP_WORDS[@]:0:COMP_CWORD}") current=${COMP_WORDS[COMP_CWORD]}'
    yield from candidates(tree, described=False)
    yield '  COMPREPLY=()\n  for word in "${found[@]// /\\\\ }"; do'
    yield '    [[ $word != "$current"* ]] || COMPREPLY+=("$word")\n  done\n}\ncomplete -o default -F _quorate quorate'


def zsh_completion(tree: list[Command]) -> Iterator[str]:
    yield '#compdef quorate\n  local before=("${(@)words[1,CURRENT-1]}") current=$words[CURRENT]'
    yield from candidates(tree, described=True)
    yield "  if (($#found)); then _describe argument found; else _files; fi"


def configuration(tree: list[Command]) -> Iterator[str]:
    """The package's settings, then the other flags of `quorate start` as comments."""
    settings = Path(__file__).with_name("quorate.toml").read_text()
    yield settings.rstrip()
    for option in next(c for c in tree if c.name == "quorate start").options:
        key = option.names[-1].lstrip("-")
        if key in ("help", "config") or option.text.startswith("for tests") or f"{key} = " in settings:
            continue
        value = option.default or option.placeholder
        if not option.value.startswith("UINT"):
            value = f'"{value}"' if value else "false"
        yield "\n" + textwrap.indent(textwrap.fill(option.text, 98, break_on_hyphens=False), "# ")
        yield f"#{key} = {value}"


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    tree = list(commands(sys.argv[1], []))
    for name, lines in (("man/man1/quorate.1", man_page(tree)),
                        ("bash-completion/completions/quorate", bash_completion(tree)),
                        ("zsh/site-functions/_quorate", zsh_completion(tree)),
                        ("quorate/quorate.toml", configuration(tree))):
        path = Path(sys.argv[2], name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
