"""The plot of `./dev bench scale`: for each workload, throughput over time while nodes are added."""

import dataclasses

WIDTH, PANEL_HEIGHT, TITLE_HEIGHT = 760, 200, 24
LEFT, RIGHT, TOP, BOTTOM = 60, WIDTH - 20, 30, PANEL_HEIGHT - 24  # of a panel's axes
HEADROOM = 1.2  # for the labels above the curve


@dataclasses.dataclass
class Phase:
    nodes: int
    rates: list[float]  # of each second
    measured_from: int
    rate: float  # the mean from then on


def text(x: float, y: float, words: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{words}</text>'


def line(points: list[tuple[float, float]], color: str, width: int = 1) -> str:
    path = " ".join(f"{x:.0f},{y:.0f}" for x, y in points)
    return f'<polyline points="{path}" fill="none" stroke="{color}" stroke-width="{width}"/>'


def panel(name: str, phases: list[Phase]) -> list[str]:
    rates = [rate for phase in phases for rate in phase.rates]
    highest, first = HEADROOM * max(rates), phases[0].rate

    def at(second: float, rate: float) -> tuple[float, float]:
        return LEFT + (RIGHT - LEFT) * second / len(rates), BOTTOM - (BOTTOM - TOP) * rate / highest

    parts = [text(LEFT, TOP - 8, f"{name}: transactions a second")]
    for times in range(int(highest / first) + 1):
        _, y = at(0, times * first)
        parts += [line([(LEFT, y), (RIGHT, y)], "#ddd"), text(LEFT - 6, y + 4, f"{times * first:,.0f}", "end")]
    parts.append(line([at(second + 0.5, rate) for second, rate in enumerate(rates)], "#2563eb"))
    begin = 0
    for phase in phases:
        end = begin + len(phase.rates)
        x, _ = at(end, 0)
        parts += [line([(x, TOP), (x, BOTTOM)], "#888"), text(x, BOTTOM + 16, f"{end} s", "middle"),
                  line([at(begin + phase.measured_from, phase.rate), at(end, phase.rate)], "#c2410c", 3),
                  text(x - 6, TOP + 12, f"{phase.nodes} nodes: {phase.rate / first:.2f} times", "end")]
        begin = end
    return parts


def plot(runs: dict[str, list[Phase]], title: str) -> str:
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {TITLE_HEIGHT + PANEL_HEIGHT * len(runs)}" '
             'font-family="sans-serif" font-size="12">', '<rect width="100%" height="100%" fill="white"/>',
             text(WIDTH / 2, 18, f"{title}. Thick lines are the measured means.", "middle")]
    for i, (name, phases) in enumerate(runs.items()):
        parts += [f'<g transform="translate(0 {TITLE_HEIGHT + PANEL_HEIGHT * i})">', *panel(name, phases), "</g>"]
    return "\n".join([*parts, "</svg>\n"])
