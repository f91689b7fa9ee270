"""Draws speed-ups over the number of servers as SVG, with both axes logarithmic."""

from math import log2

#: For each curve, the speed-up by number of servers.
Curves = dict[str, dict[int, float]]

#: The label, colour and dashes of each curve.
STYLES = {
    "simulated": ("words, 1 GB: a simulation", "#0b62a4", "6 5"),
    "growing": ("words, 100 MB for each server", "#7a3fa0", "none"),
    "words": ("words, 250 MB", "#0b62a4", "none"),
    "phrases": ("phrases, 24 MB", "#1a7f4b", "none"),
    "Dask": ("Dask: words, 250 MB", "#b4530a", "none"),
}


def x_of(servers: float) -> int:
    return round(60 + 68 * log2(servers))


def y_of(speed_up: float) -> int:
    return round(156 - 28 * log2(speed_up))


def label(x: int, y: int, text: object, anchor: str) -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}">{text}</text>'


def plot(curves: Curves) -> str:
    shapes = [
        label(16, 24, "Times as fast as one local thread", "start"),
        label(332, 376, "servers with one thread", "middle"),
    ]
    for exponent in range(-6, 5):
        y = y_of(2**exponent)
        shapes.append(f'<path d="M{x_of(1)} {y}H{x_of(256)}" stroke="{"#ddd" if exponent else "#555"}"/>')
        shapes.append(label(50, y + 4, 2**exponent if exponent >= 0 else f"1/{2**-exponent}", "end"))
    shapes += [label(x_of(2**exponent), 348, 2**exponent, "middle") for exponent in range(9)]

    for number, name in enumerate(name for name in STYLES if name in curves):
        title, colour, dashes = STYLES[name]
        points = [(x_of(servers), y_of(speed_up)) for servers, speed_up in curves[name].items()]
        line = "L".join(f"{x} {y}" for x, y in points)
        legend = 198 + 28 * number
        stroke = f'fill="none" stroke="{colour}" stroke-width="2" stroke-dasharray="{dashes}"'
        shapes += [f'<path d="M{line}M380 {legend}h30" {stroke}/>', label(418, legend + 4, title, "start")]
        shapes += [f'<circle cx="{x}" cy="{y}" r="3" fill="{colour}"/>' for x, y in points]

    start = '<svg xmlns="http://www.w3.org/2000/svg" width="630" height="390" font-family="sans-serif" font-size="13">'
    return "\n".join([start, '<rect width="630" height="390" fill="white"/>', *shapes, "</svg>\n"])
