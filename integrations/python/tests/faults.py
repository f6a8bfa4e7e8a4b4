"""Tests with fake nodes, for faults that real nodes do not show on demand."""

import asyncio
import http.client
import json
import os
import socket
import sqlite3
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest.mock import patch
from urllib.parse import urlsplit

import holdfast
import holdfast.aio
from holdfast._acquire import Acquire
from holdfast._addresses import AddressList
from holdfast._call_limit import CallLimit
from holdfast._connections import Connection
from holdfast._failures import Failures
from holdfast._names import Names
from holdfast._race import STEPS, Race, Retry
from holdfast._route import Route
from holdfast.guard import fenced_update

GRANT = 200, {"header": {}, "granted": {"token": "7"}}
IDENTITY = "0123456789abcdef"
OWN, RESTORED, FOREIGN = "1" * 16 + IDENTITY, "2" * 16 + IDENTITY, "3" * 32


def in_cluster(cluster_id, epoch):
    """The token shows which epoch has granted a lock."""
    return 200, {"header": {"clusterId": cluster_id, "epoch": str(epoch)}, "granted": {"token": str(epoch + 1)}}


class Faults(unittest.TestCase):
    def node(self, answer, accept=lambda connection: connection, address=("127.0.0.1", 0)):
        requests = self.requests = []

        class Handler(BaseHTTPRequestHandler):
            def setup(self):
                self.request = accept(self.request)
                super().setup()

            def finish(self):
                super().finish()
                self.request.close()

            def do_POST(self):
                requests.append((self.path, self.headers, self.rfile.read(int(self.headers.get("Content-Length", 0)))))
                status, body = answer(self.path)
                if self.path == "/v1/node" and "header" in body:
                    body = {"nodeId": "n1", "serving": True, **body["header"]}
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            do_GET = do_POST

            def log_message(self, *_):
                pass

        server = ThreadingHTTPServer(address, Handler)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def test_a_connection_reads_the_answers_of_nodes_and_of_proxies_one_after_the_other(self):
        head = b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n"
        ours, theirs = socket.socketpair()
        with closing(Connection(urlsplit("http://lock-1:80"), 9, None, None)) as connection, theirs:
            connection.sock = ours
            large = b"[" + b" " * 20_000 + b"]"
            for response, expected, is_usual in (
                (head + b"cache-control: no-store\r\ncontent-length: 2\r\n\r\n{}", (200, b"{}"), True),
                (head + b"content-length: 20002\r\n\r\n" + large, (200, large), False),
                (head + b"transfer-encoding: chunked\r\n\r\n1\r\n{\r\n1\r\n}\r\n0\r\n\r\n", (200, b"{}"), False),
                (b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 1\r\n\r\nx", (502, None), False),
                (head + b"connection: close\r\ncontent-length: 2\r\n\r\n{}", (200, b"{}"), False),
            ):
                theirs.sendall(response)
                with patch("http.client.parse_headers", wraps=http.client.parse_headers) as slow_parser:
                    connection.send_request("/v1/a", "", b"[]", 9)
                    self.assertEqual(connection.receive(9), expected)
                self.assertEqual(slow_parser.called, not is_usual)
                request = theirs.recv(999)
                self.assertRegex(request, rb"(?s)^POST /v1/a HTTP/1.1\r\nHost: lock-1\r\n.*Length: 2\r\n\r\n\[]$")
            self.assertIsNone(connection.sock)

    def test_the_first_call_of_a_program_passes_a_silent_node(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            addresses = f"127.0.0.1:{silent.getsockname()[1]}", self.node(lambda _: GRANT)

            async def run():
                async with holdfast.aio.connect(*addresses) as locks:
                    return await asyncio.wait_for(locks.lease("a", ttl=600), 2.9)

            self.assertEqual(asyncio.run(run()), 7)

    def test_the_end_of_the_program_frees_a_lock_unless_its_work_can_continue_and_reports_no_loss(self):
        child = "subprocess.Popen(['cat'], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)"
        for code, releases, message in (
            ("held.release()", 1, ""),
            ("", 1, ""),
            ("ended = subprocess.Popen('true'); os.waitid(os.P_PID, ended.pid, os.WEXITED | os.WNOWAIT)", 1, ""),
            ("subprocess.run('true'); locks.mutex('b', ttl=600).acquire(); locks.lease('c', ttl=600)", 2, ""),
            ("exec('def work():\\n with held: yield'); suspended = work(); next(suspended)", 0, ""),
            ("threading.Thread(target=threading.Event().wait, name='pay', daemon=True).start()", 0, "the thread pay"),
            (f"child = {child}", 0, "a child process"),
        ):
            paths = []
            node = self.node(lambda path, paths=paths: paths.append(path) or GRANT)
            program = f"import holdfast, os, subprocess, threading; locks = holdfast.connect('{node}', timeout=60)"
            program += f"; held = locks.lock('a', ttl=600); held.on_lost(lambda _: os._exit(7)); {code}"
            run = subprocess.run([sys.executable, "-B", "-c", program], check=True, capture_output=True, text=True)
            expected = message and f"a stays taken until it expires, because {message} can still work\n"
            self.assertEqual((sum("release" in it for it in paths), run.stderr), (releases, expected), code)

    def test_a_cancellation_after_the_grant_ends_the_renewals_although_its_request_fails(self):
        node = self.node(lambda path: (403, {"reason": "ACCESS_DENIED"}) if "give-up" in path else GRANT)
        with holdfast.connect(node, timeout=60) as locks:
            acquire = Acquire(locks._process(), ["a"], ttl=600)
            held = holdfast.Held(acquire.run())
            with self.assertLogs("holdfast"):
                acquire.cancel()
            self.assertFalse(held.is_held)

    def test_a_known_node_is_reached_at_each_of_its_addresses_while_no_name_server_answers(self):
        port, look_up = self.node(lambda _: GRANT).split(":")[1], socket.getaddrinfo
        answers, ended = threading.Semaphore(1), threading.Event()
        self.addCleanup(ended.set)

        def name_server(name, *arguments, **options):
            if not name.endswith(".invalid"):
                return look_up(name, *arguments, **options)
            if not answers.acquire(blocking=False):
                ended.wait()
            return [*look_up("127.0.0.2", None), *look_up("127.0.0.1", None)]

        with patch("socket.getaddrinfo", name_server), patch("holdfast._names._MAX_AGE", 0):
            known = holdfast.connect(f"known.invalid:{port}", timeout=60)
            self.assertEqual([known.lease(it, ttl=600) for it in "ab"], [7, 7])
            with self.assertRaisesRegex(holdfast.Unavailable, "no name server has answered for new.invalid"):
                holdfast.connect(f"new.invalid:{port}", timeout=1).leader("a")

    def test_a_client_leaves_an_address_of_a_name_whose_node_answers_but_does_not_serve(self):
        port, look_up = int(self.node(lambda _: GRANT).split(":")[1]), socket.getaddrinfo
        self.node(lambda _: (503, {"reason": "NO_LEADER"}), address=("127.0.0.2", port))

        def name_server(name, *arguments, **options):
            if name == "shared.invalid":
                return [*look_up("127.0.0.2", None), *look_up("127.0.0.1", None)]
            return look_up(name, *arguments, **options)

        with patch("socket.getaddrinfo", name_server):
            self.assertEqual(holdfast.connect(f"shared.invalid:{port}", timeout=20).lease("a", ttl=600), 7)

    def test_a_connection_is_not_used_after_an_interim_or_foreign_answer(self):
        final = b'HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 14\r\n\r\n{"header": {}}'
        nodes = holdfast.connect("lock-1:80")._nodes
        address = nodes.addresses.first
        for response, is_kept in (
            (final, True),
            (b"HTTP/1.1 103 Early Hints\r\n\r\n", False),
            (b"HTTP/1.1 100 Continue\r\n\r\n" + final, False),
            (final.replace(b"header", b"others"), False),
        ):
            route, connection = Route(), Connection(address.url, 9, None, None)
            connection.sock, theirs = socket.socketpair()
            route.idle[address] = [connection]
            with closing(route), theirs, suppress(Retry):
                theirs.sendall(response)
                try:
                    nodes._exchange(route, address, "lock", None, 9)
                finally:
                    self.assertEqual(bool(route.idle[address]), is_kept, response)

    def race(self, send, delay):
        addresses = AddressList([urlsplit(f"http://{it}") for it in "abc"], Names([]), lambda _: True)
        addresses.learn(addresses.first, {"nodeId": "n1"})
        asked, renewed = [], []

        def ask(address):
            asked.append(address.url.netloc)
            return send(asked.copy())

        race = Race(addresses, delay, ask, lambda it, _: renewed.append(it.url.netloc), lambda *_: None)
        return race.run(lambda: False), addresses, asked, renewed

    def test_a_race_passes_silent_addresses_and_asks_a_load_balancer_again_on_a_new_connection(self):
        ended = threading.Event()
        self.addCleanup(ended.set)
        for attempts, winner in (3, "c"), (4, "a"):
            won, addresses, _, renewed = self.race(lambda asked, n=attempts: len(asked) == n or ended.wait(), 0.1)
            self.assertEqual((won[0].url.netloc, addresses.first), (winner, won[0]))
            self.assertEqual(renewed[: attempts - 1], list("bca")[: attempts - 1])

    def test_without_a_leader_a_race_sends_at_most_one_request_in_each_step(self):
        def refuse(_):
            raise Retry("no leader")

        won, _, asked, _ = self.race(refuse, 0.02)
        self.assertIsNone(won)
        self.assertEqual(set(asked), set("abc"))
        self.assertLessEqual(len(asked), 3 + STEPS - 1)

    def test_the_first_call_leaves_no_thread_that_could_hang_the_child_of_a_fork(self):
        endpoints, before = [self.node(lambda _: GRANT) for _ in range(3)], set(threading.enumerate())
        with patch.multiple("holdfast._search", _MIN_OPINION=60, _MAX_STATUS=60, race_delay=lambda *_: 60):
            holdfast.connect(*endpoints, timeout=60).leader("a")
        started = [it.name for it in set(threading.enumerate()) - before]
        self.assertEqual([it for it in started if it.startswith("holdfast-")], [])

    def test_the_success_of_another_service_is_not_an_answer(self):
        other, node = self.node(lambda _: (200, {})), self.node(lambda _: (200, {"header": {}, "current": {}}))
        self.assertTrue(holdfast.connect(other, node, timeout=60).check("a", 7))

    def test_the_request_after_a_denial_goes_to_the_next_node(self):
        wrong = self.node(lambda _: (403, {"reason": "WRONG_HOST"}))
        locks = holdfast.connect(wrong, self.node(lambda _: GRANT), timeout=60)
        self.assertRaises(holdfast.Denied, locks.leader, "a")
        self.assertIsNone(locks.leader("a"))

    def test_the_lease_time_does_not_come_from_a_node_that_is_catching_up(self):
        answers = {
            "/v1/node": (200, {"nodeId": "n1", "serving": False, "leaseTime": "1"}),
            "/v1/members": (200, {"header": {"leaseTime": "90"}}),
        }
        holdfast.connect(self.node(lambda path: answers.get(path, GRANT)), timeout=60).lease("a", ttl=600)
        self.assertEqual(json.loads(self.requests[-1][2])["tag"]["issuedAt"], "90")

    def test_a_client_changes_only_to_a_higher_epoch_of_its_cluster_and_loses_its_locks(self):
        answers = [in_cluster(OWN, 5)]
        with holdfast.connect(self.node(lambda _: answers[0]), timeout=60) as locks:
            held = locks.lock("a", ttl=600)
            self.assertEqual(self.requests[-1][1]["Holdfast-Cluster-Id"], OWN)
            locks._process().timeout = 1
            for answers[0], problem in (in_cluster(FOREIGN, 9), f"not to {IDENTITY}"), (in_cluster(RESTORED, 4), "epoch"):
                self.assertRaisesRegex(holdfast.Unavailable, f"{problem}|timed out|no answer yet", locks.leader, "a")
                self.assertTrue(held.is_held)
            answers[0], locks._process().timeout = in_cluster(RESTORED, 6), 60
            self.assertEqual(locks.lease("b", ttl=600), 7)
            self.assertRaisesRegex(holdfast.LockLost, "restored from a backup", held.check)

    def test_a_new_client_takes_a_lock_only_from_the_highest_epoch_of_one_cluster(self):
        old, new, foreign = (self.node(lambda _, it=it: in_cluster(*it)) for it in ((OWN, 0), (RESTORED, 6), (FOREIGN, 9)))

        def token(*endpoints, **settings):
            with patch.multiple("holdfast._search", _MIN_OPINION=60, _MAX_STATUS=60):
                return holdfast.connect(*endpoints, timeout=60, **settings).lease("a", ttl=600)

        self.assertEqual([token(old, new), token(foreign, old, cluster_identity=IDENTITY)], [7, 1])
        self.assertRaisesRegex(holdfast.InvalidArgument, "one cluster only", token, old, foreign)
        self.assertRaisesRegex(holdfast.InvalidArgument, f"not to {IDENTITY}", token, foreign, cluster_identity=IDENTITY)
        self.assertRaisesRegex(holdfast.InvalidArgument, "16 digits", token, old, cluster_identity="prod")

    def test_the_next_attempt_continues_a_handshake_that_waits_at_the_node(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        pem, key = f"{folder.name}/node.pem", f"{folder.name}/node.key"
        command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*command.split(), "-out", pem, "-keyout", key], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem, key)
        its_turn, handshakes = threading.Event(), []

        def accept(connection):
            handshakes.append(connection)
            its_turn.wait()
            return context.wrap_socket(connection, server_side=True)

        node = self.node(lambda _: GRANT, accept)
        self.addCleanup(its_turn.set)
        locks = holdfast.connect(node, tls_ca=pem, timeout=0.3)
        for _ in range(2):
            self.assertRaises(holdfast.Unavailable, locks.get, "a")
        self.assertLessEqual(len(handshakes), 1)

        its_turn.set()
        locks._process().timeout = 60
        self.assertIsNone(locks.get("a"))
        self.assertEqual(len(handshakes), 2)  # this node closes the connection after its status

    def test_callers_wait_beyond_their_timeout_while_calls_are_answered_and_a_release_passes_them(self):
        failures = Failures()
        limit, order, clock = CallLimit(1, failures), [], [0.0]

        def call(name, max_wait, is_urgent=False):
            with limit.permit(0, 0.01, max_wait, is_urgent):
                order.append(name)

        with patch("holdfast._call_limit.now", lambda: clock[0]), ThreadPoolExecutor(4) as threads:
            with limit.permit(0, 60):
                calls = []
                for arguments in ("first", 600), ("second", 600), ("limited", 1), ("release", 600, True):
                    calls.append(threads.submit(call, *arguments))
                    while len(limit._urgent) + len(limit._others) < len(calls):
                        time.sleep(0.001)
                failures.answered_at = clock[0] = 30
                self.assertRegex(str(calls[2].exception()), "too many requests")
            self.assertEqual([it.exception() for it in calls[:2]], [None, None])
            with limit.permit(30, 60):
                clock[0] = 31
                self.assertRaisesRegex(holdfast.Unavailable, "no node answers", call, "late", 600)
        self.assertEqual(order, ["release", "first", "second"])

    def test_a_release_of_a_task_passes_the_calls_that_wait_for_a_thread(self):
        order, resumed = [], threading.Event()

        async def run():
            threads = holdfast.aio._Threads(1)
            calls = [threads.run(resumed.wait), threads.run(lambda: order.append("acquire"))]
            calls.append(threads.run(lambda: order.append("release"), is_urgent=True))
            resumed.set()
            await asyncio.gather(*calls)

        asyncio.run(run())
        self.assertEqual(order, ["release", "acquire"])

    def test_a_lease_that_expires_before_its_release_arrives_was_not_lost(self):
        def answer(path):
            if "release" in path:
                held._lease.deadline = 0
                return 200, {"header": {}, "notHeld": {}}
            return GRANT

        with holdfast.connect(self.node(answer), timeout=60) as locks:
            held = locks.lock("a", ttl=600)
            held.release()

    def test_a_step_of_the_wall_clock_ends_no_lock(self):
        with holdfast.connect(self.node(lambda _: GRANT), timeout=60) as locks:
            later = time.time() + 3600
            with locks.lock("a", ttl=600) as held, patch("time.time", return_value=later):
                self.assertTrue(held.is_held)

    def test_a_token_file_can_have_comments_but_no_utf_16(self):
        endpoint = self.node(lambda _: (200, {"header": {}, "current": {}}))
        for encoding in ("utf-8", "utf-8-sig", "latin-1"):
            with tempfile.NamedTemporaryFile() as file:
                file.write("# für den Shop\r\nfirst#token # Jürgen\r\nsecond\r\n".encode(encoding))
                file.flush()
                holdfast.connect(endpoint, access_token_file=file.name, timeout=60).check("a", 7)
                self.assertEqual(self.requests[-1][1]["Authorization"], "Bearer first#token")
        with tempfile.NamedTemporaryFile("w", encoding="utf-16") as wide:
            print("token", file=wide, flush=True)
            with self.assertRaisesRegex(holdfast.InvalidArgument, "UTF-8"):
                holdfast.connect(endpoint, access_token_file=wide.name)

    def test_the_previous_token_is_sent_while_its_file_is_being_replaced(self):
        endpoint = self.node(lambda _: (200, {"header": {}, "current": {}}))
        with tempfile.NamedTemporaryFile("w") as file:
            print("old", file=file, flush=True)
            locks = holdfast.connect(endpoint, access_token_file=file.name, timeout=60)
            for content, sent in ("", "old"), ("new", "new"):
                with open(file.name, "w") as again:
                    again.write(content)
                locks.check("a", 7)
                self.assertEqual(self.requests[-1][1]["Authorization"], "Bearer " + sent)

    def test_an_invalid_endpoint_is_reported_without_its_credentials(self):
        for endpoint in ("http://me:secret@a:1", "http://:secret@a:1", "a:1?token=secret", ["a:1"]):
            with self.assertRaises(holdfast.InvalidArgument) as caught:
                holdfast.connect(endpoint)
            self.assertNotIn("secret", str(caught.exception))

    def test_a_client_endpoint_without_a_port_has_the_default_port(self):
        with patch.dict(os.environ, {"HOLDFAST_ENDPOINTS": "lock-1"}, clear=True):
            self.assertEqual(holdfast.connect()._nodes.addresses.first.url.netloc, "lock-1:7431")


class Guards(unittest.TestCase):
    def test_the_class_of_a_model_is_refused_as_a_table(self):
        refused = self.assertRaisesRegex(holdfast.InvalidArgument, "name of a table")
        with closing(sqlite3.connect(":memory:")) as database, refused:
            fenced_update(database, 1, Guards, where={"id": 1})


if __name__ == "__main__":
    unittest.main()
