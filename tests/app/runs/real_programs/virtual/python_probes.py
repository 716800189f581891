"""A program for virtual time that runs the function named by its first line of input."""

import asyncio
import datetime
import os
import queue
import random
import secrets
import select
import socket
import subprocess
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path


def say(*words):
    print(*words, flush=True)


def randomness():
    class Item:
        def __init__(self, number):
            self.number = number

    say(random.random())
    say(random.Random().random())
    say(os.urandom(8).hex(), secrets.token_hex(4))
    say(uuid.uuid4())
    say(uuid.uuid1())
    say([item.number for item in {Item(number) for number in range(20)}])


def thread_order():
    lock, order = threading.Lock(), []

    def append(number):
        for _ in range(3):
            with lock:
                order.append(number)

    threads = [threading.Thread(target=append, args=(number,)) for number in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    say(order)


def waits():
    def elapsed(wait):
        started = time.monotonic()
        wait()
        say(round(time.monotonic() - started, 1))

    def get_from_queue():
        items = queue.Queue()
        threading.Timer(3, items.put, [1]).start()
        items.get(timeout=10)

    def spin():
        end = time.time() + 0.1
        while time.time() < end:
            pass

    elapsed(lambda: time.sleep(1))
    elapsed(lambda: threading.Event().wait(2))
    elapsed(get_from_queue)
    elapsed(lambda: select.select([sys.stdin], [], [], 4))
    elapsed(lambda: asyncio.run(asyncio.sleep(5)))
    elapsed(lambda: ThreadPoolExecutor().submit(time.sleep, 6).result())
    elapsed(spin)
    say(datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds"))


def read_from_asyncio_pipe():
    async def read():
        reader = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
        say((await reader.readline()).decode().strip())

    asyncio.run(read())


def read_in_executor():
    async def read():
        say((await asyncio.to_thread(sys.stdin.readline)).strip())

    asyncio.run(read())


def read_descriptor():
    say(os.read(0, 100).decode().strip())


def count_starts():
    with Path("starts").open("a", encoding="utf-8") as file:
        file.write("x")
    say(Path("starts").stat().st_size)


def open_socket():
    socket.socket()


def start_process():
    subprocess.run(["true"], check=True)


def compute_forever():
    while True:
        pass


def compute_briefly():
    sum(range(5_000_000))


def sleep_natively():
    import ctypes

    ctypes.CDLL(None).sleep(1)


def share_database():
    import sqlite3

    def write():
        began, database = time.monotonic(), sqlite3.connect("data.db")
        database.execute("BEGIN IMMEDIATE")
        time.sleep(1)
        database.commit()
        say(f"committed after {time.monotonic() - began:.0f} s")

    threading.Thread(target=write).start()
    write()


def raise_error():
    raise ValueError("no such key")


if __name__ == "__main__":
    globals()[input()]()
