"""The port of the kubelet, to which the API server forwards "kubectl logs" and "kubectl exec"."""

import base64
import hashlib
import json
import os
import selectors
import ssl
import struct
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

# RFC 6455
ACCEPT_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
BINARY, CLOSE, PING, PONG = 2, 8, 9, 10
# The first byte of a message in the protocol v5.channel.k8s.io
STDIN, STDOUT, STDERR, STATUS, END_OF_CHANNEL = 0, 1, 2, 3, 255


def serve(port, certificate, key, kubelet):
    server = ThreadingHTTPServer(("127.0.0.1", port), Handler)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    server.kubelet = kubelet
    threading.Thread(target=server.serve_forever, daemon=True).start()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_request(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        _, action, namespace, name, _ = url.path.split("/")
        pod, query = self.server.kubelet.find(namespace, name), parse_qs(url.query)
        if pod is None:
            self.send_error(404)
        elif action == "exec":
            self.execute(pod.exec_command(query["command"]), "input" in query)
        else:
            lines = pod.log.read_bytes().splitlines(keepends=True)
            text = b"".join(lines[-int(query.get("tailLines", [0])[0]):])
            self.send_response(200)
            self.send_header("Content-Length", len(text))
            self.end_headers()
            self.wfile.write(text)

    def execute(self, command, has_input):
        accept = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + ACCEPT_SUFFIX).encode()).digest()
        self.send_response(101)
        self.send_header("Connection", "Upgrade")
        self.send_header("Upgrade", "websocket")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(accept).decode())
        self.send_header("Sec-WebSocket-Protocol", "v5.channel.k8s.io")
        self.end_headers()
        self.close_connection = True
        pipe = subprocess.PIPE
        process = subprocess.Popen(command, stdin=pipe if has_input else subprocess.DEVNULL, stdout=pipe, stderr=pipe)
        with process, selectors.DefaultSelector() as selector:
            selector.register(self.connection, selectors.EVENT_READ, STDIN)
            selector.register(process.stdout, selectors.EVENT_READ, STDOUT)
            selector.register(process.stderr, selectors.EVENT_READ, STDERR)
            while len(selector.get_map()) > 1:
                for key, _ in selector.select():
                    if key.data == STDIN:
                        self.receive(process)
                    elif output := os.read(key.fd, 16384):
                        self.send(BINARY, bytes([key.data]) + output)
                    else:
                        selector.unregister(key.fileobj)
        status = {"status": "Success"} if process.returncode == 0 else {
            "status": "Failure",
            "reason": "NonZeroExitCode",
            "details": {"causes": [{"reason": "ExitCode", "message": str(process.returncode)}]},
        }
        self.send(BINARY, bytes([STATUS]) + json.dumps(status).encode())
        self.send(CLOSE, struct.pack("!H", 1000))
        # Closing with unread input would reset the connection, and the status could be lost.
        while self.connection.recv(4096):
            pass

    def send(self, kind, payload):
        size = bytes([len(payload)]) if len(payload) < 126 else struct.pack("!BH", 126, len(payload))
        self.connection.sendall(bytes([0x80 | kind]) + size + payload)

    def read(self, count):
        data = b""
        while len(data) < count:
            more = self.connection.recv(count - len(data))
            if not more:
                raise ConnectionError("kubectl has ended")
            data += more
        return data

    def receive(self, process):
        """Handles the frames that have arrived. Only a message with input is long enough to have several."""
        while True:
            first, size = self.read(2)
            kind, size = first & 0x0F, size & 0x7F
            if size >= 126:
                size = int.from_bytes(self.read(2 if size == 126 else 8), "big")
            mask = self.read(4)
            payload = bytes(byte ^ mask[i % 4] for i, byte in enumerate(self.read(size)))
            if kind == PING:
                self.send(PONG, payload)
            elif kind == BINARY and payload[0] == END_OF_CHANNEL:
                process.stdin.close()
            elif kind != CLOSE:
                process.stdin.write(payload[1:] if kind == BINARY else payload)
            if not self.connection.pending():
                return
