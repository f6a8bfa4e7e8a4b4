"""One application in real gunicorn, uWSGI and Celery, with the cluster of HOLDFAST_HTTP_ENDPOINTS.

ClientRuntimesIT runs this. The servers import this file too.
"""

import contextlib
import http.client
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import celery

import holdfast

FOLDER = Path(os.environ.get("FOLDER") or tempfile.mkdtemp())
locks = holdfast.connect(timeout=60)
locks.lock(f"start/{os.getpid()}").release()  # before the fork, and before gevent patches the worker
lock = locks.mutex(FOLDER.name, ttl=4, wait=120)
queue = celery.Celery(broker="filesystem://")
folders = "data_folder_in", "data_folder_out", "control_folder"
queue.conf.broker_transport_options = dict.fromkeys(folders, str(FOLDER))


@lock
def work():
    """The first call lasts longer than the TTL. Calls that overlap write the same number."""
    counter = FOLDER / "counter"
    count = int(counter.read_text())
    time.sleep(0.05 if count else 5)
    lock.held.check()
    counter.write_text(str(count + 1))


task = queue.task(name="work")(work)


def application(_, start_response):
    work()
    start_response("200 OK", [("Content-Length", "0")])
    return []


class Servers(unittest.TestCase):
    def check(self, command, call, sockets=()):
        counter = FOLDER / "counter"
        counter.write_text("0")
        variables = {**os.environ, "FOLDER": str(FOLDER), "C_FORCE_ROOT": "1"}
        server = subprocess.Popen(
            command.split(), cwd=Path(__file__).parent, env=variables, pass_fds=sockets, start_new_session=True
        )
        try:
            list(ThreadPoolExecutor(8).map(call, range(8)))
            end = time.monotonic() + 120
            while counter.read_text() != "8" or locks.get(lock.name):
                self.assertLess(time.monotonic(), end, f"{counter.read_text()} of 8 calls have counted")
                time.sleep(0.1)
        finally:
            os.killpg(server.pid, signal.SIGKILL)
            server.wait()

    def check_http(self, command):
        def request(_):
            with contextlib.closing(http.client.HTTPConnection(*listener.getsockname(), timeout=120)) as connection:
                connection.request("GET", "/")
                self.assertEqual(connection.getresponse().status, 200)

        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.check(command.format(f"fd://{listener.fileno()}"), request, [listener.fileno()])

    def test_gunicorn(self):
        self.check_http(sys.executable + " -m gunicorn -b {} -w 2 --threads 4 servers")

    def test_gunicorn_with_preload_and_gevent(self):
        self.check_http(sys.executable + " -m gunicorn -b {} -w 2 --preload -k gevent servers")

    def test_uwsgi(self):
        self.check_http("uwsgi_python3 --http-socket {} --master --processes 2 --enable-threads --module servers")

    def test_celery(self):
        queue.finalize()  # not thread-safe
        self.check(sys.executable + " -m celery -A servers.queue worker -c 2", lambda _: task.delay())


if __name__ == "__main__":
    unittest.main()
