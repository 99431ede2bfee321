"""pool_writer.py psycopg2|psycopg3|asyncpg CONNECTION_STRING FIRST_ROW

An application that inserts rows through the usual pool of a driver for Python.
t/814_runbooks_clients.pl describes what such a program does and prints.
"""

import asyncio
import sys
import threading
import time
from typing import Callable

WORKERS = 4
ROWS_PER_WORKER = 1_000_000
PAUSE_SECONDS = 0.1

Insert = Callable[[int], None]


def open_psycopg2(conninfo: str) -> Insert:
    # Debian's psycopg 2 and SQLAlchemy have no types.
    import psycopg2  # type: ignore[import]
    import sqlalchemy  # type: ignore[import]

    engine = sqlalchemy.create_engine("postgresql+psycopg2://", creator=lambda: psycopg2.connect(conninfo))

    def insert(row: int) -> None:
        with engine.begin() as connection:
            connection.exec_driver_sql("INSERT INTO written VALUES (%s)", (row,))

    return insert


def open_psycopg3(conninfo: str) -> Insert:
    import psycopg_pool

    pool = psycopg_pool.ConnectionPool(conninfo)

    def insert(row: int) -> None:
        with pool.connection() as connection:
            connection.execute("INSERT INTO written VALUES (%s)", (row,))

    return insert


def open_asyncpg(uri: str) -> Insert:
    # Nor has asyncpg.
    import asyncpg  # type: ignore[import]

    async def create_pool() -> asyncpg.Pool:
        return await asyncpg.create_pool(uri)

    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()

    # This pool connects at once, and the proxy may not have found the primary yet.
    while (creation := asyncio.run_coroutine_threadsafe(create_pool(), loop)).exception():
        time.sleep(PAUSE_SECONDS)
    pool = creation.result()

    def insert(row: int) -> None:
        asyncio.run_coroutine_threadsafe(pool.execute("INSERT INTO written VALUES ($1)", row), loop).result()

    return insert


def work(insert: Insert, first_row: int) -> None:
    for row in range(first_row, first_row + ROWS_PER_WORKER):
        try:
            insert(row)
            sys.stdout.write(f"{row} {time.time():.3f}\n")
            sys.stdout.flush()
        except Exception as error:
            sys.stderr.write(f"{row} {time.time():.3f} {error!r}\n")
        time.sleep(PAUSE_SECONDS)


def main(driver: str, where: str, first_row: str) -> None:
    insert = {"psycopg2": open_psycopg2, "psycopg3": open_psycopg3, "asyncpg": open_asyncpg}[driver](where)
    workers = [
        threading.Thread(target=work, args=(insert, int(first_row) + i * ROWS_PER_WORKER)) for i in range(WORKERS)
    ]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()


main(*sys.argv[1:])
