"""A room of real processes on loopback, and what a command costs it. Linux only."""

import asyncio
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, NamedTuple

SECRET = "thebenchmarksownsecret"
WAIT_SECONDS = 300
#: Less than this through the relay in `QUIET_SECONDS` means that no copies are being made.
QUIET_BYTES = 300_000
QUIET_SECONDS = 2.5
BROWSER_FLAGS = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--remote-debugging-port=0",
]


class Cost(NamedTuple):
    answer: Any
    seconds: float
    #: The processor time of the busiest process.
    busiest: float
    moved: float


def processor_seconds(pids: Iterable[int]) -> list[float]:
    # Linux encodes the id of a process in that of its clock.
    return [time.clock_gettime(-8 * pid - 6) for pid in pids]


def use_only_idle_time(groups: list[int]) -> None:
    """Lets these process groups run only on idle cores. `nice` is too weak, as counting threads are nice themselves."""
    for task in Path("/proc").glob("[0-9]*/task/*"):
        thread = int(task.name)
        with contextlib.suppress(ProcessLookupError):
            if os.getpgid(thread) in groups:
                os.sched_setscheduler(thread, os.SCHED_IDLE, os.sched_param(0))


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def wait_for(what: str, is_so: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            if is_so():
                return
        time.sleep(0.25)
    raise SystemExit(f"waited in vain for {what}")


class SlowLink:
    """A proxy for a port. All its connections share one rate, in both directions."""

    def __init__(self, target: int, megabits: float) -> None:
        self.target = target
        self.seconds_per_byte = 8 / megabits / 1e6
        self.busy_until = 0.0
        loop = asyncio.new_event_loop()
        self.server = loop.run_until_complete(asyncio.start_server(self.connect, "127.0.0.1", 0))
        self.port = int(self.server.sockets[0].getsockname()[1])
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            answers, requests = await asyncio.open_connection("127.0.0.1", self.target)
            await asyncio.gather(self.copy(reader, requests), self.copy(answers, writer))

    async def copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while packet := await reader.read(8192):
                now = time.monotonic()
                self.busy_until = max(now, self.busy_until) + len(packet) * self.seconds_per_byte
                await asyncio.sleep(self.busy_until - now)
                writer.write(packet)
                await writer.drain()


class Room(contextlib.ExitStack):
    """A relay with `nodes` nodes of its own. Commands go to the relay, or to the first server that was added."""

    def __init__(self, program: str, nodes: int, parent: str | None = None) -> None:
        super().__init__()
        self.program = program
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(dir=parent, ignore_cleanup_errors=True)))
        self.pids: list[int] = []
        self.port = free_port()
        self.asked_port = self.port
        self.path = f"/r/lobby#{SECRET}"

        secret = self.folder / "secret"
        secret.write_text(SECRET)
        self.serve("relay", f"--listen=127.0.0.1:{self.port}", f"--nodes={nodes}", f"--secret-file={secret}")
        wait_for("the relay", lambda: urllib.request.urlopen(f"http://127.0.0.1:{self.port}/livez").status)
        self.token = re.findall(r"#(\S+)", self.run("link", "--until=1d"))[0]

    def spawn(self, *command: str) -> int:
        quiet = subprocess.DEVNULL
        process = subprocess.Popen(command, stdin=quiet, stdout=quiet, stderr=quiet, process_group=0)
        self.enter_context(process)
        self.callback(os.killpg, process.pid, signal.SIGKILL)
        self.pids.append(process.pid)
        return process.pid

    def serve(self, *arguments: str) -> int:
        name = f"machine{len(self.pids)}"
        return self.spawn(self.program, *arguments, f"--data={self.folder / name}", f"--machine={name}")

    def link(self, port: int) -> str:
        return f"http://127.0.0.1:{port}{self.path}"

    def add_servers(self, count: int) -> None:
        """Each has one counting thread."""
        node = ["node", f"--relay={self.link(self.port)}", "--threads=1"]
        self.asked_port = free_port()
        self.serve(*node, f"--http=127.0.0.1:{self.asked_port}")
        self.wait_for_members(1)
        for _ in range(1, count):
            self.serve(*node)
        self.wait_for_members(count)
        self.rest()

    def add_tab(self, link: str, core: int | None = None) -> int:
        """Opens the link in a browser of its own, which may be confined to one core."""
        profile = self.folder / f"browser{len(self.pids)}"
        confined = [] if core is None else ["taskset", "--cpu-list", str(sorted(os.sched_getaffinity(0))[core])]
        return self.spawn(*confined, os.environ["CHROMIUM"], *BROWSER_FLAGS, f"--user-data-dir={profile}", link)

    def run(self, *arguments: object) -> str:
        command = [self.program, *map(str, arguments), f"--relay={self.link(self.asked_port)}"]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    def members(self) -> list[Any]:
        listed = json.loads(self.run("status", "--json"))["members"]
        return [member for member in listed if member["role"] in ("leader", "follower", "learner")]

    def wait_for_members(self, count: int) -> None:
        wait_for(f"{count} members", lambda: len(self.members()) >= count)

    def forwarded(self) -> float:
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/metrics")
        request.add_header("Authorization", f"Bearer {self.token}")
        with urllib.request.urlopen(request) as response:
            metrics = response.read().decode()
        return sum(map(float, re.findall(r"(?m)^wordraft_relay_forwarded_bytes_total\S* (\S+)", metrics)))

    def rest(self) -> None:
        def is_quiet() -> bool:
            before = self.forwarded()
            time.sleep(QUIET_SECONDS)
            return self.forwarded() - before < QUIET_BYTES

        wait_for("the last copies", is_quiet)

    def store(self, folder: Path) -> None:
        self.run("documents", "add", folder, "--as=plain", f"--group={folder.name}", "--fields=year author")

    def measure(self, question: list[str], *folders: Path) -> Cost:
        selection = ",".join(f"group={folder.name}" for folder in folders)
        forwarded = self.forwarded()
        before = processor_seconds(self.pids)
        started = time.perf_counter()
        output = self.run(*question, "--json", f"--documents={selection}")

        seconds = time.perf_counter() - started
        busiest = max(end - start for start, end in zip(before, processor_seconds(self.pids), strict=True))
        return Cost(json.loads(output), seconds, busiest, self.forwarded() - forwarded)
